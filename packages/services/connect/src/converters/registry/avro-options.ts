/** The settings of AvroConverter that change schemas. */
import { UNION } from '@ottla/schema/connect-schema'
import type { Schema } from '../../data/schema.ts'
import { entriesOf, type Fields, mapOf } from '../../data/values.ts'
import type { TypedReader } from './typed.ts'

/** `enhanced.avro.schema.support=true`: the members of a union have the full names of their types. */
export function withFullNames(schema: Schema): TypedReader {
  const orNull = (changed: Schema, read: TypedReader['read']): TypedReader => ({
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
        entriesOf(map).map(([key, item]) => [key, values.read(item)]),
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
  return name === UNION || inner.some((nested) => nested !== undefined && hasUnion(nested))
}
