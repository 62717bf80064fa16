/** Writes a schema together with its references, so that it can be a part of another document. */
import { isAvro } from './avro/avro.ts'
import { writeAvro } from './avro/write.ts'
import type { Schema } from './format.ts'
import type { JsonDocument } from './json/document.ts'
import { isJson } from './json/json.ts'
import { isObject, type JsonObject } from './json-text.ts'
import { withBudget } from './work.ts'

/** Rewritten references need none of these, and an id would change their base URI. */
const DROPPED_KEYWORDS = ['$id', 'id', '$anchor', 'definitions', '$defs']
/** The values of these keywords are data. */
const DATA_KEYWORDS = ['const', 'enum', 'default', 'examples']
/** The keys under these keywords are property names, not keywords. */
const PROPERTY_MAP_KEYWORDS = ['properties', 'patternProperties', 'dependentSchemas', 'dependencies']

/**
 * Returns JSON for Avro and JSON Schema. Protobuf cannot contain its imports, so the result is its text. `pointer` is
 * the place of the result in its document, such as `#/schemas/order`. Throws SchemaError.
 */
export function toStandaloneSchema(schema: Schema, pointer: string): unknown {
  if (isAvro(schema)) return JSON.parse(writeAvro(schema.type, [], false))
  return isJson(schema) ? withBudget('the export', () => bundleReferences(schema.document, pointer)) : schema.text
}

/** Each schema that a `$ref` names becomes one of the `definitions`. */
function bundleReferences(main: JsonDocument, pointer: string): unknown {
  const names = new Map<unknown, string>()
  const targets: [name: string, schema: unknown, document: JsonDocument][] = []
  const referenceTo = (reference: string, from: JsonObject, document: JsonDocument): string => {
    const found = document.find(reference, from)
    if (found.schema === main.root) return pointer
    if (!names.has(found.schema)) {
      const word = /[\w.-]*$/.exec(reference.slice(-100))![0] || 'schema'
      const name = targets.some(([other]) => other === word) ? `${word}+${targets.length}` : word
      names.set(found.schema, name)
      targets.push([name, found.schema, found.document])
    }
    return `${pointer}/definitions/${names.get(found.schema)!}`
  }
  const copy = (json: unknown, document: JsonDocument): unknown => {
    if (Array.isArray(json)) return json.map((item) => copy(item, document))
    if (!isObject(json)) return json
    const kept = Object.entries(json).filter(([key]) => !DROPPED_KEYWORDS.includes(key))
    const valueOf = (key: string, value: unknown): unknown => {
      if (key === '$ref' && typeof value === 'string') return referenceTo(value, json, document)
      if (DATA_KEYWORDS.includes(key)) return value
      if (!PROPERTY_MAP_KEYWORDS.includes(key) || !isObject(value)) return copy(value, document)
      return Object.fromEntries(Object.entries(value).map(([name, item]) => [name, copy(item, document)]))
    }
    return Object.fromEntries(kept.map(([key, value]) => [key, valueOf(key, value)]))
  }
  const root = copy(main.root, main)
  const definitions: [string, unknown][] = []
  // The list grows during the loop.
  for (const [name, schema, document] of targets) definitions.push([name, copy(schema, document)])
  return definitions.length === 0 ? root : { ...(root as object), definitions: Object.fromEntries(definitions) }
}
