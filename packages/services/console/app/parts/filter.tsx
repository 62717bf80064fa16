import type { VNode } from 'preact'
import { go, query, withQuery } from '../state/route.ts'

/** The field that `/` reaches. Its text is in the address. */
export function Filter({ placeholder }: { readonly placeholder: string }): VNode {
  return (
    <input
      class="field filter"
      type="search"
      aria-label={placeholder}
      placeholder={placeholder}
      spellcheck={false}
      value={query('filter')}
      onInput={({ currentTarget }) => go(withQuery({ filter: currentTarget.value }), true)}
    />
  )
}

/** Returns the filter of the page: each of its words must be in one of the texts. */
export function filterOfPage(): (...texts: readonly string[]) => boolean {
  const words = query('filter').toLowerCase().split(/\s+/).filter(Boolean)
  if (words.length === 0) return () => true
  // A word has no space, so it cannot fit the end of one text and the beginning of the next.
  return (...texts) => {
    const lower = (texts.length === 1 ? texts[0]! : texts.join(' ')).toLowerCase()
    for (const word of words) if (!lower.includes(word)) return false
    return true
  }
}
