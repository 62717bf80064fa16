import { SqlError } from '../errors.ts'
import type { Name } from './syntax.ts'
import { MAX_TOKENS, type Token, tokenize } from './tokens.ts'
import { unsupportedFeature } from './unsupported.ts'

const MAX_NESTING = 100

/** A cursor over a query's tokens. Keywords are case-insensitive. */
export class Cursor {
  readonly query: string
  readonly #tokens: readonly Token[]
  #position = 0
  #depth = 0

  constructor(query: string) {
    this.query = query
    this.#tokens = tokenize(query, MAX_TOKENS)
  }

  get next(): Token {
    return this.#tokens[this.#position]!
  }

  /** The end offset of the last consumed token. */
  get end(): number {
    return this.#tokens[this.#position - 1]?.end ?? 0
  }

  take(): Token {
    const token = this.next
    if (token.type !== 'end') this.#position++
    return token
  }

  /** Parses a nested construct, limiting the depth to protect the stack. */
  nested<T>(parse: () => T): T {
    if (++this.#depth > MAX_NESTING) {
      throw new SqlError(`the query is nested more than ${MAX_NESTING} levels deep`, this.next.at)
    }
    const parsed = parse()
    this.#depth--
    return parsed
  }

  /** Tests the token at the given lookahead without consuming it. */
  isAt(word: string, ahead = 0): boolean {
    const token = this.#tokens[this.#position + ahead]
    return (token?.type === 'word' || token?.type === 'symbol') && token.text.toLowerCase() === word
  }

  /** True before a parenthesized list of several items, as opposed to a parenthesized expression. */
  isAtTuple(): boolean {
    if (!this.isAt('(')) return false
    for (let ahead = 1, depth = 1; depth > 0 && this.#position + ahead < this.#tokens.length; ahead++) {
      if (depth === 1 && this.isAt(',', ahead)) return true
      // The commas of `::map<string, int>` do not separate items.
      if (depth === 1 && this.isAt('::', ahead) && this.isAt('<', ahead + 2)) return false
      if (this.isAt('(', ahead) || this.isAt('[', ahead)) depth++
      if (this.isAt(')', ahead) || this.isAt(']', ahead)) depth--
    }
    return false
  }

  /** Consumes these keywords or symbols if they all come next. */
  accept(...words: readonly string[]): boolean {
    if (!words.every((word, ahead) => this.isAt(word, ahead))) return false
    this.#position += words.length
    return true
  }

  expect(word: string, example: string): void {
    if (!this.accept(word)) this.fail(`"${word}"`, example)
  }

  /** Consumes a name. `what` describes it in error messages. */
  name(what: string, example: string): string {
    return this.next.type === 'word' || this.next.type === 'name' ? this.take().text : this.fail(what, example)
  }

  /** Consumes a name and records whether it was quoted. */
  identifier(what: string, example: string): Name {
    const { at, type } = this.next
    if (type === 'number') {
      throw new SqlError('a name that begins with a digit must be enclosed in backquotes, for example `1st`', at)
    }
    return { text: this.name(what, example), isQuoted: type === 'name', at }
  }

  text(what: string, example: string): string {
    return this.next.type === 'text' ? this.take().text : this.fail(what, example)
  }

  /** Parses a non-empty, comma-separated list. */
  list<T>(read: (cursor: Cursor) => T): T[] {
    const all: T[] = []
    do all.push(read(this))
    while (this.accept(','))
    return all
  }

  number(what: string, example: string): number {
    return this.next.type === 'number' ? Number(this.take().text) : this.fail(what, example)
  }

  fail(expected: string, example: string): never {
    const { type, at, end } = this.next
    const found = type === 'end' ? 'the end of the input' : `"${this.query.slice(at, end)}"`
    throw unsupportedFeature(this) ?? new SqlError(`expected ${expected}, but found ${found}. Example: ${example}`, at)
  }
}
