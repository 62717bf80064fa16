/** Config definitions for connectors, converters and transformations, with Kafka's type names and error messages. */
import { oneOf, type ParsedValue, parseType } from '@ottla/base/config-def'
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
  /** Parses a raw value. Throws a ConfigError with only the reason; the caller adds the setting's name. */
  readonly read: (text: string) => T
}

interface KeyOptions {
  /** Default: HIGH for required settings, otherwise MEDIUM. */
  readonly importance?: Importance
  readonly oneOf?: readonly string[]
  /** Returns what is wrong with the value, or null. */
  readonly check?: (value: never) => string | null
}

interface Define<T> {
  (doc: string, options?: KeyOptions & { readonly default?: T }): ConfigKey<T>
  (doc: string, options: KeyOptions & { readonly default: null }): ConfigKey<T | null>
}

function createKeyFactory<T>(type: ConfigType, convert = (value: ParsedValue) => value as T): Define<T> {
  return (doc: string, options: KeyOptions & { readonly default?: T | null } = {}): ConfigKey<T> => ({
    type,
    doc,
    importance: options.importance ?? (options.default === undefined ? 'HIGH' : 'MEDIUM'),
    default: options.default as T | undefined,
    ...(options.oneOf === undefined ? {} : { oneOf: options.oneOf }),
    read: (text) => {
      // Unlike Kafka, strings are not trimmed: a delimiter or a password may contain spaces.
      const isVerbatim = type === 'STRING' || type === 'PASSWORD'
      const value = convert(isVerbatim ? text : parseType(type.toLowerCase() as Lowercase<ConfigType>, text, invalid))
      const problem =
        (options.oneOf && oneOf(options.oneOf)(isVerbatim ? text : text.trim())) ??
        options.check?.(value as never) ??
        null
      if (problem !== null) throw invalid(problem)
      return value
    },
  })
}

const invalid = (reason: string): ConfigError => new ConfigError(reason)

export const string: Define<string> = createKeyFactory('STRING')
/** A secret string, which is never shown or logged. */
export const password: Define<string> = createKeyFactory('PASSWORD')
/** The name of a plugin. */
export const className: Define<string> = createKeyFactory('CLASS')
export const int: Define<number> = createKeyFactory('INT', Number)
/** Accepts every 64-bit integer. Values beyond the safe integers, which usually mean "unlimited", saturate. */
export const long: Define<number> = createKeyFactory('LONG', (value) =>
  Math.max(Number.MIN_SAFE_INTEGER, Math.min(Number(value), Number.MAX_SAFE_INTEGER)),
)
/** For identifiers, where every digit matters. */
export const exactLong: Define<bigint> = createKeyFactory('LONG')
export const double: Define<number> = createKeyFactory('DOUBLE')
export const boolean: Define<boolean> = createKeyFactory('BOOLEAN')
/** Comma-separated values. */
export const list: Define<readonly string[]> = createKeyFactory('LIST')
