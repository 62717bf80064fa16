import { SqlError, UnterminatedQuoteError } from '../errors.ts'

export interface Token {
  /** `word`: a name or keyword. `name`: a name in double quotes or backquotes. `text`: a text in single quotes. */
  readonly type: 'word' | 'name' | 'text' | 'number' | 'symbol' | 'variable' | 'end'
  /** Without quotes. */
  readonly text: string
  readonly at: number
  /** The exclusive end offset. */
  readonly end: number
}

const SPACE = /(?:\s+|--[^\n]*|\/\*[\s\S]*?\*\/)*/y
const PATTERNS: readonly [Token['type'], RegExp][] = [
  ['word', /[\p{L}_][\p{L}\p{N}_$]*/uy],
  ['number', /(?:\d+(?:\.\d+)?|\.\d+)(?:e[+-]?\d+)?/iy],
  ['text', /'(?:[^']|'')*'/y],
  ['name', /"(?:[^"]|"")+"|`[^`]+`/y],
  ['variable', /\$\{\w+\}/y],
  ['symbol', /->|=>|:=|<>|!=|<=|>=|\|\||::|[-+*/%=<>(),.;[\]]/y],
]

export function tokenize(query: string): Token[] {
  const tokens: Token[] = []
  for (let at = skip(query, 0); at < query.length; at = skip(query, tokens.at(-1)!.end)) {
    tokens.push(tokenAt(query, at))
  }
  tokens.push({ type: 'end', text: '', at: query.length, end: query.length })
  return tokens
}

function skip(query: string, at: number): number {
  SPACE.lastIndex = at
  return at + SPACE.exec(query)![0].length
}

function tokenAt(query: string, at: number): Token {
  for (const [type, pattern] of PATTERNS) {
    pattern.lastIndex = at
    const whole = pattern.exec(query)?.[0]
    if (whole !== undefined) return { type, text: withoutQuotes(type, whole), at, end: at + whole.length }
  }
  const quote = query[at]!
  if (`'"\``.includes(quote)) throw new UnterminatedQuoteError(`the quote ${quote} is not closed`, at)
  throw new SqlError(`unexpected character "${quote}"`, at)
}

function withoutQuotes(type: Token['type'], whole: string): string {
  if (type !== 'text' && type !== 'name') return whole
  const quote = whole[0]!
  return whole.slice(1, -1).replaceAll(quote + quote, quote)
}
