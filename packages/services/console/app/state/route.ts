/** The URL holds all page state, so that every view can be shared and the back button works. */
import { type Signal, signal } from '@preact/signals'
import { splitLocation, withPrefix } from './cluster.ts'

/** The current URL, without its prefix. */
export const currentUrl: Signal<URL> = signal(withoutPrefix(window.location.href))

function withoutPrefix(href: string): URL {
  const url = new URL(href)
  url.pathname = splitLocation(url.pathname).rest
  return url
}

/** The URL as the browser shows it. */
export function fullUrl({ origin, pathname, search, hash }: URL = currentUrl.value): string {
  return origin + withPrefix(pathname) + search + hash
}

/** Updating the browser history is slower than rendering, so it is debounced while the user types. */
const DEBOUNCE_MS = 300
let historyTimer: ReturnType<typeof setTimeout> | undefined

function writeHistory(): void {
  clearTimeout(historyTimer)
  if (historyTimer !== undefined) window.history.replaceState(null, '', fullUrl())
  historyTimer = undefined
}

/** Navigates within the console. `replace` avoids a new history entry, for example while the user types. */
export function navigate(href: string, replace = false): void {
  const next = new URL(href, currentUrl.value)
  if (next.href === currentUrl.value.href) return
  const isNewPage = next.pathname !== currentUrl.value.pathname
  if (replace && !isNewPage) {
    clearTimeout(historyTimer)
    historyTimer = setTimeout(writeHistory, DEBOUNCE_MS)
  } else {
    writeHistory()
    window.history[replace ? 'replaceState' : 'pushState'](null, '', fullUrl(next))
  }
  currentUrl.value = next
  if (!isNewPage) return
  window.scrollTo(0, 0)
  // A screen reader continues at the new page.
  document.querySelector('main')?.focus()
}

/** The value of a parameter, or ''. */
export function queryParam(name: string): string {
  return currentUrl.value.searchParams.get(name) ?? ''
}

/** The current URL with changed query parameters. An empty value removes a parameter. */
export function withQuery(changes: Readonly<Record<string, string>>): string {
  const { pathname, searchParams } = currentUrl.value
  const next = new URLSearchParams(searchParams)
  for (const [name, value] of Object.entries(changes)) {
    if (value === '') next.delete(name)
    else next.set(name, value)
  }
  return next.size === 0 ? pathname : `${pathname}?${next.toString()}`
}

/** Intercepts clicks on ordinary links for client-side navigation. */
export function interceptLinks(): void {
  window.addEventListener('popstate', () => {
    currentUrl.value = withoutPrefix(window.location.href)
  })
  document.addEventListener('click', (event) => {
    const link = (event.target as Element).closest('a')
    const isPlain = event.button === 0 && !event.metaKey && !event.ctrlKey && !event.shiftKey && !event.altKey
    if (link === null || !isPlain || event.defaultPrevented) return
    if (link.origin !== window.location.origin || link.target !== '' || link.hasAttribute('download')) return
    event.preventDefault()
    navigate(withoutPrefix(link.href).href)
  })
}
