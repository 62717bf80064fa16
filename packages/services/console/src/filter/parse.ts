/**
 * The language of filters. A filter becomes a tree of functions, so the text of a user never runs as code.
 *
 *     status == "failed" && total > 1000
 *     (key startsWith "c-4" or headers.source == "web") and not customer.country == "DE"
 */

import type { Decimal } from '@ottla/base'
import { comparisons } from './compare.ts'
import { below, exactly, type Fields, type Step } from './fields.ts'
import { containing } from './text.ts'
import { FilterError, type Token, tokensOf } from './tokens.ts'

export interface Expression {
  readonly read: (fields: Fields) => unknown
  /** Texts that a fitting record must contain in its value. With them, most records are rejected without decoding. */
  readonly needles: readonly string[]
}

interface Operand extends Expression {
  /** A fixed value. */
  readonly fixed?: string | number | bigint | Decimal | boolean | null
  readonly isTime?: boolean
  /** True for a field of the value. */
  readonly isInValue?: boolean
  /** For a field of the value: its name. The user may have meant a string and left out the quotes. */
  readonly word?: string
  readonly isWholeKey?: boolean
}

const NO_NEEDLES: readonly string[] = []
const MAX_DEPTH = 100
const WORDS: ReadonlyMap<string, boolean | null> = new Map([
  ['true', true],
  ['false', false],
  ['null', null],
])

export class Parser {
  readonly #tokens: readonly Token[]
  #next = 0
  #depth = 0
  /** True if the filter has a number that needs exact digits. */
  isExact = false

  constructor(filter: string) {
    this.#tokens = tokensOf(filter)
  }

  /** Throws a FilterError. */
  parse(): Expression {
    const expression = this.#or()
    if (this.#token.kind !== 'end') throw this.#unexpected('&& or ||')
    return expression
  }

  get #token(): Token {
    return this.#tokens[this.#next]!
  }

  #take(...texts: readonly string[]): string | null {
    const { kind, text } = this.#token
    if ((kind !== 'sign' && kind !== 'name') || !texts.includes(text)) return null
    this.#next++
    return text
  }

  #unexpected(wanted: string): FilterError {
    const { kind, text, at } = this.#token
    return new FilterError(
      kind === 'end'
        ? `The filter ends too early. ${wanted} is missing`
        : `Expected ${wanted} before ${text} at character ${at + 1}`,
    )
  }

  #or(): Expression {
    let left = this.#and()
    while (this.#take('||', 'or') !== null) {
      const [first, second] = [left, this.#and()]
      left = { read: (fields) => isTrue(first.read(fields)) || isTrue(second.read(fields)), needles: NO_NEEDLES }
    }
    return left
  }

  #and(): Expression {
    let left = this.#not()
    while (this.#take('&&', 'and') !== null) {
      const [first, second] = [left, this.#not()]
      left = {
        read: (fields) => isTrue(first.read(fields)) && isTrue(second.read(fields)),
        needles: [...first.needles, ...second.needles],
      }
    }
    return left
  }

  #not(): Expression {
    if (this.#take('!', 'not') === null) return this.#comparison()
    this.#enter()
    const { read } = this.#not()
    this.#depth--
    return { read: (fields) => !isTrue(read(fields)), needles: NO_NEEDLES }
  }

  /** A filter of thousands of brackets must not use up the stack. */
  #enter(): void {
    if (++this.#depth > MAX_DEPTH)
      throw new FilterError(`The filter has more than ${MAX_DEPTH} brackets inside each other`)
  }

  #comparison(): Expression {
    if (this.#take('(') !== null) {
      this.#enter()
      const inner = this.#or()
      if (this.#take(')') === null) throw this.#unexpected(')')
      this.#depth--
      return inner
    }
    const left = this.#operand()
    const operator = this.#take(...Object.keys(comparisons))
    if (operator === null) return typeof left.fixed === 'string' ? textSearch(left.fixed) : left
    const right = /[<>]/.test(operator) ? this.#operand() : fieldOrWord(this.#operand())
    if (left.isWholeKey === true && typeof right.fixed === 'string' && /^[!=]=?$/.test(operator)) {
      const isSame = sameKey(right.fixed)
      return { read: (fields) => isSame(fields) !== (operator === '!='), needles: NO_NEEDLES }
    }
    const compare = comparisons[operator]!
    const [a, b] = [asTime(left, right), asTime(right, left)]
    return { read: (fields) => compare(a.read(fields), b.read(fields)), needles: needlesOf(operator, left, right) }
  }

  #operand(): Operand {
    const { kind, text } = this.#token
    if (kind === 'text') return this.#fixed(text)
    if (kind === 'number') return this.#fixed(this.#number(text))
    if (kind !== 'name') throw this.#unexpected('a field, a number or a string in quotes')
    const word = WORDS.get(text)
    return word === undefined ? this.#field() : this.#fixed(word)
  }

  #fixed(fixed: string | number | bigint | Decimal | boolean | null): Operand {
    this.#next++
    return { fixed, read: () => fixed, needles: NO_NEEDLES }
  }

  #number(text: string): number | bigint | Decimal {
    const number = exactly(text)
    this.isExact ||= typeof number !== 'number'
    return number
  }

  #field(): Operand {
    const { text: first } = this.#token
    const path: Step[] = [first]
    this.#next++
    for (;;) {
      if (this.#take('.') !== null) path.push(this.#step('name'))
      else if (this.#take('[') !== null) {
        path.push(this.#step('text', 'number'))
        if (this.#take(']') === null) throw this.#unexpected(']')
      } else break
    }
    const rest = path.slice(1)
    const simple = (read: Expression['read']): Operand => ({ read, needles: NO_NEEDLES })
    switch (first) {
      case 'key':
        return { ...simple((fields) => below(fields.key, rest)), isWholeKey: rest.length === 0 }
      case 'headers':
        return simple((fields) => (rest.length === 1 ? fields.header(String(rest[0])) : undefined))
      case 'offset':
        return simple(({ record }) => record.offset)
      case 'partition':
        return simple(({ record }) => record.partition)
      case 'size':
        return simple(({ record }) => record.value?.length ?? 0)
      case 'timestamp':
        return { ...simple(({ record }) => record.timestamp), isTime: true }
      default: {
        const inValue = first === 'value' ? rest : path
        return { ...simple((fields) => below(fields.value, inValue)), isInValue: true, word: path.join('.') }
      }
    }
  }

  #step(...kinds: readonly Token['kind'][]): Step {
    const { kind, text } = this.#token
    if (!kinds.includes(kind)) throw this.#unexpected('the name of a field')
    this.#next++
    return kind === 'number' ? Number(text) : text
  }
}

