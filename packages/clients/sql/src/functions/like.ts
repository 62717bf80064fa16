import { spend, spendSearch } from './work.ts'

/**
 * `%` is any string, `_` any character. After a mismatch, only the last `%` takes one more character, so the time is at
 * most the product of both lengths, and never exponential as with a backtracking regular expression.
 */
export function isLike(text: string, pattern: string, escapeChar?: string): boolean {
  // Fast path for common patterns.
  const inner = pattern.replace(/^%|%$/g, '')
  if (escapeChar === undefined && !/[%_]/.test(inner)) {
    spendSearch(text, inner)
    if (pattern.startsWith('%')) return pattern.endsWith('%') ? text.includes(inner) : text.endsWith(inner)
    return pattern.endsWith('%') ? text.startsWith(inner) : text === inner
  }
  const characters = Array.from(text)
  const wanted = tokenizePattern(pattern, escapeChar)
  let [at, next] = [0, 0]
  let [afterPercent, percentEnd] = [-1, 0]
  while (at < characters.length) {
    const one = wanted[next]
    if (one === ANY_STRING) {
      afterPercent = ++next
      percentEnd = at
    } else if (one === ANY_CHARACTER || one === characters[at]) {
      at++
      next++
    } else if (afterPercent < 0) return false
    else {
      spend((at - percentEnd) / 8)
      next = afterPercent
      at = ++percentEnd
    }
  }
  return wanted.slice(next).every((one) => one === ANY_STRING)
}

/** Multi-character sentinels, which cannot equal any input character. */
const ANY_STRING = 'any string'
const ANY_CHARACTER = 'any character'

/** The escape character makes the next character literal. */
function tokenizePattern(pattern: string, escapeChar: string | undefined): string[] {
  const parts: string[] = []
  let isEscaped = false
  for (const one of pattern) {
    if (isEscaped) parts.push(one)
    else if (one !== escapeChar) parts.push(one === '%' ? ANY_STRING : one === '_' ? ANY_CHARACTER : one)
    isEscaped = !isEscaped && one === escapeChar
  }
  return parts
}
