/** Chooses the JSON Schema that stands for a Standard Schema in a subject. */
import { hasTags } from '../contract/inline.ts'
import { SchemaError } from '../format.ts'
import { findJsonSchemaIncompatibilities } from '../json/compatibility.ts'
import { type JsonSchema, jsonFormat } from '../json/json.ts'
import { isObject, type JsonObject, parseJson } from '../json-text.ts'
import { withBudget } from '../work.ts'
import type { RegistryClient, StoredVersion } from './registry-client.ts'
import { addsProperties, type FitOptions, fitTemplate, isEquivalent, type SchemaTemplate } from './schema-template.ts'

const parse = (schema: JsonObject): JsonSchema => jsonFormat.parse(JSON.stringify(schema), []) as JsonSchema

/**
 * An existing version that describes the template, or else the schema that can follow the latest one. The id is a part
 * of a key's bytes, so the choice among existing versions must not change. `level` replaces the subject's compatibility
 * level. Rejects with SchemaError.
 */
export async function schemaForSubject(
  client: RegistryClient,
  subject: string,
  template: SchemaTemplate,
  level?: string,
): Promise<JsonSchema> {
  const path = `/subjects/${encodeURIComponent(subject)}/versions`
  const numbers = (await client.request('numbers', 'GET', path).catch(nullIfInaccessible)) ?? []
  let latest: StoredVersion | undefined
  let oldestSuperset: string | undefined
  for (const number of numbers.toReversed()) {
    const version = await client.request('version', 'GET', `${path}/${number}`)
    latest ??= version
    const root = rootOf(version)
    const matches = (keepsRemoved: boolean): boolean =>
      root !== undefined && isEquivalent(fitTemplate(template, root, { keepsRemoved, additions: 'deferred' }), root)
    if (matches(false)) return jsonFormat.parse(version.schema, []) as JsonSchema
    if (matches(true)) oldestSuperset = version.schema
  }
  if (oldestSuperset !== undefined) return jsonFormat.parse(oldestSuperset, []) as JsonSchema
  return nextSchema(template, latest, level ?? (await levelOf(client, subject)))
}

function nextSchema(template: SchemaTemplate, latest: StoredVersion | undefined, level: string): JsonSchema {
  // Under these levels, a closed object can never gain a property.
  const opens = /^(FULL|FORWARD)/.test(level)
  const previous = level === 'NONE' || latest === undefined ? undefined : rootOf(latest)
  if (previous === undefined) return parse(fitTemplate(template, undefined, { opens }))
  const fit = (options: FitOptions): JsonSchema =>
    parse(fitTemplate(template, previous, { opens, keepsRemoved: true, ...options }))
  // A renamed field would escape its tags and rules, and other clients cannot apply those to a deferred schema.
  if (latest!.ruleSet !== undefined || hasTags(latest!.schema + JSON.stringify(template), latest!.metadata)) {
    return fit({ keepsRemoved: !addsProperties(template, previous) })
  }
  // The registry cannot see a change within a deferred schema. It refuses the typed form instead.
  return fit({ additions: isCompatible(fit({ additions: 'omitted' }), parse(previous), level) ? 'deferred' : 'typed' })
}

function isCompatible(schema: JsonSchema, previous: JsonSchema, level: string): boolean {
  const reads = (reader: JsonSchema, writer: JsonSchema): boolean =>
    withBudget('the comparison', () => findJsonSchemaIncompatibilities(reader.view, writer.view)).length === 0
  return (
    (level.startsWith('FORWARD') || reads(schema, previous)) &&
    (level.startsWith('BACKWARD') || reads(previous, schema))
  )
}

/** Returns undefined for a version that no Standard Schema can have produced. */
function rootOf({ schemaType, schema, references = [] }: StoredVersion): JsonObject | undefined {
  const root = schemaType === 'JSON' && references.length === 0 ? parseJson(schema) : null
  return isObject(root) ? root : undefined
}

async function levelOf(client: RegistryClient, subject: string): Promise<string> {
  const path = `/config/${encodeURIComponent(subject)}?defaultToGlobal=true`
  return (await client.request('config', 'GET', path).catch(nullIfInaccessible))?.compatibilityLevel ?? 'BACKWARD'
}

function nullIfInaccessible(error: unknown): null {
  if (error instanceof SchemaError && (error.status === 403 || error.status === 404)) return null
  throw error
}
