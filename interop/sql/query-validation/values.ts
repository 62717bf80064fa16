/** Converts between the suite's JSON and the values of the Avro and Protobuf codecs. */
import { Decimal } from '@ottla/base'
import {
  type Avro,
  LABEL,
  mapEntry,
  type ParsedProto,
  type ProtoField,
  type ProtoMessage,
  TYPE_NAMES,
} from '@ottla/schema'
import { isObject, type Json, JsonNumber, type JsonObject, mapValues, numberOf, textOf } from './json.ts'

const DAY_MS = 86_400_000

function fieldOf(object: JsonObject, name: string): Json {
  return object[name] ?? Object.entries(object).find(([key]) => key.toUpperCase() === name.toUpperCase())?.[1] ?? null
}

/** The suite writes a map as an object even if its schema is a list of entries. */
function itemsOf(list: Json): Json[] {
  return Array.isArray(list) ? list : Object.entries(list as JsonObject).map(([key, value]) => ({ key, value }))
}

function toScalar(value: Json, type: string): unknown {
  const text = textOf(value)
  if (/int|long|fixed\d/.test(type)) return Number.isSafeInteger(Number(text)) ? Number(text) : BigInt(text)
  if (/float|double/.test(type)) return Number(text)
  if (type.startsWith('bool')) return text === 'true'
  return /bytes|fixed/.test(type) ? Buffer.from(text, 'base64') : text
}

export function toAvro(value: Json, type: Avro): unknown {
  if (value === null) return null
  if (type.kind === 'union') {
    const branches = type.branches.filter(({ kind }) => kind !== 'null')
    if (branches.length !== 1) throw new Error('the runner cannot choose the branch of a union')
    return toAvro(value, branches[0]!)
  }
  const object = value as JsonObject
  if (type.kind === 'record') {
    return Object.fromEntries(type.fields.map((field) => [field.name, toAvro(fieldOf(object, field.name), field.type)]))
  }
  if (type.kind === 'map') return mapValues(object, (item) => toAvro(item, type.values))
  if (type.kind === 'array') return itemsOf(value).map((item) => toAvro(item, type.items))
  if (type.props['logicalType'] !== 'decimal') return toScalar(value, type.kind)
  return Decimal.of(textOf(value)).withScale(Number(type.props['scale'] ?? 0), 'half up')
}

export function toProtobuf(object: JsonObject, parsed: ParsedProto, message: ProtoMessage): Record<string, unknown> {
  const single = (value: Json, { type, typeName }: ProtoField): unknown => {
    if (value === null) return null
    if (TYPE_NAMES[type] !== 'message') return toScalar(value, TYPE_NAMES[type]!)
    if (isObject(value)) return toProtobuf(value, parsed, parsed.message(typeName!)!)
    return toWellKnownType(value, typeName!) ?? toProtobuf({ value }, parsed, parsed.message(typeName!)!)
  }
  const convert = (field: ProtoField): unknown => {
    const value = fieldOf(object, field.name)
    if (value === null) return null
    const entry = mapEntry(message, field)
    if (entry) return mapValues(value as JsonObject, (item) => single(item, entry.field[1]!))
    return field.label === LABEL.repeated ? itemsOf(value).map((item) => single(item, field)) : single(value, field)
  }
  return Object.fromEntries(message.field.map((field) => [field.name, convert(field)]))
}

/** null for a wrapper type. */
function toWellKnownType(value: Json, typeName: string): object | null {
  if (typeName.endsWith('Decimal')) {
    const decimal = Decimal.of(textOf(value))
    return { value: Buffer.from(decimal.toBytes()), precision: decimal.precision, scale: decimal.scale }
  }
  if (typeName.endsWith('Date')) {
    const date = new Date(numberOf(value) * DAY_MS)
    return { year: date.getUTCFullYear(), month: date.getUTCMonth() + 1, day: date.getUTCDate() }
  }
  const time = new Date(numberOf(value))
  const nanos = time.getUTCMilliseconds() * 1e6
  if (typeName.endsWith('Timestamp')) return { seconds: Math.floor(time.getTime() / 1000), nanos }
  if (!typeName.endsWith('TimeOfDay')) return null
  return { hours: time.getUTCHours(), minutes: time.getUTCMinutes(), seconds: time.getUTCSeconds(), nanos }
}

export function toJson(value: unknown): Json {
  if (typeof value === 'number' && !Number.isFinite(value)) return String(value)
  if (typeof value === 'number' || typeof value === 'bigint' || value instanceof Decimal) {
    return new JsonNumber(String(value))
  }
  if (Buffer.isBuffer(value)) return value.toString('base64')
  if (Array.isArray(value)) return value.map(toJson)
  return isObject(value) ? mapValues(value, toJson) : (value as Json)
}
