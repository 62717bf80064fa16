/** The keywords of JSON Schema from draft 4 to 2020-12: the form of their values, and the drafts that have them. */
import { isObject, type JsonObject, numberOf } from '../json-text.ts'

/** 4, 6, 7, 2019 or 2020. null (no `$schema`) accepts the keywords of all drafts, with draft 7's `$ref`. */
export type Draft = number | null

/**
 * An annotation with the schema of a property that was added to an open object. Compatibility checks ignore it, like
 * any unknown keyword. Everything else applies it.
 */
export const DEFERRED_SCHEMA = 'ottla:schema'

const DRAFTS: Readonly<Record<string, number>> = {
  'draft-04': 4,
  'draft-06': 6,
  'draft-07': 7,
  'draft/2019-09': 2019,
  'draft/2020-12': 2020,
}

/** Returns null for an unknown meta-schema. */
export function draftOf(uri: string): Draft {
  const [, name = ''] = /^https?:\/\/json-schema\.org\/(draft[-/][\d-]+)\/schema#?$/.exec(uri) ?? []
  return DRAFTS[name] ?? null
}

const isSchema = (value: unknown): boolean => typeof value === 'boolean' || isObject(value)
const isString = (value: unknown): boolean => typeof value === 'string'
const isListOf = (is: (item: unknown) => boolean) => (value: unknown) => Array.isArray(value) && value.every(is)
const isMapOf = (is: (item: unknown) => boolean) => (value: unknown) =>
  isObject(value) && Object.values(value).every(is)

const VALUE_CHECKS = {
  'a schema': isSchema,
  'a list of schemas': isListOf(isSchema),
  'a schema or a list of schemas': (value) => isSchema(value) || isListOf(isSchema)(value),
  'an object with schemas': isMapOf(isSchema),
  'an object with schemas or lists of strings': isMapOf((item) => isSchema(item) || isListOf(isString)(item)),
  'an object with lists of strings': isMapOf(isListOf(isString)),
  'a list of strings': isListOf(isString),
  'a string or a list of strings': (value) => isString(value) || isListOf(isString)(value),
  'a list': Array.isArray,
  'a string': isString,
  'a number': (value) => numberOf(value) !== null,
  'a number above 0': (value) => (numberOf(value) ?? 0) > 0,
  'a number or a boolean': (value) => numberOf(value) !== null || typeof value === 'boolean',
  'a boolean': (value) => typeof value === 'boolean',
  anything: () => true,
} satisfies Record<string, (value: unknown) => boolean>

interface Keyword {
  readonly form: keyof typeof VALUE_CHECKS
  readonly first: number
  readonly last: number
}

const defineKeywords = (names: string, form: Keyword['form'], first = 4, last = 2020): [string, Keyword][] =>
  names.split(' ').map((name) => [name, { form, first, last }])

const KEYWORDS: ReadonlyMap<string, Keyword> = new Map([
  ...defineKeywords('$ref pattern', 'a string'),
  ...defineKeywords('$recursiveRef', 'a string', 2019, 2019),
  ...defineKeywords('$dynamicRef', 'a string', 2020),
  ...defineKeywords('type', 'a string or a list of strings'),
  ...defineKeywords('enum', 'a list'),
  ...defineKeywords('const', 'anything', 6),
  ...defineKeywords('maximum minimum maxLength minLength maxItems minItems maxProperties minProperties', 'a number'),
  ...defineKeywords('exclusiveMaximum exclusiveMinimum', 'a number or a boolean'),
  ...defineKeywords('multipleOf', 'a number above 0'),
  ...defineKeywords('maxContains minContains', 'a number', 2019),
  ...defineKeywords('uniqueItems', 'a boolean'),
  ...defineKeywords('required', 'a list of strings'),
  ...defineKeywords('allOf anyOf oneOf', 'a list of schemas'),
  ...defineKeywords('prefixItems', 'a list of schemas', 2020),
  ...defineKeywords('items', 'a schema or a list of schemas'),
  ...defineKeywords('not additionalItems additionalProperties', 'a schema'),
  ...defineKeywords('contains propertyNames', 'a schema', 6),
  ...defineKeywords('if then else', 'a schema', 7),
  ...defineKeywords('unevaluatedItems unevaluatedProperties', 'a schema', 2019),
  ...defineKeywords('properties patternProperties', 'an object with schemas'),
  ...defineKeywords('dependentSchemas', 'an object with schemas', 2019),
  ...defineKeywords('dependentRequired', 'an object with lists of strings', 2019),
  ...defineKeywords('dependencies', 'an object with schemas or lists of strings'),
  ...defineKeywords('divisibleBy extends disallow', 'anything', 3, 3),
])

export interface Conditions {
  /** The keywords that restrict values. All others are annotations, such as `title` and `format`. */
  readonly keywords: JsonObject
  /** Why other keywords of the schema cannot be checked. */
  readonly problems: readonly string[]
}

export function conditionsOf(schema: JsonObject, draft: Draft): Conditions {
  const problems: string[] = []
  const entries = isOnlyReference(schema, draft) ? [['$ref', schema['$ref']] as const] : Object.entries(schema)
  const usable = entries.filter(([name, value]) => {
    const keyword = KEYWORDS.get(name)
    if (keyword === undefined) return false
    const isInDraft = keyword.last >= (draft ?? 4) && keyword.first <= (draft ?? 2020)
    if (!isInDraft) problems.push(`"${name}" belongs to another draft. Remove it, or change "$schema"`)
    else if (!VALUE_CHECKS[keyword.form](value)) problems.push(`"${name}" must be ${keyword.form}`)
    else return true
    return false
  })
  return { keywords: Object.fromEntries(usable), problems }
}

/** Up to draft 7, siblings of `$ref` are ignored. */
export function isOnlyReference(schema: JsonObject, draft: Draft): boolean {
  return typeof schema['$ref'] === 'string' && (draft ?? 7) <= 7
}

/** The schemas in the keywords of a schema, without its definitions. */
export function innerSchemas(schema: JsonObject): JsonObject[] {
  return Object.entries(schema).flatMap(([name, value]) => {
    const form = name === DEFERRED_SCHEMA ? 'a schema' : (KEYWORDS.get(name)?.form ?? '')
    if (!form.includes('schema')) return []
    return (form.startsWith('an object') && isObject(value) ? Object.values(value) : [value].flat()).filter(isObject)
  })
}
