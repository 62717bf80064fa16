/**
 * JSON without loss of digits: integers of any size are read and printed as bigints. Only a literal with a fraction or
 * an exponent is a number.
 */

export type JsonValue = null | boolean | bigint | number | string | JsonValue[] | JsonObject
export type JsonObject = Map<string, JsonValue>

export class JsonError extends Error {
  override name = 'JsonError'
}

const MAX_DEPTH = 256
const NUMBER = /-?(?:0|[1-9]\d*)(\.\d+)?([eE][+-]?\d+)?/y
/** Longer integers are rejected, because the time to create a bigint grows faster than its length. */
const MAX_DIGITS = 400

export function parseJson(text: string): JsonValue {
  const parser = new JsonParser(text)
  return parser.parseDocument()
}

/** Prints on one line without spaces. Keys keep the order of the map. */
export function printJson(value: JsonValue): string {
  if (value === null) return 'null'
  if (Array.isArray(value)) return `[${value.map(printJson).join(',')}]`
  if (value instanceof Map) {
    const parts = [...value].map(([key, inner]) => `${JSON.stringify(key)}:${printJson(inner)}`)
    return `{${parts.join(',')}}`
  }
  if (typeof value === 'number') return printNumber(value)
  return typeof value === 'string' ? JSON.stringify(value) : `${value}`
}

/** Prints a double like Java and Kafka's tools: always with a fraction. NaN and infinity are written in quotes. */
function printNumber(value: number): string {
  if (!Number.isFinite(value)) return `"${value}"`
  if (Object.is(value, -0)) return '-0.0'
  const size = Math.abs(value)
  if (size === 0 || (size >= 1e-3 && size < 1e7)) {
    const text = `${value}`
    return text.includes('.') ? text : `${text}.0`
  }
  // Java always prints two digits of the smallest double: 4.9 instead of 5.
  if (size === Number.MIN_VALUE) return value < 0 ? '-4.9E-324' : '4.9E-324'
  const [digits = '', exponent = ''] = value.toExponential().split('e')
  return `${digits.includes('.') ? digits : `${digits}.0`}E${Number(exponent)}`
}

class JsonParser {
  readonly #text: string
  #position = 0
  #depth = 0

  constructor(text: string) {
    this.#text = text
  }

  parseDocument(): JsonValue {
    const value = this.#value()
    this.#skipWhitespace()
    if (this.#position < this.#text.length) throw this.#error('more than one value')
    return value
  }

  #value(): JsonValue {
    this.#skipWhitespace()
    switch (this.#text[this.#position]) {
      case undefined:
        throw this.#error('unexpected end of input')
      case '{':
        return this.#nested(() => this.#object())
      case '[':
        return this.#nested(() => this.#array())
      case '"':
        return this.#string()
      case 't':
        return this.#literal('true', true)
      case 'f':
        return this.#literal('false', false)
      case 'n':
        return this.#literal('null', null)
      default:
        return this.#number()
    }
  }

  #nested(read: () => JsonValue): JsonValue {
    if (++this.#depth > MAX_DEPTH) throw this.#error('nested too deeply')
    const value = read()
    this.#depth--
    return value
  }

  #object(): JsonObject {
    const object: JsonObject = new Map()
    this.#position++
    if (this.#consume('}')) return object
    do {
      this.#skipWhitespace()
      if (this.#text[this.#position] !== '"') throw this.#error('expected a key')
      const key = this.#string()
      if (object.has(key)) throw this.#error(`duplicate key: ${JSON.stringify(key)}`)
      if (!this.#consume(':')) throw this.#error('colon expected')
      object.set(key, this.#value())
    } while (this.#consume(','))
    if (!this.#consume('}')) throw this.#error('comma or closing brace expected')
    return object
  }

  #array(): JsonValue[] {
    const array: JsonValue[] = []
    this.#position++
    if (this.#consume(']')) return array
    do array.push(this.#value())
    while (this.#consume(','))
    if (!this.#consume(']')) throw this.#error('comma or closing bracket expected')
    return array
  }

  #string(): string {
    const start = this.#position
    let end = start + 1
    for (let char = this.#text[end]; char !== '"'; char = this.#text[end]) {
      if (char === undefined) throw this.#error('unterminated string')
      end += char === '\\' ? 2 : 1
    }
    this.#position = end + 1
    try {
      return JSON.parse(this.#text.slice(start, end + 1)) as string
    } catch {
      throw this.#error('not a string')
    }
  }

  #number(): bigint | number {
    NUMBER.lastIndex = this.#position
    const match = NUMBER.exec(this.#text)
    if (match === null) throw this.#error('expected a value')
    this.#position = NUMBER.lastIndex
    if (match[1] !== undefined || match[2] !== undefined) return Number(match[0])
    if (match[0].length > MAX_DIGITS) throw this.#error('number with too many digits')
    return BigInt(match[0])
  }

  #literal<T>(word: string, value: T): T {
    if (!this.#text.startsWith(word, this.#position)) throw this.#error('expected a value')
    this.#position += word.length
    return value
  }

  /** Skips whitespace, then consumes `char` if it is next. */
  #consume(char: string): boolean {
    this.#skipWhitespace()
    if (this.#text[this.#position] !== char) return false
    this.#position++
    return true
  }

  #skipWhitespace(): void {
    for (;;) {
      const char = this.#text[this.#position]
      if (char !== ' ' && char !== '\n' && char !== '\r' && char !== '\t') return
      this.#position++
    }
  }

  #error(problem: string): JsonError {
    return new JsonError(`${problem} at character ${this.#position}`)
  }
}
