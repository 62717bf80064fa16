import { parseJson, setField } from '@ottla/base'
import type { Value } from '../language/syntax.ts'
import type { JsonObject } from '../plan/row.ts'

/** Beyond these limits, `parseJson` may refuse a document, even for a field that is not read. */
const MAX_BYTES = 1_000_000
const MAX_DEPTH = 64
const MAX_NUMBER_LENGTH = 64
const MAX_EXPONENT_DIGITS = 2
/** A double holds these digits and their power of ten exactly, so their quotient is correctly rounded. */
const MAX_EXACT_DIGITS = 15
const POWERS_OF_TEN = Array.from({ length: MAX_EXACT_DIGITS + 1 }, (_, exponent) => Number(`1e${exponent}`))

const QUOTE = 0x22
const COMMA = 0x2c
const MINUS = 0x2d
const POINT = 0x2e
const ZERO = 0x30
const COLON = 0x3a
const BRACKET = 0x5b
const BACKSLASH = 0x5c
const BRACE = 0x7b
/** The distance from an opening bracket or brace to its closing one. */
const TO_CLOSER = 2
const LITERALS = ['true', 'false', 'null'].map((word) => Buffer.from(word))
const SIMPLE_ESCAPES: ReadonlySet<number> = new Set(Buffer.from('"\\/bfnrt'))
/** By byte: 1 if it stands for itself in a string. */
const IS_PLAIN = Uint8Array.from({ length: 256 }, (_, byte) =>
  Number(byte >= 0x20 && byte < 0x80 && byte !== QUOTE && byte !== BACKSLASH),
)
/** By the length of a UTF-8 sequence. */
const MIN_CODE_POINTS = [0, 0, 0x80, 0x800, 0x10000]
const INVALID = -1

/**
 * Reads some fields of JSON objects from their bytes, and builds no strings or objects for the others. It validates the
 * whole document, and leaves anything invalid or unusual to `parseJson`, so that the two never disagree.
 */
export class JsonFields {
  readonly #names: readonly string[]
  readonly #nameBytes: readonly Buffer[]
  /** Of the last string that was skipped. */
  #hasEscape = false

  constructor(names: readonly string[]) {
    this.#names = names
    // A lone surrogate can only be written as an escape, and would otherwise match U+FFFD.
    this.#nameBytes = names.map((name) => Buffer.from(name.isWellFormed() ? name : '\\'))
  }

  /** Returns null if the caller must parse the document itself. */
  read(bytes: Buffer): JsonObject | null {
    if (bytes.length > MAX_BYTES) return null
    const fields: Record<string, Value> = {}
    let at = skipSpace(bytes, 0)
    if (bytes[at] !== BRACE) return null
    do {
      const nameStart = skipSpace(bytes, at + 1)
      const nameEnd = this.#skipString(bytes, nameStart)
      if (nameEnd === INVALID || this.#hasEscape) return null
      const start = skipColon(bytes, nameEnd)
      const end = start === INVALID ? INVALID : this.#skipValue(bytes, start, 1)
      if (end === INVALID) return null
      const index = this.#indexOf(bytes, nameStart + 1, nameEnd - 1)
      if (index >= 0) setField(fields, this.#names[index]!, this.#valueOf(bytes, start, end))
      at = skipSpace(bytes, end)
    } while (bytes[at] === COMMA)
    return bytes[at] === BRACE + TO_CLOSER && skipSpace(bytes, at + 1) === bytes.length ? fields : null
  }

  #indexOf(bytes: Buffer, start: number, end: number): number {
    const names = this.#nameBytes
    for (let index = 0; index < names.length; index++) {
      const name = names[index]!
      if (name.length === end - start && startsWith(bytes, start, name)) return index
    }
    return -1
  }

  #valueOf(bytes: Buffer, start: number, end: number): Value {
    const first = bytes[start]!
    if (first === QUOTE && !this.#hasEscape) return bytes.toString('utf8', start + 1, end - 1)
    const number = first === MINUS || isDigit(first) ? shortNumber(bytes, start, end) : undefined
    return number ?? (parseJson(bytes.toString('utf8', start, end)) as Value)
  }

  /** Like the other `skip` functions, returns the position after the item, or INVALID. */
  #skipValue(bytes: Buffer, start: number, depth: number): number {
    const first = bytes[start]
    if (first === QUOTE) return this.#skipString(bytes, start)
    if (first === MINUS || isDigit(first)) return skipNumber(bytes, start)
    if (first === BRACE || first === BRACKET) return this.#skipContainer(bytes, start, depth)
    for (const literal of LITERALS) {
      if (startsWith(bytes, start, literal)) return start + literal.length
    }
    return INVALID
  }

