import { HIDDEN } from '@ottla/base'
import { invalidValueMessage, missingValueMessage } from '@ottla/base/config-def'
import { ConfigError } from '../errors.ts'
import type { ConfigKey } from './key.ts'

/** Settings by name. */
export type ConfigDef = Readonly<Record<string, ConfigKey<unknown>>>
/** The definition of settings with the types in `T`. */
export type ConfigDefOf<T> = { readonly [K in keyof T]: ConfigKey<T[K]> }
/** Raw, unparsed settings. */
export type Props = Readonly<Record<string, string>>
/** The types of the settings of `D`. */
export type Config<D extends ConfigDef> = { readonly [K in keyof D]: D[K] extends ConfigKey<infer T> ? T : never }

export interface CheckedValue {
  /** undefined if there is an error. */
  readonly value: unknown
  readonly error: string | null
}

/** Reads one setting. */
export function checkSetting(name: string, key: ConfigKey<unknown>, props: Props): CheckedValue {
  const text = props[name]
  if (text === undefined) {
    if (key.default !== undefined) return { value: key.default, error: null }
    return { value: undefined, error: missingValueMessage(name) }
  }
  try {
    return { value: key.read(text), error: null }
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error
    const shown = key.type === 'PASSWORD' ? HIDDEN : text
    return { value: undefined, error: invalidValueMessage(name, shown, error.message) }
  }
}

/** Parses the settings defined in `def`, and ignores others. Throws a ConfigError for the first invalid one. */
export function readConfig<D extends ConfigDef>(def: D, props: Props): Config<D> {
  const values: Record<string, unknown> = {}
  for (const [name, key] of Object.entries(def)) {
    const { value, error } = checkSetting(name, key, props)
    if (error !== null) throw new ConfigError(error)
    values[name] = value
  }
  return values as Config<D>
}

/** Returns the settings that start with `prefix`, with the prefix stripped. */
export function withPrefix(props: Props, prefix: string): Props {
  const found = Object.entries(props).filter(([name]) => name.startsWith(prefix))
  return Object.fromEntries(found.map(([name, value]) => [name.slice(prefix.length), value]))
}
