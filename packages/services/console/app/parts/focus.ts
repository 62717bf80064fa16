/**
 * Call this while an element that may have the focus leaves the page. A browser would give the focus to the body, and
 * the user would have to begin at the top. If `next` finds nothing, the main part of the page gets the focus.
 */
export function handFocusTo(next: () => HTMLElement | null | undefined): void {
  queueMicrotask(() => {
    if (document.activeElement !== document.body) return
    const element = next() ?? document.querySelector('main')
    element?.focus({ preventScroll: true })
  })
}
