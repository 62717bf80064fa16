/** Turns the type of a registry schema into a Connect schema, and decoded values into Connect's. */
import { selectBranch } from '@ottla/schema/avro'
import type { DataType } from '@ottla/schema/type-mapping'
import type { Schema } from '../../data/schema.ts'
import { type Fields, mapOf } from '../../data/values.ts'
import { DataError } from '../../errors.ts'

export const MAX_TYPES = 200_000

export interface TypedReader {
  readonly schema: Schema
  readonly read: (decoded: unknown) => unknown
}

/** Applies what is specific to a format, such as the representation of times. It sees every type, innermost first. */
type Refine = (typed: TypedReader, type: DataType) => TypedReader

export function createTypedReader(type: DataType, refine: Refine): TypedReader {
  const { default: fallback, ...annotations } = type.annotations ?? {}
  const plain = structureReader(type, refine)
  const { schema, read } = refine({ schema: { ...plain.schema, ...annotations }, read: plain.read }, type)
  const readNullable = (value: unknown): unknown => (value === null || value === undefined ? null : read(value))
  return {
    schema: fallback === undefined ? schema : { ...schema, default: readNullable(fallback()) },
    read: readNullable,
  }
}

function structureReader(type: DataType, refine: Refine): TypedReader {
  if (type.kind === 'any' || (type.kind === 'struct' && type.isPartial === true)) {
    throw new DataError('Connect does not support recursive schemas')
  }
  if (type.kind === 'struct' || type.kind === 'union') return structReader(type, refine)
  if (type.kind === 'array') return arrayReader(createTypedReader(type.items, refine), type.isMap)
  if (type.kind === 'null') return { schema: { type: 'string', optional: true }, read: () => null }
  if (type.kind !== 'map') return { schema: { type: type.kind }, read: (value) => value }
  const keys = createTypedReader(type.keys, refine)
  const values = createTypedReader(type.values, refine)
  const readEntry = ([key, value]: [string, unknown]) =>
    [keys.read(parseKey(key, keys.schema)), values.read(value)] as const
  return {
    schema: { type: 'map', keys: keys.schema, values: values.schema },
    read: (map) => mapOf(keys.schema, Object.entries(map as Fields).map(readEntry)),
  }
}

/** A map is decoded as an object, so even Protobuf's numeric keys arrive as strings. */
function parseKey(key: string, { type }: Schema): unknown {
  if (type === 'string') return key
  return type === 'boolean' ? key === 'true' : BigInt(key)
}

function arrayReader(items: TypedReader, isMap: boolean): TypedReader {
  const read = (array: unknown): unknown[] => (array as unknown[]).map(items.read)
  const [keys, values] = items.schema.fields?.map(({ schema }) => schema) ?? []
  if (!isMap || keys === undefined || values === undefined) {
    return { schema: { type: 'array', items: items.schema }, read }
  }
  const entries = (array: unknown) => (read(array) as Fields[]).map(({ key, value }) => [key, value] as const)
  return { schema: { type: 'map', keys, values }, read: (array) => mapOf(keys, entries(array)) }
}

function structReader(type: DataType & { readonly kind: 'struct' | 'union' }, refine: Refine): TypedReader {
  const fields = type.fields.map((field) => ({ name: field.name, ...createTypedReader(field.type, refine) }))
  const schema: Schema = { type: 'struct', fields: fields.map((field) => ({ name: field.name, schema: field.schema })) }
  if (type.kind === 'struct') {
    return {
      schema,
      read: (value) => Object.fromEntries(fields.map(({ name, read }) => [name, read((value as Fields)[name])])),
    }
  }
  const branches = type.source.branches.filter(({ kind }) => kind !== 'null')
  const readUnion = (value: unknown): Fields => {
    const [chosen, inner] = selectBranch(type.source, value)
    return Object.fromEntries(
      fields.map(({ name, read }, index) => [name, branches[index] === chosen ? read(inner) : null]),
    )
  }
  return { schema, read: readUnion }
}
