/** Avro as schemas and values of Connect, in the form of Confluent's AvroConverter. */

import { Decimal } from '@ottla/base'
import { type Avro, branchOf, fromDefault, type RecordType, type Union } from '@ottla/schema/avro'
import { decimalToText, plainDecimal, scaleOf } from '../data/decimal.ts'
import { LogicalType, optional, type Schema, type SchemaType, type Typed } from '../data/schema.ts'
import { type Fields, MS_PER_DAY, mapOf } from '../data/values.ts'
import { DataError } from '../errors.ts'
import { ENTRY, LOGICAL } from './schema.ts'
import { ENUM, FIXED_SIZE, UNION } from './value.ts'

const UNNAMED = /^io\.confluent\.connect\.avro\.ConnectDefault\d*$/
const TYPES = { int: 'int32', long: 'int64', fixed: 'bytes', enum: 'string' } as const

/** Connect's schemas repeat a record at each place that names it. So a few lines of Avro can be billions of types. */
export const MAX_TYPES = 200_000

/** Throws DataError. */
export function typedAvro(type: Avro): Typed {
  const waiting = [type]
  for (const one of waiting) {
    if (waiting.length > MAX_TYPES) {
      throw new DataError(`the schema contains itself or has more than ${MAX_TYPES} types. Connect has no such schemas`)
    }
    for (const inner of innerTypes(one)) waiting.push(inner)
  }
  return typed(type)
}

function innerTypes(type: Avro): readonly Avro[] {
  if (type.kind === 'record') return type.fields.map((field) => field.type)
  if (type.kind === 'union') return type.branches
  return type.kind === 'array' ? [type.items] : type.kind === 'map' ? [type.values] : []
}

function typed(type: Avro): Typed {
  if (type.kind === 'union') return union(type)
  const { schema, read } = plain(type)
  const annotated = { ...schema, ...annotationsOf(type, schema) }
  return { schema: annotated, read: logical(annotated) ?? read }
}

function plain(type: Exclude<Avro, Union>): Typed {
  const same = (name: SchemaType, more: Partial<Schema> = {}): Typed => ({
    schema: { type: name, ...more },
    read: (value) => value,
  })
  switch (type.kind) {
    case 'null':
      return same('string', { optional: true })
    case 'int':
    case 'long':
    case 'fixed':
      return same((type.props['connect.type'] as SchemaType | undefined) ?? TYPES[type.kind])
    case 'boolean':
    case 'float':
    case 'double':
    case 'string':
    case 'bytes':
      return same(type.kind)
    case 'enum': {
      const symbols = Object.fromEntries(type.symbols.map((symbol) => [`${ENUM}.${symbol}`, symbol]))
      return same('string', { name: type.name, parameters: { [ENUM]: type.name, ...symbols } })
    }
    case 'array':
      return list(type.items)
    case 'map': {
      const values = typed(type.values)
      return {
        schema: { type: 'map', keys: { type: 'string' }, values: values.schema },
        read: (map) => Object.fromEntries(Object.entries(map as Fields).map(([key, one]) => [key, values.read(one)])),
      }
    }
    case 'record':
      return record(type)
  }
}

/** Maps with other keys than texts are lists of entries. */
function list(type: Avro): Typed {
  const items = typed(type)
  const read = (value: unknown): unknown[] => (value as unknown[]).map(items.read)
  const isEntry = type.kind === 'record' && (type.name === ENTRY || type.props['connect.internal.type'] === 'MapEntry')
  if (!isEntry) return { schema: { type: 'array', items: items.schema }, read }
  const [keys, values] = items.schema.fields!.map((field) => field.schema) as [Schema, Schema]
  return {
    schema: { type: 'map', keys, values },
    read: (entries) =>
      mapOf(
        keys,
        (read(entries) as Fields[]).map(({ key, value }) => [key, value]),
      ),
  }
}

function record(type: RecordType): Typed {
  const parts = type.fields.map(({ name, type: inner, doc, default: fallback }) => {
    const { schema, read } = typed(inner)
    const more = {
      ...(doc === null ? {} : { doc }),
      ...((fallback ?? null) === null ? {} : { default: read(fromDefault(inner, fallback)) }),
    }
    return { name, schema: { ...schema, ...more }, read }
  })
  const fields = parts.map(({ name, schema }) => ({ name, schema }))
  return {
    schema: { type: 'struct', fields, ...(UNNAMED.test(type.name) ? {} : { name: type.name }) },
    read: (value) => Object.fromEntries(parts.map(({ name, read }) => [name, read((value as Fields)[name])])),
  }
}

function union(type: Union): Typed {
  const branches = type.branches.filter(({ kind }) => kind !== 'null')
  const fullNames = branches.map((branch) => ('name' in branch ? branch.name : branch.kind))
  const shortNames = fullNames.map((name) => name.split('.').at(-1)!)
  const names = new Set(shortNames).size === branches.length ? shortNames : fullNames
  const parts = branches.map((branch, at) => ({
    branch,
    name: names[at]!,
    ...typed(branch),
  }))
  const { schema, read }: Typed = (parts.length === 1 ? parts[0] : undefined) ?? {
    schema: {
      type: 'struct',
      name: UNION,
      fields: parts.map((part) => ({ name: part.name, schema: optional(withSize(part.schema, part.branch)) })),
    },
    read: (value) => {
      const [chosen, inner] = branchOf(type, value)
      return Object.fromEntries(parts.map((part) => [part.name, part.branch === chosen ? part.read(inner) : null]))
    },
  }
  if (branches.length === type.branches.length) return { schema, read }
  return { schema: optional(schema), read: (value) => (value === null ? null : read(value)) }
}

function withSize(schema: Schema, type: Avro): Schema {
  return type.kind === 'fixed'
    ? { ...schema, parameters: { ...schema.parameters, [FIXED_SIZE]: `${type.size}` } }
    : schema
}

/** What a converter has added, and Avro's logical types. */
function annotationsOf({ props }: Avro, plainSchema: Schema): Partial<Schema> {
  const known = Object.keys(LOGICAL).find((one) => LOGICAL[one] === props['logicalType'])
  const name = (props['connect.name'] as string | undefined) ?? known
  const version = (props['connect.version'] as number | undefined) ?? (known === undefined ? undefined : 1)
  const size = {
    scale: String(Number(props['scale'] ?? 0)),
    'connect.decimal.precision': String(Number(props['precision'])),
  }
  const parameters =
    (props['connect.parameters'] as Schema['parameters']) ??
    (known === LogicalType.decimal ? size : plainSchema.parameters)
  return {
    ...(name === undefined ? {} : { name }),
    ...(version === undefined ? {} : { version }),
    ...(parameters === undefined ? {} : { parameters }),
  }
}

function logical(schema: Schema): Typed['read'] | null {
  const { name } = schema
  if (name === LogicalType.decimal) {
    return (value) => (value instanceof Decimal ? plainDecimal(value) : decimalToText(value as Buffer, scaleOf(schema)))
  }
  if (name === LogicalType.date) return (days) => new Date((days as number) * MS_PER_DAY)
  return name === LogicalType.time || name === LogicalType.timestamp ? (ms) => new Date(Number(ms)) : null
}
