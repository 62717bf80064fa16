/**
 * No setting is ignored. A plugin that takes the name of an original lists each setting of that original which is not
 * in its own definition, and says what happens with it.
 */
import { closest, distance } from 'fastest-levenshtein'
import { ConfigError } from '../errors.ts'
import type { ConfigDef, Props } from './read.ts'

export interface OtherSettings {
  /** One `*` in a name stands for any characters, as in `column.mask.with.*.chars`. */
  readonly names: readonly string[]
  readonly use: 'implemented' | 'no effect' | 'refused'
  /** A sentence for users. */
  readonly reason: string
  /** The values of a refused setting that ask for what Ottla does anyway. Their case does not matter. */
  readonly accepted: readonly string[]
}

/** Settings without a fixed name. The plugin reads them from the props itself. */
export function implemented(doc: string, names: readonly string[]): OtherSettings {
  return { names, use: 'implemented', reason: doc, accepted: [] }
}

/** Settings that cannot change any data, such as the size of a queue. `reason` says why Ottla does not need them. */
export function noEffect(reason: string, names: readonly string[]): OtherSettings {
  return { names, use: 'no effect', reason, accepted: [] }
}

/** Settings that Ottla does not carry out. `instead` says what users can do. An empty value is always accepted. */
export function refused(instead: string, names: readonly string[], accepted: readonly string[] = []): OtherSettings {
  return { names, use: 'refused', reason: instead, accepted }
}

/** Settings come from outside, and the search for each one takes time. */
const MAX_SETTINGS = 10_000
const MAX_SUGGESTIONS = 20

/** Messages by the name of their setting. */
export interface SettingProblems {
  readonly errors: ReadonlyMap<string, string>
  readonly warnings: ReadonlyMap<string, string>
}

/**
 * Checks the settings that `def` does not have. A refused one is an error, and an unknown one is a warning. An exact
 * name counts before a name with `*`, and otherwise the first entry counts. No message has a value. Throws a
 * ConfigError if there are too many settings.
 */
export function checkOtherSettings(def: ConfigDef, others: readonly OtherSettings[], props: Props): SettingProblems {
  const [errors, warnings] = [new Map<string, string>(), new Map<string, string>()]
  const all = others.flatMap((entry) => entry.names.map((name) => [name, entry] as const))
  const exact = new Map(all.toReversed())
  const patterns = all.filter(([name]) => name.includes('*'))
  const known = [...Object.keys(def), ...exact.keys()]
  if (Object.keys(props).length > MAX_SETTINGS) throw new ConfigError(`There are more than ${MAX_SETTINGS} settings`)
  for (const [name, value] of Object.entries(props)) {
    if (Object.hasOwn(def, name)) continue
    const entry = exact.get(name) ?? patterns.find(([pattern]) => matches(pattern, name))?.[1]
    if (entry === undefined) {
      warnings.set(name, unknownSetting(name, warnings.size < MAX_SUGGESTIONS ? known : []))
    } else if (entry.use === 'refused' && !isAccepted(entry, value)) {
      const only = entry.accepted.length === 0 ? '' : ` with another value than ${entry.accepted.join(' or ')}`
      errors.set(name, `Ottla does not support ${name}${only}. ${entry.reason}`)
    }
  }
  return { errors, warnings }
}

function matches(pattern: string, name: string): boolean {
  const [start, end] = pattern.split('*')
  return end !== undefined && name.length >= pattern.length && name.startsWith(start!) && name.endsWith(end)
}

/** A worker of Apache Kafka can store null as a value. */
function isAccepted({ accepted }: OtherSettings, value: string | null): boolean {
  return ['', ...accepted].some((one) => one.toLowerCase() === (value ?? '').trim().toLowerCase())
}

/** The time for a comparison of two names grows with the product of their lengths. */
const MAX_NAME_LENGTH = 200
/** Long names share long prefixes, which do not make them similar. */
const MAX_DISTANCE = 4

function unknownSetting(name: string, known: readonly string[]): string {
  const nearest = name.length > MAX_NAME_LENGTH || known.length === 0 ? null : closest(name, known)
  const isNear = nearest !== null && distance(name, nearest) <= Math.min(name.length / 3, MAX_DISTANCE)
  return `The setting ${name} is unknown, and has no effect.${isNear ? ` Did you mean ${nearest}?` : ''}`
}
