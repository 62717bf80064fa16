/** KafkaJS coerces most options implicitly, so applications pass strings from the environment, null and NaN. */
import { KafkaJSNonRetriableError } from './errors.ts'

/** Returns undefined for a missing value, including the NaN of `Number(process.env.UNSET)`. Throws for other text. */
export function coerceNumber(name: string, value: unknown): number | undefined {
  if (value === undefined || value === null || value === '' || Number.isNaN(value)) return undefined
  const number = Number(value)
  if (!Number.isNaN(number)) return number
  throw new KafkaJSNonRetriableError(`Invalid ${name}, expected a number received ${JSON.stringify(value)}`)
}

/** Like `coerceNumber`, but drops the fraction, as KafkaJS's encoder does. */
export function coerceInteger(name: string, value: unknown): number | undefined {
  const number = coerceNumber(name, value)
  return number === undefined ? undefined : Math.trunc(number)
}

/** A flag counts by its truthiness, so null is false and 'false' is true. */
export function coerceFlag(value: unknown, fallback: boolean): boolean {
  return value === undefined ? fallback : Boolean(value)
}