  #skipContainer(bytes: Buffer, start: number, depth: number): number {
    if (depth > MAX_DEPTH) return INVALID
    const opener = bytes[start]!
    let at = skipSpace(bytes, start + 1)
    if (bytes[at] === opener + TO_CLOSER) return at + 1
    for (;;) {
      if (opener === BRACE) at = this.#skipString(bytes, at)
      if (opener === BRACE && at !== INVALID) at = skipColon(bytes, at)
      if (at !== INVALID) at = this.#skipValue(bytes, at, depth + 1)
      if (at === INVALID) return INVALID
      at = skipSpace(bytes, at)
      if (bytes[at] !== COMMA) return bytes[at] === opener + TO_CLOSER ? at + 1 : INVALID
      at = skipSpace(bytes, at + 1)
    }
  }

  #skipString(bytes: Buffer, start: number): number {
    if (bytes[start] !== QUOTE) return INVALID
    this.#hasEscape = false
    for (let at = start + 1, { length } = bytes; at < length;) {
      const byte = bytes[at]!
      if (IS_PLAIN[byte] === 1) {
        at++
        continue
      }
      if (byte === QUOTE) return at + 1
      if (byte === BACKSLASH) this.#hasEscape = true
      at = byte === BACKSLASH ? skipEscape(bytes, at) : skipUtf8Sequence(bytes, at)
      if (at === INVALID) break
    }
    return INVALID
  }
}

function skipEscape(bytes: Buffer, start: number): number {
  const letter = bytes[start + 1] ?? 0
  if (SIMPLE_ESCAPES.has(letter)) return start + 2
  return /^u[\da-fA-F]{4}$/.test(bytes.toString('latin1', start + 1, start + 6)) ? start + 6 : INVALID
}

/** Refuses control characters, overlong forms and surrogates. */
function skipUtf8Sequence(bytes: Buffer, start: number): number {
  const first = bytes[start]!
  // The number of leading ones.
  const length = Math.clz32(~first << 24)
  if (length < 2 || length > 4) return INVALID
  let code = first & (0x7f >> length)
  for (let at = start + 1; at < start + length; at++) {
    const byte = bytes[at] ?? 0
    if (byte >> 6 !== 0b10) return INVALID
    code = (code << 6) | (byte & 0x3f)
  }
  return code < MIN_CODE_POINTS[length]! || code > 0x10ffff || code >> 11 === 0xd800 >> 11 ? INVALID : start + length
}

function isDigit(byte: number | undefined): boolean {
  return byte !== undefined && byte >= ZERO && byte <= ZERO + 9
}

function startsWith(bytes: Buffer, start: number, prefix: Buffer): boolean {
  if (start + prefix.length > bytes.length) return false
  for (let at = 0; at < prefix.length; at++) {
    if (bytes[start + at] !== prefix[at]) return false
  }
  return true
}

function skipSpace(bytes: Buffer, start: number): number {
  let at = start
  for (; at < bytes.length; at++) {
    const byte = bytes[at]!
    if (byte > 0x20 || (byte !== 0x20 && byte !== 0x0a && byte !== 0x0d && byte !== 0x09)) break
  }
  return at
}

function skipColon(bytes: Buffer, start: number): number {
  const at = skipSpace(bytes, start)
  return bytes[at] === COLON ? skipSpace(bytes, at + 1) : INVALID
}

/** Requires at least one digit. */
function skipDigits(bytes: Buffer, start: number): number {
  let at = start
  while (isDigit(bytes[at])) at++
  return at === start ? INVALID : at
}

function skipNumber(bytes: Buffer, start: number): number {
  let at = bytes[start] === MINUS ? start + 1 : start
  at = bytes[at] === ZERO ? at + 1 : skipDigits(bytes, at)
  if (at !== INVALID && bytes[at] === POINT) at = skipDigits(bytes, at + 1)
  if (at !== INVALID && (bytes[at] === 0x65 || bytes[at] === 0x45)) {
    const digits = bytes[at + 1] === MINUS || bytes[at + 1] === 0x2b ? at + 2 : at + 1
    at = skipDigits(bytes, digits)
    if (at - digits > MAX_EXPONENT_DIGITS) return INVALID
  }
  return at - start > MAX_NUMBER_LENGTH ? INVALID : at
}

/** The value of a valid number, or undefined if it has an exponent or many digits. */
function shortNumber(bytes: Buffer, start: number, end: number): number | undefined {
  if (end - start > MAX_EXACT_DIGITS) return undefined
  const isNegative = bytes[start] === MINUS
  let digits = 0
  let scale = 0
  for (let at = isNegative ? start + 1 : start; at < end; at++) {
    const byte = bytes[at]!
    if (isDigit(byte)) digits = digits * 10 + (byte - ZERO)
    else if (byte === POINT) scale = end - at - 1
    else return undefined
  }
  const value = scale === 0 ? digits : digits / POWERS_OF_TEN[scale]!
  return isNegative ? -value : value
}
