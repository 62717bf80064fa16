/**
 * Call this when unmounting an element that may have the focus, which would otherwise reset to the body. Focuses `main`
 * if `next` returns nothing.
 */
export function restoreFocus(next: () => HTMLElement | null | undefined): void {
  queueMicrotask(() => {
    if (document.activeElement !== document.body) return
    const element = next() ?? document.querySelector('main')
    element?.focus({ preventScroll: true })
  })
}
