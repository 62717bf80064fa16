/** `scrub.invalid.names=true`: replaces field names that Avro forbids, and restores them on reading. */
import { UNION } from '@ottla/schema/connect-schema'
import type { Schema } from '../../data/schema.ts'
import { entriesOf, type Fields, itemsOf, mapOf } from '../../data/values.ts'
import type { TypedReader } from './typed.ts'

/** Prefixes the parameters in which a struct records the real names of its fields. Other readers ignore them. */
const ORIGINAL_NAME = 'ottla.field.name.'
const VALID_NAME = /^[A-Za-z_]\w*$/

/** Returns the struct with other field names, or the same object. */
type Rename = (struct: Schema) => Schema

export function withScrubbedNames(schema: Schema): TypedReader {
  return renameFields(schema, (struct) => {
    if (struct.name === UNION || struct.fields!.every(({ name }) => VALID_NAME.test(name))) return struct
    const taken = new Set(struct.fields!.map(({ name }) => name))
    const parameters = { ...struct.parameters }
    const fields = struct.fields!.map((field) => {
      if (VALID_NAME.test(field.name)) return field
      let name = scrub(field.name)
      while (taken.has(name)) name += '_'
      taken.add(name)
      parameters[ORIGINAL_NAME + name] = field.name
      return { ...field, name }
    })
    return { ...struct, fields, parameters }
  })
}

/** Letters outside ASCII keep their code, so that names in other scripts remain distinct. */
function scrub(name: string): string {
  return name
    .replaceAll(/[^ -~]/g, (char) => `_u${char.charCodeAt(0).toString(16).padStart(4, '0')}`)
    .replaceAll(/\W/g, '_')
    .replace(/^(?=\d|$)/, '_')
}

export function withOriginalNames(schema: Schema): TypedReader {
  return renameFields(schema, (struct) => {
    const { parameters = {}, ...rest } = struct
    const others = Object.entries(parameters).filter(([key]) => !key.startsWith(ORIGINAL_NAME))
    if (others.length === Object.keys(parameters).length) return struct
    const fields = struct.fields!.map((field) => ({
      ...field,
      name: parameters[ORIGINAL_NAME + field.name] ?? field.name,
    }))
    return { ...rest, fields, ...(others.length === 0 ? {} : { parameters: Object.fromEntries(others) }) }
  })
}

/** A schema without renamed fields is returned as it is, and costs nothing per record. */
function renameFields(schema: Schema, rename: Rename): TypedReader {
  const unchanged: TypedReader = { schema, read: (value) => value }
  const changed = (result: Schema, read: TypedReader['read']): TypedReader => ({
    schema: { ...result, ...((schema.default ?? null) === null ? {} : { default: read(schema.default) }) },
    read: (value) => ((value ?? null) === null ? null : read(value)),
  })
  if (schema.type === 'array') {
    const items = renameFields(schema.items!, rename)
    return items.schema === schema.items
      ? unchanged
      : changed({ ...schema, items: items.schema }, (list) => itemsOf(list).map(items.read))
  }
  if (schema.type === 'map') {
    const values = renameFields(schema.values!, rename)
    if (values.schema === schema.values) return unchanged
    return changed({ ...schema, values: values.schema }, (map) =>
      mapOf(
        schema.keys!,
        entriesOf(map).map(([key, item]) => [key, values.read(item)]),
      ),
    )
  }
  if (schema.type !== 'struct') return unchanged
  const renamed = rename(schema)
  const parts = schema.fields!.map((from, index) => ({
    from,
    name: renamed.fields![index]!.name,
    inner: renameFields(from.schema, rename),
  }))
  if (renamed === schema && parts.every(({ from, inner }) => inner.schema === from.schema)) return unchanged
  return changed({ ...renamed, fields: parts.map(({ name, inner }) => ({ name, schema: inner.schema })) }, (value) =>
    Object.fromEntries(parts.map(({ from, name, inner }) => [name, inner.read((value as Fields)[from.name])])),
  )
}
