/** Reads the bodies of requests. */
import { isObject, type JsonObject } from '@ottla/schema'
import {
  LEVELS,
  type Level,
  type Metadata,
  MODES,
  type Mode,
  type Reference,
  type RuleSet,
  type Settings,
} from './entities.ts'
import { invalidSchema, RegistryError } from './errors.ts'

/** A schema as a client sends it. */
export interface SchemaRequest {
  readonly schema: string
  readonly schemaType: string
  readonly references: readonly Reference[]
  /** null: the client does not say anything about it. */
  readonly metadata: Metadata | null
  readonly ruleSet: RuleSet | null
  /** Only in the mode IMPORT. */
  readonly id: number | null
  readonly version: number | null
}

export function schemaRequest(body: unknown): SchemaRequest {
  if (!isObject(body)) throw new RegistryError(422, 'the body must be a JSON object with the field `schema`')
  const { schema, schemaType, metadata, ruleSet, references } = body
  if (typeof schema !== 'string') throw new RegistryError(422, 'the field `schema` must be a text')
  if (!Array.isArray(references ?? [])) throw new RegistryError(422, 'the field `references` must be a list')
  return {
    schema,
    schemaType: typeof schemaType === 'string' ? schemaType : 'AVRO',
    references: Array.isArray(references) ? references.map(referenceOf) : [],
    metadata: isObject(metadata) ? metadata : null,
    ruleSet: isObject(ruleSet) ? ruleSetOf(ruleSet) : null,
    id: positive(body['id']),
    version: positive(body['version']),
  }
}

/** Clients send 0 or -1 if they do not choose a number. */
function positive(value: unknown): number | null {
  return Number.isInteger(value) && (value as number) > 0 ? (value as number) : null
}

function referenceOf(value: unknown): Reference {
  if (isObject(value)) {
    const { name, subject, version } = value
    if (typeof name === 'string' && typeof subject === 'string' && Number.isInteger(version)) {
      return { name, subject, version: version as number }
    }
  }
  throw invalidSchema('a reference needs a name, a subject and a version')
}

function ruleSetOf(value: JsonObject): RuleSet {
  for (const kind of ['migrationRules', 'domainRules', 'encodingRules']) {
    const rules = value[kind] ?? []
    if (!Array.isArray(rules)) throw new RegistryError(42210, `Invalid ruleset: ${kind} must be a list`)
    const names = new Set<unknown>()
    for (const rule of rules as readonly unknown[]) {
      const name = isObject(rule) ? rule['name'] : null
      if (typeof name !== 'string' || name === '') throw new RegistryError(42210, 'Invalid ruleset: a rule has no name')
      if (names.has(name)) throw new RegistryError(42210, `Invalid ruleset: there are two rules "${name}"`)
      names.add(name)
    }
  }
  return value
}

export interface SettingsRequest {
  /** The settings without `compatibilityLevel`, which has another name in requests. null removes a setting. */
  readonly others: JsonObject
  readonly level: Level | null
}

export function settingsRequest(body: unknown): SettingsRequest {
  if (!isObject(body)) throw new RegistryError(422, 'the body must be a JSON object')
  const { compatibility, compatibilityLevel, ...others } = body
  const wanted = compatibility ?? compatibilityLevel
  if (wanted === undefined) return { others, level: null }
  const level = typeof wanted === 'string' ? LEVELS.find((one) => one === wanted.toUpperCase()) : undefined
  if (level !== undefined) return { others, level }
  throw new RegistryError(
    42203,
    'Invalid compatibility level. Valid values are none, backward, forward, full, backward_transitive, forward_transitive, and full_transitive',
  )
}

export function changedSettings(old: Settings | null, { others, level }: SettingsRequest): Settings {
  const all = { ...old, ...others, ...(level === null ? {} : { compatibilityLevel: level }) }
  return Object.fromEntries(Object.entries(all).filter(([, value]) => value !== null))
}

export function modeRequest(body: unknown): Mode {
  const wanted = isObject(body) ? body['mode'] : undefined
  const mode = typeof wanted === 'string' ? MODES.find((one) => one === wanted.toUpperCase()) : undefined
  if (mode !== undefined) return mode
  throw new RegistryError(42204, `Invalid mode. Valid values are ${MODES.join(', ')}`)
}
