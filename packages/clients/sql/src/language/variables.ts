/** The variables of `define`, and of ksqlDB's `sessionVariables`. They are replaced before a statement is parsed. */
import { SqlError } from '../errors.ts'
import { Cursor } from './cursor.ts'
import type { Variable } from './syntax.ts'
import { type Token, tokenize } from './tokens.ts'

const DEFINE_EXAMPLE = "define region = 'EU'"
/** The maximum total length of a script's substitutions. */
const MAX_SUBSTITUTED_LENGTH = 1024 * 1024
/** Outside of quotes, a value is a name, a number or a string, so it cannot add clauses or statements. */
const SINGLE_TOKEN = /^(?:[\p{L}_][\p{L}\p{N}_]*|-?\d+(?:\.\d+)?|'[^']*'|`[^`]+`)$/u

interface Substitution {
  readonly text: string
  /** Maps an offset in `text` to the start of its token in the original statement. */
  readonly originalOffset: (offset: number) => number
}

/** The variables of one script. As in ksqlDB, names are case-insensitive. */
export class Variables {
  readonly #values: Map<string, string>
  #substitutedLength = 0

  /** `values` is keyed by upper-case name and is updated in place. */
  constructor(values: Map<string, string>) {
    this.#values = values
  }

  /** Carries out `define` or `undefine`. Returns false for another statement. */
  define(statement: string): boolean {
    const cursor = new Cursor(statement)
    const defines = cursor.accept('define')
    if (!defines && !cursor.accept('undefine')) return false
    const name = cursor.name('the name of a variable', DEFINE_EXAMPLE).toUpperCase()
    if (defines) cursor.expect('=', DEFINE_EXAMPLE)
    const value = defines ? cursor.text('a value in quotes', DEFINE_EXAMPLE) : null
    if (cursor.next.type !== 'end') cursor.fail('the end of the statement', DEFINE_EXAMPLE)
    if (value === null) this.#values.delete(name)
    else this.#values.set(name, value)
    return true
  }

  /** The current values, which count toward the limit for substitutions. Throws SqlError. */
  list(): Variable[] {
    const variables = Array.from(this.#values, ([name, value]) => ({ name, value }))
    this.#charge(JSON.stringify(variables).length, 0)
    return variables
  }

  #charge(length: number, offset: number): void {
    this.#substitutedLength += length
    if (this.#substitutedLength > MAX_SUBSTITUTED_LENGTH) {
      throw new SqlError(
        `variable substitution can add at most ${MAX_SUBSTITUTED_LENGTH} characters to a script`,
        offset,
      )
    }
  }

  /** Substitutes variables. Undefined variables inside quotes are left unchanged. Throws SqlError. */
  substitute(statement: string): Substitution {
    if (!statement.includes('${')) return { text: statement, originalOffset: (offset) => offset }
    const tokens = tokenize(statement)
    const starts: number[] = []
    let text = ''
    for (const [index, token] of tokens.entries()) {
      text += statement.slice(tokens[index - 1]?.end ?? 0, token.at)
      starts.push(text.length)
      text += this.#substituteToken(token, statement)
    }
    return { text, originalOffset: (offset) => tokens[starts.findLastIndex((start) => start <= offset)]?.at ?? 0 }
  }

  #substituteToken({ type, at, end }: Token, statement: string): string {
    const text = statement.slice(at, end)
    return text.replaceAll(/\$\{(\w+)\}/g, (whole, name: string) => {
      const value = this.#values.get(name.toUpperCase())
      if (value === undefined && type !== 'variable') return whole
      if (value === undefined) {
        throw new SqlError(`variable ${name} is not defined. Define it with: define ${name} = '...'`, at)
      }
      this.#charge(value.length, at)
      const quote = text[0]!
      if (type !== 'variable' && quote !== '`') return value.split(quote).join(quote + quote)
      if (type !== 'variable' ? value.includes('`') : !SINGLE_TOKEN.test(value)) {
        throw new SqlError(`the value of ${name} is neither a name nor a number. For a string, write '${whole}'`, at)
      }
      // Two minus signs would begin a comment.
      return type === 'variable' && value.startsWith('-') ? ` ${value}` : value
    })
  }
}
