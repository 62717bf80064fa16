/** Avro as schemas and values of Connect, in the form of Confluent's AvroConverter. */

import { Decimal } from '@ottla/base'
import { type Avro, branchOf, fromDefault, type RecordType, type Union } from '@ottla/schema/avro'
import { decimalToText, plainDecimal, scaleOf } from '../data/decimal.ts'
import { LogicalType, optional, type Schema, type SchemaType, type Typed } from '../data/schema.ts'
import { type Fields, MS_PER_DAY, mapOf } from '../data/values.ts'
import { DataError } from '../errors.ts'
import { ENTRY, LOGICAL } from './schema.ts'
import { UNION } from './value.ts'

const ENUM = 'io.confluent.connect.avro.Enum'
const UNNAMED = /^io\.confluent\.connect\.avro\.ConnectDefault\d*$/
const TYPES = { int: 'int32', long: 'int64', fixed: 'bytes', enum: 'string' } as const

/** `outer` has the records that contain this type. */
export function typedAvro(type: Avro, outer: readonly Avro[] = []): Typed {
  if (type.kind === 'union') return union(type, outer)
  if (outer.includes(type)) throw new DataError('the schema contains itself, and Connect has no such schemas')
  const { schema, read } = plain(type, [...outer, type])
  const annotated = { ...schema, ...annotationsOf(type, schema) }
  return { schema: annotated, read: logical(annotated) ?? read }
}

function plain(type: Exclude<Avro, Union>, outer: readonly Avro[]): Typed {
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
      return list(type.items, outer)
    case 'map': {
      const values = typedAvro(type.values, outer)
      return {
        schema: { type: 'map', keys: { type: 'string' }, values: values.schema },
        read: (map) => Object.fromEntries(Object.entries(map as Fields).map(([key, one]) => [key, values.read(one)])),
      }
    }
    case 'record':
      return record(type, outer)
  }
}

/** Maps with other keys than texts are lists of entries. */
function list(type: Avro, outer: readonly Avro[]): Typed {
  const items = typedAvro(type, outer)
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

function record(type: RecordType, outer: readonly Avro[]): Typed {
  const parts = type.fields.map(({ name, type: inner, doc, default: fallback }) => {
    const { schema, read } = typedAvro(inner, outer)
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

function union(type: Union, outer: readonly Avro[]): Typed {
  const branches = type.branches.filter(({ kind }) => kind !== 'null')
  const fullNames = branches.map((branch) => ('name' in branch ? branch.name : branch.kind))
  const shortNames = fullNames.map((name) => name.split('.').at(-1)!)
  const names = new Set(shortNames).size === branches.length ? shortNames : fullNames
  const parts = branches.map((branch, at) => ({
    branch,
    name: names[at]!,
    ...typedAvro(branch, outer),
  }))
  const { schema, read }: Typed = (parts.length === 1 ? parts[0] : undefined) ?? {
    schema: {
      type: 'struct',
      name: UNION,
      fields: parts.map((part) => ({ name: part.name, schema: optional(part.schema) })),
    },
    read: (value) => {
      const [chosen, inner] = branchOf(type, value)
      return Object.fromEntries(parts.map((part) => [part.name, part.branch === chosen ? part.read(inner) : null]))
    },
  }
  if (branches.length === type.branches.length) return { schema, read }
  return { schema: optional(schema), read: (value) => (value === null ? null : read(value)) }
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
