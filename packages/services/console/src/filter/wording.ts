/** What the text of a filter means, and how to add to it. The pages use this file, too. */
import { unquoted } from './tokens.ts'

/** A filter with one of these is an expression. All others are strings to search for. */
const OPERATORS = /[<>!]=?|[!=]=|\s=\s|=\s*""|&&|\|\||\s(?:contains|startsWith|endsWith)\s/
const QUOTED = /"(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'/g

/** The text that a filter searches for. null if the filter is an expression. */
export function searchedText(filter: string): string | null {
  const wanted = filter.trim()
  const bare = wanted.replace(QUOTED, '""')
  if (bare === '""') return unquoted(wanted)
  return OPERATORS.test(bare) ? null : wanted
}

/** A filter for the records that fit `filter` and also the comparison. */
export function narrowed(filter: string, comparison: string): string {
  const text = searchedText(filter)
  if (text === '') return comparison
  if (text !== null) return `${JSON.stringify(text)} && ${comparison}`
  let outside = filter.replace(QUOTED, '""')
  while (/\([^()]*\)/.test(outside)) outside = outside.replace(/\([^()]*\)/g, ' ')
  return /\|\||\bor\b/.test(outside) ? `(${filter.trim()}) && ${comparison}` : `${filter.trim()} && ${comparison}`
}
