import { chargeForSearch, spendSteps } from './work.ts'

/**
 * `%` is any string, `_` any character. After a mismatch, only the last `%` takes one more character, so the time is at
 * most the product of both lengths, and never exponential as with a backtracking regular expression.
 */
export function isLike(text: string, pattern: string, escapeChar?: string): boolean {
  // Fast path for common patterns.
  const inner = pattern.replace(/^%|%$/g, '')
  if (escapeChar === undefined && !/[%_]/.test(inner)) {
    chargeForSearch(text, inner)
    if (pattern.startsWith('%')) return pattern.endsWith('%') ? text.includes(inner) : text.endsWith(inner)
    return pattern.endsWith('%') ? text.startsWith(inner) : text === inner
  }
  const characters = Array.from(text)
  const tokens = tokenizePattern(pattern, escapeChar)
  let [at, tokenIndex] = [0, 0]
  let [afterPercent, percentEnd] = [-1, 0]
  while (at < characters.length) {
    const token = tokens[tokenIndex]
    if (token === ANY_STRING) {
      afterPercent = ++tokenIndex
      percentEnd = at
    } else if (token === ANY_CHARACTER || token === characters[at]) {
      at++
      tokenIndex++
    } else if (afterPercent < 0) {
      return false
    } else {
      spendSteps((at - percentEnd) / 8)
      tokenIndex = afterPercent
      at = ++percentEnd
    }
  }
  return tokens.slice(tokenIndex).every((token) => token === ANY_STRING)
}

/** Multi-character sentinels, which cannot equal any input character. */
const ANY_STRING = 'any string'
const ANY_CHARACTER = 'any character'

/** The escape character makes the next character literal. */
function tokenizePattern(pattern: string, escapeChar: string | undefined): string[] {
  const parts: string[] = []
  let isEscaped = false
  for (const token of pattern) {
    if (isEscaped) parts.push(token)
    else if (token !== escapeChar) parts.push(token === '%' ? ANY_STRING : token === '_' ? ANY_CHARACTER : token)
    isEscaped = !isEscaped && token === escapeChar
  }
  return parts
}
