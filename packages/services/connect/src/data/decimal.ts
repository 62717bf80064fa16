/** Connect's decimals are strings in memory. In records they are bytes, and the schema has their scale. */

import { Decimal } from '@ottla/base'
import { decimalScale } from '@ottla/schema/connect-schema'
import { withDataErrors } from '../errors.ts'
import type { Schema } from './schema.ts'

export function scaleOf(schema: Schema): number {
  return withDataErrors(() => decimalScale(schema))
}

/** `12.5` with scale 2 becomes the integer 1250 in big-endian two's complement. */
export function decimalToBytes(text: string, scale: number): Buffer {
  return withDataErrors(() => Decimal.of(text).withScale(scale).toBytes())
}

export function decimalToInteger(text: string, scale: number): bigint {
  return withDataErrors(() => Decimal.of(text).withScale(scale).unscaled)
}

export function decimalToText(bytes: Uint8Array, scale: number): string {
  return withDataErrors(() => plainDecimal(Decimal.fromBytes(bytes, scale)))
}

/** Formats a decimal without an exponent. */
export function plainDecimal(value: Decimal): string {
  return String(value.withScale(Math.max(value.scale, 0)))
}
