import { ANY, annotate, type DataType, Expansion, type PrimitiveType } from './data-type.ts'
import { semanticTypeOf } from './logical-types.ts'

const PRIMITIVES = 'int8 int16 int32 int64 float double boolean string bytes'.split(' ') as PrimitiveType[]

type Json = Readonly<Record<string, unknown>>

/** Maps the `schema` that Connect's JsonConverter writes beside each `payload`. Malformed parts become `any`. */
export function fromEmbeddedSchema(root: unknown, maxTypes: number): DataType {
  const expansion = new Expansion(maxTypes)
  const convert = (schema: unknown): DataType => {
    expansion.count()
    if (typeof schema !== 'object' || schema === null) return ANY
    const type = expansion.expand(schema, () => structureOf(schema as Json))
    return annotate(type, { name: (schema as Json)['name'] })
  }
  const structureOf = (schema: Json): DataType => {
    const { type, fields, items, keys, values } = schema
    if (type === 'array') return { kind: 'array', items: convert(items), isMap: false }
    if (type === 'map') return { kind: 'map', keys: convert(keys), values: convert(values) }
    if (type === 'struct' && Array.isArray(fields)) {
      const named = (fields as (Json | null)[]).filter((field) => typeof field?.['field'] === 'string')
      return {
        kind: 'struct',
        fields: named.map((field) => ({ name: field!['field'] as string, type: convert(field) })),
      }
    }
    const kind = PRIMITIVES.find((primitive) => primitive === type)
    return kind === undefined ? ANY : { kind, logical: kind === 'string' ? undefined : logicalTypeOf(schema) }
  }
  return convert(root)
}

function logicalTypeOf(schema: Json): DataType['logical'] {
  const semantic = semanticTypeOf(schema)
  if (semantic?.kind === 'decimal') return semantic.precision === undefined ? { kind: 'decimal' } : semantic
  return semantic !== null && 'isZoned' in semantic ? { kind: semantic.kind } : undefined
}
