/** Global keyboard shortcuts. */
import { screens } from '../screens/index.ts'
import { navigate } from '../state/route.ts'
import { openShortcutList } from './key-list.tsx'
import { openPalette } from './palette.tsx'

const KEY_SEQUENCE_TIMEOUT_MS = 1000

export function listenToKeys(): void {
  let prefixKeyPressedAt = Number.NEGATIVE_INFINITY
  document.addEventListener('keydown', (event) => {
    if ((event.metaKey || event.ctrlKey) && event.key.toLowerCase() === 'k') {
      event.preventDefault()
      openPalette()
      return
    }
    if (event.key === 'Escape' && (event.target as Element).matches('main .filter')) {
      // The browser would erase the filter.
      event.preventDefault()
      focus('main', true)
      return
    }
    const isTyping = (event.target as Element).closest('input, textarea, select, dialog, .code-editor') !== null
    if (isTyping || event.metaKey || event.ctrlKey || event.altKey) return
    const page =
      event.timeStamp - prefixKeyPressedAt < KEY_SEQUENCE_TIMEOUT_MS
        ? screens.find(({ key }) => key === event.key)
        : undefined
    prefixKeyPressedAt = event.key === 'g' ? event.timeStamp : Number.NEGATIVE_INFINITY
    const button = buttonFor(event)
    if (page !== undefined) navigate(page.path)
    else if (button !== undefined) button.click()
    else if (event.key === '?') openShortcutList()
    else if (event.key === '/') focus('.filter')
    else if (event.key === 'j') moveInTable(1)
    else if (event.key === 'k') moveInTable(-1)
    else return
    event.preventDefault()
  })
}

/** Finds the button that declares this key as its shortcut. */
function buttonFor({ key, target }: KeyboardEvent): HTMLElement | undefined {
  // In a long text, the arrows scroll.
  if (key.startsWith('Arrow') && (target as Element).closest('pre') !== null) return undefined
  const buttons = [...document.querySelectorAll<HTMLElement>('main button[aria-keyshortcuts]')]
  return buttons.find((button) => button.getAttribute('aria-keyshortcuts')!.split(' ').includes(key))
}

function focus(selector: string, preventScroll = false): void {
  document.querySelector<HTMLElement>(selector)?.focus({ preventScroll })
}

/** Moves the focus to the link of the next or previous row. Enter then opens it. */
function moveInTable(step: number): void {
  const links = [...document.querySelectorAll<HTMLElement>('main tbody a.name')]
  const now = links.indexOf(document.activeElement as HTMLElement)
  links[Math.max(0, Math.min(links.length - 1, now + step))]?.focus()
}
