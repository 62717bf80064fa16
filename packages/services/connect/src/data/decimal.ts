/** Connect's decimals are strings in memory. In records they are bytes, and the schema has their scale. */

import { Decimal } from '@ottla/base'
import { decimalScale } from '@ottla/schema/connect-schema'
import { DataError } from '../errors.ts'
import type { Schema } from './schema.ts'

/** Turns a RangeError into a DataError. */
export function checked<T>(work: () => T): T {
  try {
    return work()
  } catch (error) {
    throw error instanceof RangeError ? new DataError(error.message) : error
  }
}

export function scaleOf(schema: Schema): number {
  return checked(() => decimalScale(schema))
}

/** `12.5` with scale 2 becomes the integer 1250 in two's complement, the highest byte first. */
export function decimalToBytes(text: string, scale: number): Buffer {
  return checked(() => Decimal.of(text).withScale(scale).toBytes())
}

export function decimalToInteger(text: string, scale: number): bigint {
  return checked(() => Decimal.of(text).withScale(scale).unscaled)
}

export function decimalToText(bytes: Uint8Array, scale: number): string {
  return checked(() => plainDecimal(Decimal.fromBytes(bytes, scale)))
}

/** Without an exponent. */
export function plainDecimal(value: Decimal): string {
  return String(value.withScale(Math.max(value.scale, 0)))
}
