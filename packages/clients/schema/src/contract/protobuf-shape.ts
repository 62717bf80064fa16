import {
  LABEL,
  mapEntry,
  type ProtoField,
  type ProtoMessage,
  TYPE_ENUM,
  TYPE_MESSAGE,
  TYPE_NAMES,
  tagsOf,
} from '../protobuf/descriptor.ts'
import type { ParsedProto } from '../protobuf/parse.ts'
import type { FieldType, Member, Shape } from './shape.ts'

const cache = new WeakMap<ProtoMessage, Shape>()

/** `message` is one of the schema's own file. */
export function protobufShape(parsed: ParsedProto, message: ProtoMessage): Shape {
  const { package: own, messageType } = parsed.file
  const all = cache.has(message)
    ? []
    : messageType.map((type) => ({ type, name: own === '' ? type.name : `${own}.${type.name}` }))
  for (const { type, name } of all) {
    if (type === message) {
      cache.set(message, messageShape(parsed, name))
    } else {
      for (const nested of type.nestedType) all.push({ type: nested, name: `${name}.${nested.name}` })
    }
  }
  return cache.get(message)!
}

function messageShape(parsed: ParsedProto, fullName: string): Shape {
  const message = parsed.message(`.${fullName}`)!
  let members: readonly Member[] | undefined
  const all = (): Member[] =>
    message.field.map((field) => ({
      name: field.name,
      fullName: `${fullName}.${field.name}`,
      aliases: [`#${field.number}`],
      tags: tagsOf(field),
      shape: fieldShape(parsed, message, field),
    }))
  if (!cache.has(message)) cache.set(message, { type: 'RECORD', identity: message, members: () => (members ??= all()) })
  return cache.get(message)!
}

function fieldShape(parsed: ParsedProto, message: ProtoMessage, field: ProtoField): Shape {
  const entry = mapEntry(message, field)
  const element = { ...valueShape(parsed, entry?.field[1] ?? field), isNullable: field.label !== LABEL.required }
  if (field.label !== LABEL.repeated) return element
  return { type: entry === null ? 'ARRAY' : 'MAP', inner: () => [element], dropsNull: true }
}

const SCALARS: Readonly<Record<string, FieldType>> = {
  double: 'DOUBLE',
  float: 'FLOAT',
  bool: 'BOOLEAN',
  string: 'STRING',
  bytes: 'BYTES',
}

function valueShape(parsed: ParsedProto, { type, typeName = '' }: ProtoField): Shape {
  if (typeName === '.google.protobuf.Timestamp') {
    const nanosOf = (value: unknown): bigint => {
      const { seconds = 0, nanos = 0 } = value as Readonly<Record<string, number | undefined>>
      return BigInt(seconds) * 1_000_000_000n + BigInt(nanos)
    }
    return { type: 'LONG', logicalType: { kind: 'timestamp', nanosOf } }
  }
  if (type === TYPE_MESSAGE) return messageShape(parsed, typeName.slice(1))
  if (type === TYPE_ENUM) {
    const numbers = new Map<unknown, number>(
      parsed.enumeration(typeName)!.value.map((symbol) => [symbol.name, symbol.number]),
    )
    return { type: 'ENUM', logicalType: { kind: 'enum', numberOf: (value) => numbers.get(value) ?? Number(value) } }
  }
  const name = TYPE_NAMES[type]!
  const logicalType = /^(?:uint|fixed)/.test(name) ? ({ kind: 'unsigned' } as const) : undefined
  return { type: SCALARS[name] ?? (name.endsWith('32') ? 'INT' : 'LONG'), logicalType }
}
