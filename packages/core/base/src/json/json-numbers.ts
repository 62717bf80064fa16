/** JSON whose numbers keep all their digits, and whose size is limited. */
import { Decimal, fitsNumber, jsonNumber } from './decimal.ts'

/** JSON source text access, which TypeScript's declarations still lack. */
interface JsonWithSource {
  parse(text: string, reviver: (key: string, value: unknown, context: { readonly source?: string }) => unknown): unknown
  isRawJSON(value: unknown): value is { readonly rawJSON: string }
}

const json = JSON as unknown as JsonWithSource
/** A double holds 15 digits. V8 searches several times faster without counted repetitions and alternatives. */
const MANY_DIGITS = /\d[\d.][\d.][\d.][\d.][\d.][\d.][\d.][\d.][\d.][\d.][\d.][\d.][\d.][\d.][\d.]/
const LARGE_EXPONENT = /[eE](?<=\d.)[+-]?\d\d\d/
/** Both, only where a JSON number can begin. Ids and digests in strings rarely match. */
const LONG_NUMBER_TOKEN = /(?:^|[:,[\s])-?(?:[\d.]{16}|[\d.]{1,15}[eE][+-]?\d{3})/
const STRING_OR_NUMBER = /"[^"\\]*(?:\\.[^"\\]*)*"|-?\d[\d.eE+-]*/g
const WHOLE_NUMBER = /^-?\d+$/
/** The limit of `toPrecision`. */
const MAX_PRECISION = 100

/** `JSON.parse` cannot be interrupted, and allocates an object for as few as three bytes. */
const MAX_VALUES = 1_000_000
const [QUOTE, COMMA, BRACKET, BACKSLASH, BRACE] = [0x22, 0x2c, 0x5b, 0x5c, 0x7b]

/** Counts objects, arrays and their entries without parsing. Stops counting above `max`. */
export function countJsonValues(json: string | Uint8Array, max: number = Number.POSITIVE_INFINITY): number {
  let values = 0
  let isInString = false
  for (let at = 0; at < json.length && values <= max; at++) {
    const code = typeof json === 'string' ? json.charCodeAt(at) : json[at]
    if (code === BACKSLASH) at++
    else if (code === QUOTE) isInString = !isInString
    else if (!isInString && (code === COMMA || code === BRACKET || code === BRACE)) values++
  }
  return values
}

export function hasMoreJsonValues(json: string | Uint8Array, max: number): boolean {
  return json.length > max && countJsonValues(json, max) > max
}

/** Call before `JSON.parse` of untrusted input. Throws RangeError. */
export function checkJsonSize(json: string | Uint8Array): void {
  if (hasMoreJsonValues(json, MAX_VALUES)) throw new RangeError(`the JSON exceeds the limit of ${MAX_VALUES} values`)
}

/** `numberOf` gets each number with its text, and returns its value in the result. Throws SyntaxError or RangeError. */
export function parseJsonNumbers(text: string, numberOf: (value: number, source: string) => unknown): unknown {
  checkJsonSize(text)
  return json.parse(text, (_key, value, { source }) => (typeof value === 'number' ? numberOf(value, source!) : value))
}

/**
 * A number that JavaScript cannot hold becomes a bigint if it is written as an integer, and otherwise a Decimal. Throws
 * SyntaxError or RangeError.
 */
export function parseJson(text: string): unknown {
  checkJsonSize(text)
  const plain = JSON.parse(text) as unknown
  const needsExactNumbers = someLongNumber(text, (source) => typeof toExactNumber(Number(source), source) !== 'number')
  return needsExactNumbers ? parseJsonNumbers(text, toExactNumber) : plain
}

function replaceNumbers(text: string, replace: (source: string) => string): string {
  return text.replace(STRING_OR_NUMBER, (token) => (token.startsWith('"') ? token : replace(token)))
}

/** Returns the parser for the `exactNumbers` option of a JSON serde. It throws SyntaxError or RangeError. */
export function jsonParserFor(exactNumbers: boolean | undefined): (text: string) => unknown {
  if (exactNumbers === true) return parseJson
  return (text) => {
    checkJsonSize(text)
    const plain = JSON.parse(text) as unknown
    if (exactNumbers === undefined && someLongNumber(text, isChangedByDouble)) {
      throw new RangeError(
        'a JSON number would lose digits. To keep them, give the serde { exactNumbers: true }. To round, use { exactNumbers: false }',
      )
    }
    return plain
  }
}

function someLongNumber(text: string, test: (source: string) => boolean): boolean {
  if (!mayLoseDigits(text) || !LONG_NUMBER_TOKEN.test(text)) return false
  for (const [token] of text.matchAll(STRING_OR_NUMBER)) {
    if (!token.startsWith('"') && test(token)) return true
  }
  return false
}

/** A fraction such as 0.10000000000000001 is a double that another language has printed with more digits. */
function isChangedByDouble(source: string): boolean {
  if (fitsNumber(source)) return false
  const value = Number(source)
  if (WHOLE_NUMBER.test(source) || !Number.isFinite(value)) return true
  const digits = source.replace(/e.*/i, '').replace(/\D/g, '').replace(/^0+/, '').length
  return digits > MAX_PRECISION || Decimal.of(value.toPrecision(digits)).compare(Decimal.of(source)) !== 0
}

/** `T` as a serde with `exactNumbers` reads it: a number that a double cannot hold has one of the types `Wide`. */
export type ExactNumbers<T, Wide = bigint | Decimal> = T extends number | bigint | Decimal
  ? T extends number
    ? number extends T
      ? number | Wide
      : T
    : number | Wide
  : T extends string | Uint8Array | Date
    ? T
    : T extends object
      ? { [Name in keyof T]: ExactNumbers<T[Name], Wide> }
      : T

/** A cheap precheck. If true, `parseJson` may take its slow path of a few microseconds per value. */
export function mayLoseDigits(text: string): boolean {
  return MANY_DIGITS.test(text) || LARGE_EXPONENT.test(text)
}

function toExactNumber(value: number, source: string): number | bigint | Decimal {
  if (WHOLE_NUMBER.test(source)) return Number.isSafeInteger(value) ? value : Decimal.of(source).unscaled
  return !mayLoseDigits(source) || fitsNumber(source) ? value : Decimal.of(source)
}

/**
 * As `JSON.stringify`, with all digits of bigints and Decimals. Throws RangeError for NaN and Infinity, which JSON does
 * not have, and TypeError for a value that is circular.
 */
export function stringifyJson(value: unknown): string {
  try {
    // A replacer function is slow, and most values need none.
    const text = JSON.stringify(value) as string | undefined
    if (text?.includes('null') !== true || isAllFinite(value)) return text!
  } catch (error) {
    // A bigint causes TypeError.
    if (!(error instanceof TypeError)) throw error
  }
  return JSON.stringify(value, (name, field: unknown) => {
    checkFinite(name, field)
    return typeof field === 'bigint' ? jsonNumber(String(field)) : field
  })
}

/** As `stringifyJson`, but slower, and `format` spells each JavaScript number. */
export function stringifyJsonNumbers(value: unknown, format: (value: number) => string): string {
  const sources: string[] = []
  const indexed = JSON.stringify(value, (name, field: unknown) => {
    checkFinite(name, field)
    if (typeof field === 'number' || field instanceof Number) return sources.push(format(Number(field))) - 1
    const source = typeof field === 'bigint' ? String(field) : jsonNumberText(field)
    return source === null ? field : sources.push(source) - 1
  })
  return replaceNumbers(indexed, (index) => sources[Number(index)]!)
}

function checkFinite(name: string, field: unknown): void {
  if (typeof field !== 'number' || Number.isFinite(field)) return
  throw new RangeError(`${name === '' ? 'the value' : `"${name}"`} is ${field}, which JSON cannot represent. Use null`)
}

function isAllFinite(value: unknown): boolean {
  if (typeof value !== 'object' || value === null) return typeof value !== 'number' || Number.isFinite(value)
  // `toJSON` may omit a circular reference.
  return 'toJSON' in value || Object.values(value).every(isAllFinite)
}

/** Returns the text of a number from `jsonNumber`, and null for everything else. */
export function jsonNumberText(value: unknown): string | null {
  return json.isRawJSON(value) ? value.rawJSON : null
}

/**
 * Estimates whether the JSON of a value would exceed `maxLength` characters, without building it. One byte of a record
 * can stand for a long name in its schema.
 */
export function exceedsJsonLength(root: unknown, maxLength: number): boolean {
  let length = 0
  for (const pending = [root]; pending.length > 0 && length <= maxLength; length += 2) {
    const value = pending.pop()
    if (typeof value === 'string' || value instanceof Uint8Array) {
      length += value.length
    } else if (Array.isArray(value)) {
      for (const item of value) pending.push(item)
    } else if (typeof value === 'object') {
      for (const name in value) pending.push(name, value[name as keyof object])
    }
  }
  return length > maxLength
}
