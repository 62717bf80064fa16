/** What the registry stores. The names are those of the HTTP interface and of the records in `_schemas`. */
import type { JsonObject } from '@ottla/schema'

export interface Reference {
  /** The name in the schema text: a type, a file or a URI. */
  readonly name: string
  readonly subject: string
  readonly version: number
}

export interface Metadata {
  readonly tags?: Readonly<Record<string, readonly string[]>>
  readonly properties?: Readonly<Record<string, string>>
  readonly sensitive?: readonly string[]
}

/** Clients execute rules, the registry only keeps them. */
export type Rule = JsonObject & { readonly name: string }

export interface RuleSet {
  readonly migrationRules?: readonly Rule[]
  readonly domainRules?: readonly Rule[]
  readonly encodingRules?: readonly Rule[]
  readonly enableAt?: string
}

/** The content of a schema. Schemas with the same content have the same id. */
export interface SchemaContent {
  readonly schemaType: string
  readonly schema: string
  readonly references: readonly Reference[]
  readonly metadata: Metadata | null
  readonly ruleSet: RuleSet | null
}

/** One version of a subject. */
export interface Version extends SchemaContent {
  readonly subject: string
  readonly version: number
  readonly id: number
  readonly guid: string
  /** A deleted version can still be read by its id, until it is deleted permanently. */
  readonly deleted: boolean
  /** When it was written, in ms since 1970. */
  readonly timestamp: number
}

export const COMPATIBILITY_LEVELS = [
  'NONE',
  'BACKWARD',
  'BACKWARD_TRANSITIVE',
  'FORWARD',
  'FORWARD_TRANSITIVE',
  'FULL',
  'FULL_TRANSITIVE',
] as const
export type Level = (typeof COMPATIBILITY_LEVELS)[number]

export const MODES = ['READWRITE', 'READONLY', 'READONLY_OVERRIDE', 'IMPORT', 'FORWARD'] as const
export type Mode = (typeof MODES)[number]

/** Settings of a subject, a context or the whole registry. */
export interface Settings {
  readonly compatibilityLevel?: Level
  readonly normalize?: boolean
  /** Requests for this subject resolve to the named subject. */
  readonly alias?: string
  /** The name of a property in the metadata. Only versions with the same value are compared. */
  readonly compatibilityGroup?: string
  readonly defaultMetadata?: Metadata
  readonly overrideMetadata?: Metadata
  readonly defaultRuleSet?: RuleSet
  readonly overrideRuleSet?: RuleSet
}
