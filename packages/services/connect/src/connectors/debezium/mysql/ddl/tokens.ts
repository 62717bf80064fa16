/** Tokenizes MySQL and MariaDB statements. The server has already accepted them, so there is no validation. */
import { DataError } from '../../../../errors.ts'

export interface Token {
  /** `name` is a quoted identifier, `bytes` is decoded as Latin-1, and `group` is a parenthesized list. */
  readonly kind: 'word' | 'name' | 'string' | 'number' | 'bytes' | 'symbol' | 'group'
  readonly text: string
  readonly items?: readonly (readonly Token[])[]
}

/** The bits of `sql_mode` that change the meaning of a statement. */
export const SqlMode = { realAsFloat: 1, ansiQuotes: 0x4, oracle: 0x200, noBackslashEscapes: 0x10_0000 } as const

/** The first matching pattern wins. Tokens of kind `null` are skipped. */
const PATTERNS: readonly (readonly [Token['kind'] | null, RegExp])[] = [
  // Comments with `!` are executable. In the log, the server removes the `!` from those that it skipped.
  [null, /\s+|\/\*M?!\d*|\*\/|\/\*.*?\*\/|(?:#|--(?=\s|$))[^\n]*/sy],
  ['bytes', /[xX]'[\da-fA-F]*'|[bB]'[01]*'|(?:0x[\da-fA-F]+|0b[01]+)(?![\w$\u0080-\uffff])/y],
  ['number', /(?:\d+(?:\.\d*)?|(?<![\w$\u0080-\uffff"`])\.\d+)(?:[eE][+-]?\d+)?(?![\w$\u0080-\uffff])/y],
  ['word', /[\w$\u0080-\uffff]+/y],
  ['symbol', /./sy],
]
const ESCAPES: Readonly<Record<string, string>> = {
  0: '\0',
  b: '\b',
  n: '\n',
  r: '\r',
  t: '\t',
  Z: '\x1a',
  '%': '\\%',
  _: '\\_',
}

export function* flatTokens(sql: string, mode: number): Iterable<Token> {
  for (let at = 0; at < sql.length;) {
    const [kind, text, end] = `'"\``.includes(sql[at]!) ? scanQuoted(sql, at, mode) : scanPlain(sql, at)
    if (kind !== null) yield { kind, text: kind === 'bytes' ? decodeBytesLiteral(text) : text }
    at = end
  }
}

type TokenMatch = readonly [kind: Token['kind'] | null, text: string, end: number]

function scanPlain(sql: string, start: number): TokenMatch {
  const [kind, { lastIndex: end }] = PATTERNS.find(([, pattern]) => {
    pattern.lastIndex = start
    return pattern.test(sql)
  })!
  return [kind, sql.slice(start, end), end]
}

function scanQuoted(sql: string, start: number, mode: number): TokenMatch {
  const quote = sql[start]
  const isName = quote === '`' || (quote === '"' && (mode & SqlMode.ansiQuotes) !== 0)
  const hasEscapes = !isName && (mode & SqlMode.noBackslashEscapes) === 0
  let text = ''
  let at = start + 1
  for (; at < sql.length && (sql[at] !== quote || sql[at + 1] === quote); at++) {
    if (sql[at] === quote || (sql[at] === '\\' && hasEscapes)) text += ESCAPES[sql[++at]!] ?? sql[at]
    else text += sql[at]
  }
  return [isName ? 'name' : 'string', text, at + 1]
}

function decodeBytesLiteral(literal: string): string {
  const digits = literal.slice(2).replace("'", '')
  const hex = /^0?x/i.test(literal) ? digits : BigInt(`0b0${digits}`).toString(16)
  return Buffer.from(hex.length % 2 === 0 ? hex : `0${hex}`, 'hex').toString('latin1')
}

/** A cursor over a list of tokens. */
export class TokenCursor {
  readonly #tokens: readonly Token[]
  #position = 0

  constructor(all: readonly Token[]) {
    this.#tokens = all
  }

  /** Splits a statement at its top-level commas. */
  static partsOf(sql: string, mode: number): TokenCursor[] {
    const open: Token[][][] = [[[]]]
    for (const token of flatTokens(sql, mode)) {
      const symbol = token.kind === 'symbol' ? token.text : ''
      if (symbol === '(') {
        open.push([[]])
      } else if (symbol === ',') {
        open.at(-1)!.push([])
      } else if (symbol !== ';') {
        const next: Token = symbol === ')' && open.length > 1 ? { kind: 'group', text: '', items: open.pop()! } : token
        open.at(-1)!.at(-1)!.push(next)
      }
    }
    return open[0]!.map((part) => new TokenCursor(part))
  }

  get isAtEnd(): boolean {
    return this.#position >= this.#tokens.length
  }

  peek(): Token | undefined {
    return this.#tokens[this.#position]
  }

  next(): Token | undefined {
    return this.#tokens[this.#position++]
  }

  /** Tests whether the next tokens match a phrase: space-separated, upper-case keywords or symbols. */
  isAt(...phrases: readonly string[]): boolean {
    return phrases.some((phrase) =>
      phrase.split(' ').every((word, index) => {
        const token = this.#tokens[this.#position + index]
        return (token?.kind === 'word' || token?.kind === 'symbol') && token.text.toUpperCase() === word
      }),
    )
  }

  /** Consumes the first phrase that matches the next tokens. */
  take(...phrases: readonly string[]): boolean {
    const found = phrases.find((phrase) => this.isAt(phrase))
    this.#position += found?.split(' ').length ?? 0
    return found !== undefined
  }

  name(): string {
    const token = this.next()
    if (token?.kind === 'word' || token?.kind === 'name' || token?.kind === 'string') return token.text
    throw new DataError('expected an identifier in the statement')
  }

  /** Consumes a parenthesized list and returns its items, or null if the next token is not a list. */
  group(): TokenCursor[] | null {
    return this.peek()?.kind === 'group' ? this.next()!.items!.map((item) => new TokenCursor(item)) : null
  }
}
