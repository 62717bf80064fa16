/** The settings of AvroConverter that change schemas. */
import { UNION } from '../../avro/value.ts'
import type { Schema, Typed } from '../../data/schema.ts'
import { entriesOf, type Fields, isFields, mapOf } from '../../data/values.ts'

/** `connect.meta.data=false`: removes the annotations that only Connect reads. */
export function withoutMetadata(type: unknown): unknown {
  if (Array.isArray(type)) return type.map(withoutMetadata)
  if (!isFields(type)) return type
  const kept = Object.entries(type).filter(([name]) => !/^connect\.(?!internal)/.test(name))
  if (kept.length === 1 && typeof type['type'] === 'string') return type['type']
  return Object.fromEntries(
    kept.map(([name, one]) => [name, /^(type|items|values|fields)$/.test(name) ? withoutMetadata(one) : one]),
  )
}

/** `enhanced.avro.schema.support=true`: the members of a union have the full names of their types. */
export function withFullNames(schema: Schema): Typed {
  const orNull = (changed: Schema, read: Typed['read']): Typed => ({
    schema: changed,
    read: (value) => (value === null ? null : read(value)),
  })
  if (!hasUnion(schema)) return { schema, read: (value) => value }
  if (schema.type === 'array') {
    const items = withFullNames(schema.items!)
    return orNull({ ...schema, items: items.schema }, (list) => (list as unknown[]).map(items.read))
  }
  if (schema.type === 'map') {
    const values = withFullNames(schema.values!)
    return orNull({ ...schema, values: values.schema }, (map) =>
      mapOf(
        schema.keys!,
        entriesOf(map).map(([key, one]) => [key, values.read(one)]),
      ),
    )
  }
  const parts = schema.fields!.map(({ name, schema: inner }) => {
    const isNamed = schema.name === UNION && inner.name?.endsWith(`.${name}`) === true
    return { from: name, name: isNamed ? inner.name! : name, ...withFullNames(inner) }
  })
  return orNull({ ...schema, fields: parts.map((part) => ({ name: part.name, schema: part.schema })) }, (value) =>
    Object.fromEntries(parts.map(({ from, name, read }) => [name, read((value as Fields)[from] ?? null)])),
  )
}

function hasUnion({ name, fields = [], items, values }: Schema): boolean {
  const inner = [items, values, ...fields.map(({ schema }) => schema)]
  return name === UNION || inner.some((one) => one !== undefined && hasUnion(one))
}
