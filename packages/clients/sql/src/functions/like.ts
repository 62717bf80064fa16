/**
 * `%` is any string, `_` any character. After a mismatch, only the last `%` takes one more character. So the time is at
 * most the product of both lengths, and never exponential as with a backtracking regular expression.
 */
export function isLike(text: string, pattern: string): boolean {
  const [characters, wanted] = [Array.from(text), Array.from(pattern)]
  let [at, next] = [0, 0]
  let [afterPercent, percentEnd] = [-1, 0]
  while (at < characters.length) {
    const one = wanted[next]
    if (one === '%') {
      afterPercent = ++next
      percentEnd = at
    } else if (one === '_' || one === characters[at]) {
      at++
      next++
    } else if (afterPercent < 0) return false
    else {
      next = afterPercent
      at = ++percentEnd
    }
  }
  return wanted.slice(next).every((one) => one === '%')
}
