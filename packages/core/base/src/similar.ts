/** Suggests corrections for misspelled names. */
import { distance } from 'fastest-levenshtein'

/** Returns at most three names that differ from `wrong` by a few letters. The most similar one is first. */
export function similar(wrong: string, names: readonly string[]): string[] {
  const maxDistance = Math.max(2, Math.floor(wrong.length / 3))
  return names
    .map((name) => ({ name, far: distance(wrong.toLowerCase(), name.toLowerCase()) }))
    .filter(({ far, name }) => far <= maxDistance || (wrong.length > 2 && name.includes(wrong)))
    .sort((a, b) => a.far - b.far)
    .slice(0, 3)
    .map(({ name }) => name)
}

/** `Did you mean a or b?`, or null if no name is similar. */
export function didYouMean(wrong: string, names: readonly string[]): string | null {
  const close = similar(wrong, names)
  return close.length === 0 ? null : `Did you mean ${close.join(' or ')}?`
}

const MAX_TYPOS = 2

/**
 * True if `name` differs from the dotted, lower-case `known` only in case, separators and at most two characters. This
 * is strict enough to reject a name, whereas `similar` only makes suggestions.
 */
export function isMisspellingOf(name: string, known: string): boolean {
  if (name === known || Math.abs(name.length - known.length) > MAX_TYPOS) return false
  return distance(name.toLowerCase().replaceAll(/[_-]/g, '.'), known) <= MAX_TYPOS
}