/** A field alone fits if it has a value. */
export function isTrue(value: unknown): boolean {
  return Boolean(value)
}

/** `"declined" && total > 1000` */
function textSearch(text: string): Expression {
  const has = containing(text)
  return { read: ({ record }) => has(record), needles: NO_NEEDLES }
}

/** In `currency == EUR`, the right side is a string, unless the record has a field with this name. */
function fieldOrWord(operand: Operand): Operand {
  const { word, read } = operand
  if (word === undefined) return operand
  const readOrWord = (fields: Fields): unknown => {
    const value = read(fields)
    return value === undefined ? word : value
  }
  return { read: readOrWord, needles: NO_NEEDLES }
}

/** A key also equals its own text if that is JSON, and its bytes as the list shows them: `0x002a`. */
function sameKey(text: string): (fields: Fields) => boolean {
  const forms = [Buffer.from(text), ...(/^0x(?:[\da-f]{2})+$/.test(text) ? [Buffer.from(text.slice(2), 'hex')] : [])]
  const isEqual = comparisons['==']!
  return (fields) => {
    const { key } = fields.record
    return key !== null && (forms.some((form) => form.equals(key)) || isEqual(fields.key, text))
  }
}

/** `timestamp > "2026-02-14T12:00"` */
function asTime(operand: Operand, other: Operand): Operand {
  if (other.isTime !== true || typeof operand.fixed !== 'string') return operand
  const time = Date.parse(operand.fixed)
  if (Number.isNaN(time)) throw new FilterError(`${operand.fixed} is not a time. Write it like 2026-02-14T12:00`)
  return { ...operand, read: () => time }
}

/** Only texts that JSON writes as they are. A value may contain escapes for other characters. */
const PLAIN = /^[\w .:@+-]{3,}$/

function needlesOf(operator: string, left: Operand, right: Operand): readonly string[] {
  const [field, text] = typeof right.fixed === 'string' ? [left, right.fixed] : [right, left.fixed]
  // In `"failed or lost" contains status`, the field is only a part of the text. So the record need not have the whole
  // text.
  const operators = field === left ? /^(==?|contains|startsWith|endsWith)$/ : /^==?$/
  const isSearched = operators.test(operator) && field.isInValue === true
  return isSearched && typeof text === 'string' && PLAIN.test(text) ? [text] : NO_NEEDLES
}
