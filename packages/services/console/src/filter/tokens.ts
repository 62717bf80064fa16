/** Splits a filter into its words. */

export interface Token {
  readonly kind: 'text' | 'number' | 'name' | 'sign' | 'end'
  readonly text: string
  /** The position in the filter. */
  readonly at: number
}

/** A filter that cannot be understood. The message is for the user. */
export class FilterError extends Error {
  override name = 'FilterError'
}

const SIGNS = /==|!=|<=|>=|&&|\|\||[=<>!().[\],]/y
const NUMBER = /-?\d+(?:\.\d+)?(?:[eE][+-]?\d+)?/y
const NAME = /[\p{L}_$][\p{L}\p{N}_$-]*/uy
const TEXT = /"(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'/y
const SPACE = /\s+/y

export function tokensOf(filter: string): Token[] {
  const tokens: Token[] = []
  let at = 0
  const take = (pattern: RegExp): string | null => {
    pattern.lastIndex = at
    const found = pattern.exec(filter)?.[0] ?? null
    at += found?.length ?? 0
    return found
  }
  while (at < filter.length) {
    if (take(SPACE) !== null) continue
    const begin = at
    const add = (kind: Token['kind'], text: string): number => tokens.push({ kind, text, at: begin })
    const text = take(TEXT)
    if (text !== null) {
      add('text', unquoted(text))
      continue
    }
    const number = take(NUMBER)
    if (number !== null) {
      add('number', number)
      continue
    }
    const name = take(NAME)
    if (name !== null) {
      add('name', name)
      continue
    }
    const sign = take(SIGNS)
    if (sign === null) throw new FilterError(problemAt(filter, begin))
    add('sign', sign)
  }
  return [...tokens, { kind: 'end', text: '', at }]
}

function problemAt(filter: string, at: number): string {
  const found = filter[at]!
  if (found === '"' || found === "'") return `The text from character ${at + 1} on has no closing ${found}`
  if (found === ':')
    return `The filter has a colon at character ${at + 1}. Compare a field like this: currency == "EUR"`
  return `The filter has an unexpected ${found} at character ${at + 1}. Put strings into quotes`
}

const ESCAPES: Readonly<Record<string, string>> = { b: '\b', f: '\f', n: '\n', r: '\r', t: '\t' }

export function unquoted(text: string): string {
  return text
    .slice(1, -1)
    .replace(/\\(u[\da-f]{4}|.)/gs, (_, one: string) =>
      one.length > 1 ? String.fromCharCode(Number.parseInt(one.slice(1), 16)) : (ESCAPES[one] ?? one),
    )
}
