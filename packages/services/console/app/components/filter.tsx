import type { VNode } from 'preact'
import { navigate, queryParam, withQuery } from '../state/route.ts'

/** The filter input, focused by `/`. Its value is stored in the URL. */
export function FilterInput({ placeholder }: { readonly placeholder: string }): VNode {
  return (
    <input
      class="field filter"
      type="search"
      aria-label={placeholder}
      placeholder={placeholder}
      spellcheck={false}
      value={queryParam('filter')}
      onInput={({ currentTarget }) => navigate(withQuery({ filter: currentTarget.value }), true)}
    />
  )
}

/** Returns a predicate: every word of the page's filter must occur in one of the texts. */
export function pageFilter(): (...texts: readonly string[]) => boolean {
  const words = queryParam('filter').toLowerCase().split(/\s+/).filter(Boolean)
  if (words.length === 0) return () => true
  // Words contain no spaces, so a match cannot span two texts.
  return (...texts) => {
    const lower = (texts.length === 1 ? texts[0]! : texts.join(' ')).toLowerCase()
    for (const word of words) {
      if (!lower.includes(word)) return false
    }
    return true
  }
}
