/** Reads the bodies of requests. */
import { anyObject, jsonObject, validateInput } from '@ottla/http'
import type { JsonObject } from '@ottla/schema'
import * as v from 'valibot'
import {
  COMPATIBILITY_LEVELS,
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
  /** null if the client omitted it. */
  readonly metadata: Metadata | null
  readonly ruleSet: RuleSet | null
  /** Only in the mode IMPORT. */
  readonly id: number | null
  readonly version: number | null
}

const integer = v.pipe(v.number(), v.safeInteger())

/** Clients send 0 or -1 if they do not choose a number. */
const chosenNumberField = v.pipe(
  v.nullish(integer, 0),
  v.transform((value) => (value > 0 ? value : null)),
)

export const SchemaBody: v.GenericSchema<unknown, SchemaRequest> = jsonObject({
  schema: v.string(),
  schemaType: v.nullish(v.string(), 'AVRO'),
  references: v.nullish(v.array(jsonObject({ name: v.string(), subject: v.string(), version: integer })), []),
  metadata: v.nullish(anyObject, null),
  ruleSet: v.nullish(anyObject, null),
  id: chosenNumberField,
  version: chosenNumberField,
})

const Rules = v.nullish(
  v.pipe(
    v.array(jsonObject({ name: v.pipe(v.string(), v.nonEmpty('must not be empty')) })),
    v.check(
      (rules) => new Set(rules.map(({ name }) => name)).size === rules.length,
      'must not have two rules with the same name',
    ),
  ),
)
const RuleSetBody = jsonObject({ migrationRules: Rules, domainRules: Rules, encodingRules: Rules })

const unprocessable = (message: string): RegistryError => new RegistryError(422, message)

export function parseSchemaRequest(body: unknown): SchemaRequest {
  const request = validateInput(SchemaBody, body, (message, field) =>
    field.startsWith('references.') ? invalidSchema(message) : unprocessable(message),
  )
  // The rules are stored as the client has sent them.
  validateRuleSet(request.ruleSet)
  return request
}

function validateRuleSet(ruleSet: unknown): void {
  validateInput(RuleSetBody, ruleSet ?? {}, (message) => new RegistryError(42210, `Invalid ruleset: ${message}`))
}

/** Clients may write these names in any case. */
function oneOf<T extends string>(names: readonly T[]): v.GenericSchema<string, T> {
  return v.pipe(v.string(), v.toUpperCase(), v.picklist(names))
}

export interface SettingsRequest {
  /** The settings without `compatibilityLevel`, which has another name in requests. null removes a setting. */
  readonly otherSettings: JsonObject
  readonly level: Level | null
}

const MAX_SETTINGS = 1000
const WRONG_LEVEL_MESSAGE =
  'Invalid compatibility level. Valid values are none, backward, forward, full, backward_transitive, forward_transitive, and full_transitive'

export const SettingsBody: v.GenericSchema = jsonObject({
  // An invalid level has its own error code, so it is checked separately.
  compatibility: v.optional(v.unknown()),
  normalize: v.nullish(v.boolean()),
  alias: v.nullish(v.string()),
  compatibilityGroup: v.nullish(v.string()),
  defaultMetadata: v.nullish(anyObject),
  overrideMetadata: v.nullish(anyObject),
  defaultRuleSet: v.nullish(anyObject),
  overrideRuleSet: v.nullish(anyObject),
})

export function parseSettingsRequest(body: unknown): SettingsRequest {
  validateInput(SettingsBody, body, unprocessable)
  limitSettings(body as JsonObject)
  // Settings that this registry does not know are stored, too.
  const { compatibility, compatibilityLevel, ...otherSettings } = body as JsonObject
  for (const name of ['defaultRuleSet', 'overrideRuleSet']) validateRuleSet(otherSettings[name])
  const requested = compatibility ?? compatibilityLevel
  const level = validateInput(
    v.optional(oneOf(COMPATIBILITY_LEVELS)),
    requested,
    () => new RegistryError(42203, WRONG_LEVEL_MESSAGE),
  )
  return { otherSettings, level: level ?? null }
}

export function changedSettings(old: Settings | null, { otherSettings, level }: SettingsRequest): Settings {
  const all = { ...old, ...otherSettings, ...(level === null ? {} : { compatibilityLevel: level }) }
  return limitSettings(Object.fromEntries(Object.entries(all).filter(([, value]) => value !== null)))
}

function limitSettings<T extends object>(settings: T): T {
  if (Object.keys(settings).length > MAX_SETTINGS) {
    throw unprocessable(`a config may have at most ${MAX_SETTINGS} settings`)
  }
  return settings
}

export const ModeBody: v.GenericSchema<unknown, { mode: Mode }> = jsonObject({ mode: oneOf(MODES) })

export function parseModeRequest(body: unknown): Mode {
  const wrongMode = (): Error => new RegistryError(42204, `Invalid mode. Valid values are ${MODES.join(', ')}`)
  return validateInput(ModeBody, body, wrongMode).mode
}
