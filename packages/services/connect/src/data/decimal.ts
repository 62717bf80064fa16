/**
 * Decimals are stored as the bytes of a large integer, and the schema says how many of its digits follow the decimal
 * point.
 */
import { DataError } from '../errors.ts'
import type { Schema } from './schema.ts'

/**
 * A schema or a record chooses scale and digits. With a large scale, one byte becomes a huge string, and the time for
 * converting a bigint grows faster than its size. PostgreSQL allows a declared scale of 1000, and 131,072 digits.
 */
const MAX_SCALE = 1000
const MAX_DIGITS = 150_000
/** A byte holds 2.4 digits. */
const MAX_BYTES = 62_500

function checkScale(scale: number): void {
  if (Math.abs(scale) > MAX_SCALE)
    throw new DataError(`the scale of a decimal must be within ±${MAX_SCALE}, not ${scale}`)
}

function tooManyDigits(): DataError {
  return new DataError(`a decimal may have at most ${MAX_DIGITS} digits`)
}

export function scaleOf(schema: Schema): number {
  const scale = Number(schema.parameters?.['scale'])
  if (!Number.isInteger(scale)) throw new DataError('the schema of a Decimal needs the parameter `scale`')
  checkScale(scale)
  return scale
}

/** `12.5` with scale 2 becomes the integer 1250 in two's complement, the highest byte first. */
export function decimalToBytes(text: string, scale: number): Buffer {
  return bytesOf(decimalToInteger(text, scale))
}

export function decimalToInteger(text: string, scale: number): bigint {
  checkScale(scale)
  if (text.length > MAX_DIGITS) throw tooManyDigits()
  const match = /^([+-]?)(\d+)(?:\.(\d*))?$/.exec(text)
  if (match === null) throw new DataError(`${JSON.stringify(text)} is not a decimal`)
  const [, sign, whole, fraction = ''] = match
  if (/[1-9]/.test(fraction.slice(Math.max(scale, 0)))) {
    throw new DataError(`the decimal ${text} has more than ${scale} digits after the point`)
  }
  const digits = scale >= 0 ? whole + fraction.slice(0, scale).padEnd(scale, '0') : whole!.slice(0, scale) || '0'
  return sign === '-' ? -BigInt(digits) : BigInt(digits)
}

export function decimalToText(bytes: Uint8Array, scale: number): string {
  checkScale(scale)
  if (bytes.length > MAX_BYTES) throw tooManyDigits()
  const unscaled = integerOf(bytes)
  if (scale <= 0) return String(unscaled * 10n ** BigInt(-scale))
  const digits = String(unscaled < 0n ? -unscaled : unscaled).padStart(scale + 1, '0')
  return `${unscaled < 0n ? '-' : ''}${digits.slice(0, -scale)}.${digits.slice(-scale)}`
}

function bytesOf(integer: bigint): Buffer {
  let size = Math.max(1, Math.floor((integer < 0n ? -integer : integer).toString(16).length / 2))
  while (BigInt.asIntN(size * 8, integer) !== integer) size++
  return Buffer.from(
    BigInt.asUintN(size * 8, integer)
      .toString(16)
      .padStart(size * 2, '0'),
    'hex',
  )
}

function integerOf(bytes: Uint8Array): bigint {
  const hex = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString('hex')
  return hex === '' ? 0n : BigInt.asIntN(bytes.length * 8, BigInt(`0x${hex}`))
}

/** The largest number of digits. Connect has no place of its own for it, but some sources add a parameter. */
export function decimalPrecision(schema: Schema, otherwise: number): number {
  const precision = Number(schema.parameters?.['connect.decimal.precision'])
  return Number.isInteger(precision) ? precision : otherwise
}
