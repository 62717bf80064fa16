// The environment variables that change a test. interop/README.md describes them.
import type { KafkaVersion } from './targets/kafka.ts'

function choice<const T extends string>(variable: string, allowed: readonly T[]): T | undefined {
  const value = process.env[variable]
  if (value === undefined || allowed.includes(value as T)) return value as T | undefined
  throw new Error(`${variable} is ${value}, but must be one of: ${allowed.join(', ')}`)
}

/** Reads a comma-separated list. */
export function selection<const T extends string>(variable: string, allowed: readonly T[]): readonly T[] | undefined {
  const values = process.env[variable]?.split(',') as T[] | undefined
  const unknown = values?.find((value) => !allowed.includes(value))
  if (unknown === undefined) return values
  throw new Error(`${variable} contains ${unknown}, but allows only: ${allowed.join(', ')}`)
}

export const askedServer: KafkaVersion | 'ottla' | undefined = choice('INTEROP_SERVER', [
  'ottla',
  '4.4.0',
  '4.3.1',
  '3.9.2',
  '2.1.1',
])

/** The version of Apache Kafka, for tests that use only one. */
export const version: KafkaVersion = askedServer === undefined || askedServer === 'ottla' ? '4.4.0' : askedServer

export const groupProtocol: 'streams' | 'classic' =
  choice('INTEROP_GROUP_PROTOCOL', ['streams', 'classic']) ?? 'streams'

export const seed: number = Number(process.env['SEED'] ?? 1)

/** Chooses the size of a test. */
export function sized<T>(small: T, full: T): T {
  return choice('INTEROP_SIZE', ['small', 'full']) === 'full' ? full : small
}
