/**
 * Defines the settings of connectors, converters and transformations. The names of types and the texts of errors are
 * Kafka's.
 */
import { ConfigError } from '../errors.ts'

export type ConfigType = 'STRING' | 'PASSWORD' | 'INT' | 'LONG' | 'DOUBLE' | 'BOOLEAN' | 'LIST' | 'CLASS'
export type Importance = 'HIGH' | 'MEDIUM' | 'LOW'

export interface ConfigKey<T> {
  readonly type: ConfigType
  readonly doc: string
  readonly importance: Importance
  /** undefined: the setting is required. */
  readonly default: T | undefined
  /** The only allowed strings. */
  readonly oneOf?: readonly string[]
  /** Reads the text of a user. Throws a ConfigError that says only what is wrong with the value. */
  readonly read: (text: string) => T
}

interface More {
  /** Default: HIGH for required settings, otherwise MEDIUM. */
  readonly importance?: Importance
  readonly oneOf?: readonly string[]
  /** Returns what is wrong with the value, or null. */
  readonly check?: (value: never) => string | null
}

interface Define<T> {
  (doc: string, more?: More & { readonly default?: T }): ConfigKey<T>
  (doc: string, more: More & { readonly default: null }): ConfigKey<T | null>
}

function define<T>(type: ConfigType, read: (text: string) => T): Define<T> {
  return (doc: string, more: More & { readonly default?: T | null } = {}): ConfigKey<T> => ({
    type,
    doc,
    importance: more.importance ?? (more.default === undefined ? 'HIGH' : 'MEDIUM'),
    default: more.default as T | undefined,
    ...(more.oneOf === undefined ? {} : { oneOf: more.oneOf }),
    read: (value) => {
      // Spaces may be a part of a string.
      const given = type === 'STRING' || type === 'PASSWORD' ? value : value.trim()
      const found = read(given)
      if (more.oneOf?.includes(given) === false)
        throw new ConfigError(`String must be one of: ${more.oneOf.join(', ')}`)
      const problem = more.check?.(found as never) ?? null
      if (problem !== null) throw new ConfigError(problem)
      return found
    },
  })
}

export const string: Define<string> = define('STRING', (value) => value)
/** It is never shown or logged. */
export const password: Define<string> = define('PASSWORD', (value) => value)
/** The name of a plugin. */
export const className: Define<string> = define('CLASS', (value) => value)
export const int: Define<number> = define('INT', (value) => whole(value, 'INT', 2 ** 31))
export const long: Define<number> = define('LONG', (value) => whole(value, 'LONG', Number.MAX_SAFE_INTEGER))

export const double: Define<number> = define('DOUBLE', (value) => {
  const number = Number(value)
  if (value === '' || Number.isNaN(number)) throw new ConfigError('Not a number of type DOUBLE')
  return number
})

export const boolean: Define<boolean> = define('BOOLEAN', (value) => {
  const lower = value.toLowerCase()
  if (lower !== 'true' && lower !== 'false') throw new ConfigError('Expected value to be either true or false')
  return lower === 'true'
})

/** Values with commas between them. */
export const list: Define<readonly string[]> = define<readonly string[]>('LIST', (value) =>
  value === '' ? [] : value.split(/\s*,\s*/),
)

function whole(value: string, type: ConfigType, limit: number): number {
  const number = Number(value)
  if (!/^[+-]?\d+$/.test(value) || number >= limit || number < -limit) {
    throw new ConfigError(`Not a number of type ${type}`)
  }
  return number
}
