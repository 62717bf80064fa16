/** Reads and writes Protobuf messages as plain objects with the names of the `.proto` file. */

import protobuf from 'protobufjs'
import { describeIntegerRange, fitsInteger } from '../integers.ts'
import { bytesOf, floatOf } from '../json-forms.ts'
import { MismatchError } from '../mismatch.ts'
import { isPlainObject } from '../plain-object.ts'
import type { MakeTime } from '../times.ts'
import { budgetForData, meteredFind, STEP_WORK, spendWork, withBudget } from '../work.ts'
import {
  LABEL,
  mapEntry,
  oneofOf,
  type ProtoField,
  type ProtoMessage,
  TYPE_ENUM,
  TYPE_MESSAGE,
  TYPE_NAMES,
} from './descriptor.ts'
import { logicalValue, storedMessage } from './logical.ts'
import type { ParsedProto } from './parse.ts'

type Value = Readonly<Record<string, unknown>>
/** protobufjs has a method for each simple type. */
type ScalarMethods = Readonly<Record<string, (value?: unknown) => unknown>>

const MAX_DEPTH = 100
const WIRE_TYPES: Readonly<Record<string, number>> = {
  double: 1,
  fixed64: 1,
  sfixed64: 1,
  string: 2,
  bytes: 2,
  float: 5,
  fixed32: 5,
  sfixed32: 5,
}
const LENGTH_DELIMITED = 2

const sortedFields = new WeakMap<ProtoMessage, readonly ProtoField[]>()

/**
 * Writes the bytes that Google's libraries write: fields by their numbers, packed lists, and no implicit defaults.
 * Partitions, compaction and joins compare the bytes of keys, so equal keys must have equal bytes.
 * Throws TypeError or RangeError.
 */
export function encodeProto(parsed: ParsedProto, message: ProtoMessage, value: unknown): Buffer {
  const writer = protobuf.Writer.create()
  writeMessage(parsed, message, value, writer, '')
  return Buffer.from(writer.finish())
}

function writeMessage(
  parsed: ParsedProto,
  message: ProtoMessage,
  value: unknown,
  writer: protobuf.Writer,
  path: string,
): void {
  if (!isPlainObject(value)) {
    throw new TypeError(`${path === '' ? 'the value' : path} must be an object for the message ${message.name}`)
  }
  const fields: Value = value
  const unknown = Object.keys(fields).find((name) => !message.field.some((field) => field.name === name))
  if (unknown !== undefined) throw new TypeError(`the message ${message.name} has no field "${unknown}"`)
  const setOneofs = new Map<string, string>()
  if (!sortedFields.has(message)) {
    sortedFields.set(
      message,
      message.field.toSorted((a, b) => a.number - b.number),
    )
  }
  for (const field of sortedFields.get(message)!) {
    const given = Object.hasOwn(fields, field.name) ? fields[field.name] : undefined
    const at = path === '' ? field.name : `${path}.${field.name}`
    if (given === undefined || given === null) {
      if (field.label === LABEL.required) throw new MismatchError(at, 'is missing, but the schema requires it', false)
      continue
    }
    const oneof = oneofOf(message, field)
    if (oneof !== null) {
      const other = setOneofs.get(oneof)
      if (other !== undefined) {
        throw new TypeError(`${at} and ${other} are both set, but oneof ${oneof} allows only one field`)
      }
      setOneofs.set(oneof, at)
    }
    const entry = mapEntry(message, field)
    if (entry !== null) {
      if (!isPlainObject(given)) throw new TypeError(`${at} must be an object, because the field is a map`)
      for (const [key, item] of Object.entries(given)) {
        writeField(parsed, field, entry, { key: keyOf(entry, key), value: item }, writer, at)
      }
    } else if (field.label === LABEL.repeated) {
      if (!Array.isArray(given)) {
        throw new MismatchError(at, `is ${describeValue(given)}, but the schema expects a list`)
      }
      writeList(parsed, field, given as readonly unknown[], writer, at)
    } else if (!isImplicit(parsed, message, field, given)) {
      writeField(parsed, field, null, given, writer, at)
    }
  }
}

/** True if the value is the implicit default and can be omitted. Map entries always include both fields. */
function isImplicit(parsed: ParsedProto, message: ProtoMessage, field: ProtoField, value: unknown): boolean {
  const defaultValue = message.options?.['mapEntry'] === true ? undefined : defaultValueOf(parsed, message, field)
  if (Buffer.isBuffer(defaultValue)) return bytesOf(value)?.length === 0
  if (defaultValue === 0 && /float|double/.test(TYPE_NAMES[field.type]!)) return Object.is(floatOf(value, 'double'), 0)
  const isNumber = defaultValue === 0 || (defaultValue !== undefined && field.type === TYPE_ENUM)
  return value === defaultValue || (isNumber && (value === 0 || value === 0n))
}

function writeList(
  parsed: ParsedProto,
  field: ProtoField,
  list: readonly unknown[],
  writer: protobuf.Writer,
  path: string,
): void {
  const isPacked =
    wireTypeOf(field) !== LENGTH_DELIMITED && (field.options?.['packed'] ?? parsed.file.syntax === 'proto3') === true
  if (!isPacked) {
    for (const item of list) writeField(parsed, field, null, item, writer, path)
  } else if (list.length > 0) {
    writer.uint32(field.number * 8 + LENGTH_DELIMITED).fork()
    for (const item of list) writeValue(parsed, field, null, item, writer, path)
    writer.ldelim()
  }
}

/** The keys of an object are strings, but those of a map may be numbers. */
function keyOf(entry: ProtoMessage, key: string): unknown {
  const type = TYPE_NAMES[entry.field[0]!.type]
  if (type === 'bool' && (key === 'true' || key === 'false')) return key === 'true'
  return type !== 'string' && /^-?\d+$/.test(key) ? BigInt(key) : key
}

function writeField(
  parsed: ParsedProto,
  field: ProtoField,
  entry: ProtoMessage | null,
  value: unknown,
  writer: protobuf.Writer,
  path: string,
): void {
  writeValue(parsed, field, entry, value, writer.uint32(field.number * 8 + wireTypeOf(field)), path)
}

function writeValue(
  parsed: ParsedProto,
  field: ProtoField,
  entry: ProtoMessage | null,
  value: unknown,
  writer: protobuf.Writer,
  path: string,
): void {
  const type = TYPE_NAMES[field.type]!
  if (field.type === TYPE_MESSAGE) {
    writer.fork()
    writeMessage(parsed, entry ?? parsed.message(field.typeName!)!, storedMessage(field.typeName!, value), writer, path)
    writer.ldelim()
  } else if (field.type === TYPE_ENUM) {
    const number = parsed.enumeration(field.typeName!)!.value.find(({ name }) => name === value)?.number ?? value
    if (!fitsInteger(number, 32)) throw new TypeError(`${path} has unknown enum value ${String(value)}`)
    writer.int32(Number(number))
  } else {
    const isFloat = type === 'float' || type === 'double'
    const plain = isFloat ? floatOf(value, type) : type === 'bytes' ? bytesOf(value) : value
    const expected = plain === null ? type : problemOf(type, plain)
    if (expected !== null) {
      throw new MismatchError(path, `is ${describeValue(value)}, but the schema expects ${expected}`)
    }
    const scalarMethods = writer as unknown as ScalarMethods
    // protobufjs takes large numbers as strings.
    const isLarge = typeof plain === 'bigint' && !Number.isSafeInteger(Number(plain))
    scalarMethods[type]!.call(writer, isLarge ? String(plain) : typeof plain === 'bigint' ? Number(plain) : plain)
  }
}

/** Returns what the type accepts if the value does not fit, or null. */
function problemOf(type: string, value: unknown): string | null {
  const bits = Number(/\d+$/.exec(type)?.[0] ?? 0)
  if (bits > 0) {
    const isSigned = !/^(?:uint|fixed)/.test(type)
    return fitsInteger(value, bits, isSigned) ? null : `${type}, ${describeIntegerRange(bits, isSigned)}`
  }
  const isWrong = type === 'bool' ? typeof value !== 'boolean' : type === 'string' && typeof value !== 'string'
  return isWrong ? type : null
}

function describeValue(value: unknown): string {
  return typeof value === 'number' || typeof value === 'bigint' ? String(value) : `a ${typeof value}`
}

interface DecodeContext {
  readonly parsed: ParsedProto
  readonly reader: protobuf.Reader
  readonly time: MakeTime | undefined
  readonly onUnknown: ((message: ProtoMessage, number: number) => void) | undefined
}

type ByteRange = readonly [start: number, end: number]

/**
 * With `time`, the well-known messages for times and decimals become such values. `onUnknown` gets each field that the
 * schema lacks. Throws RangeError or SchemaError.
 */
export function decodeProto(
  parsed: ParsedProto,
  message: ProtoMessage,
  bytes: Uint8Array,
  time?: MakeTime,
  onUnknown?: DecodeContext['onUnknown'],
): object {
  const context = { parsed, reader: protobuf.Reader.create(bytes), time, onUnknown }
  return withBudget(
    'decoding',
    () => readMessage(context, message, [[0, bytes.length]], 0),
    budgetForData(bytes.length),
  )
}

/** Repeated occurrences of a singular message field are merged. */
function readMessage(
  context: DecodeContext,
  message: ProtoMessage,
  ranges: readonly ByteRange[],
  depth: number,
): Record<string, unknown> {
  const { parsed, reader } = context
  if (depth > MAX_DEPTH) throw new RangeError(`the message is nested more than ${MAX_DEPTH} levels deep`)
  // Two bytes can expand to a message with defaults for all its fields.
  spendWork(STEP_WORK * (1 + message.field.length))
  const values = new Map<string, unknown>()
  for (const [start, end] of ranges) {
    reader.pos = start
    while (reader.pos < end) readField(context, message, values, depth)
    checkEnd(reader, end)
  }
  const after = reader.pos
  const all = message.field.map((field) => {
    const value = values.get(field.name) ?? defaultValueOf(parsed, message, field)
    if (value !== undefined && isMerged(field)) {
      return [field.name, readNestedMessage(context, field, null, value as ByteRange[], depth)] as const
    }
    return [field.name, value instanceof Map ? Object.fromEntries(value) : value] as const
  })
  reader.pos = after
  return Object.fromEntries(all.filter(([, value]) => value !== undefined)) as Record<string, unknown>
}

const isMerged = ({ type, label }: ProtoField): boolean => type === TYPE_MESSAGE && label !== LABEL.repeated

function checkEnd({ pos }: protobuf.Reader, end: number): void {
  if (pos > end) throw new RangeError('a Protobuf value extends beyond the end of its message or list')
}

function skipMessage(reader: protobuf.Reader): ByteRange {
  spendWork(STEP_WORK)
  const length = reader.uint32()
  const start = reader.pos
  return [start, reader.skip(length).pos]
}

function readField(context: DecodeContext, message: ProtoMessage, values: Map<string, unknown>, depth: number): void {
  const { reader } = context
  const tag = reader.uint32()
  const field = meteredFind(message.field, ({ number }) => number === tag >>> 3)
  if (field === undefined) {
    if (tag >>> 3 === 0) throw new RangeError('the data contains the invalid Protobuf field number 0')
    context.onUnknown?.(message, tag >>> 3)
    reader.skipType(tag & 7)
    return
  }
  const entry = mapEntry(message, field)
  const isPacked =
    field.label === LABEL.repeated && (tag & 7) === LENGTH_DELIMITED && wireTypeOf(field) !== LENGTH_DELIMITED
  if (!isPacked && (tag & 7) !== wireTypeOf(field)) {
    throw new RangeError(`the wire type of field "${field.name}" does not match the schema`)
  }
  const readItem = (): unknown => readValue(context, field, entry, depth)
  if (entry !== null) {
    const { key = '', value = null } = readItem() as Value
    const entries = (values.get(field.name) ?? new Map()) as Map<string, unknown>
    values.set(field.name, entries.set(String(key), value))
    return
  }
  clearOneofSiblings(message, field, values)
  if (field.label !== LABEL.repeated && field.type !== TYPE_MESSAGE) {
    values.set(field.name, readItem())
    return
  }
  const list = (values.get(field.name) ?? []) as unknown[]
  values.set(field.name, list)
  if (isPacked) {
    const last = reader.uint32() + reader.pos
    while (reader.pos < last) list.push(readItem())
    checkEnd(reader, last)
  } else {
    list.push(isMerged(field) ? skipMessage(reader) : readItem())
  }
}

/** The last member of a oneof on the wire wins. */
function clearOneofSiblings(message: ProtoMessage, field: ProtoField, values: Map<string, unknown>): void {
  const oneof = oneofOf(message, field)
  if (oneof === null) return
  spendWork(message.field.length)
  for (const other of message.field) {
    if (other !== field && oneofOf(message, other) === oneof) values.delete(other.name)
  }
}

function readNestedMessage(
  context: DecodeContext,
  { typeName }: ProtoField,
  entry: ProtoMessage | null,
  ranges: readonly ByteRange[],
  depth: number,
): unknown {
  const { parsed, time } = context
  const message = readMessage(context, entry ?? parsed.message(typeName!)!, ranges, depth + 1)
  return time === undefined ? message : logicalValue(typeName!, message, time)
}

function wireTypeOf({ type }: ProtoField): number {
  return type === TYPE_MESSAGE ? LENGTH_DELIMITED : (WIRE_TYPES[TYPE_NAMES[type]!] ?? 0)
}

/**
 * Writers omit empty values. Only fields with `optional`, messages and members of a oneof can really be missing.
 */
export function defaultValueOf(parsed: ParsedProto, message: ProtoMessage, field: ProtoField): unknown {
  if (field.label === LABEL.repeated) return mapEntry(message, field) === null ? [] : {}
  const canBeMissing = field.proto3Optional === true || field.type === TYPE_MESSAGE || oneofOf(message, field) !== null
  if (canBeMissing || parsed.hasPresence(field) || parsed.file.syntax !== 'proto3') return undefined
  if (field.type === TYPE_ENUM) return parsed.enumeration(field.typeName!)!.value[0]!.name
  const type = TYPE_NAMES[field.type]
  return type === 'string' ? '' : type === 'bytes' ? Buffer.alloc(0) : type !== 'bool' && 0
}

function readValue(context: DecodeContext, field: ProtoField, entry: ProtoMessage | null, depth: number): unknown {
  const { parsed, reader } = context
  spendWork(STEP_WORK)
  if (field.type === TYPE_MESSAGE) return readNestedMessage(context, field, entry, [skipMessage(reader)], depth)
  if (field.type === TYPE_ENUM) {
    const number = reader.int32()
    return meteredFind(parsed.enumeration(field.typeName!)!.value, (symbol) => symbol.number === number)?.name ?? number
  }
  const scalarMethods = reader as unknown as ScalarMethods
  const value = scalarMethods[TYPE_NAMES[field.type]!]!.call(reader)
  if (value instanceof Uint8Array) return Buffer.from(value)
  if (typeof value !== 'object' || value === null) return value
  // protobufjs returns 64-bit integers as `Long` objects.
  const exact = BigInt((value as { toString(): string }).toString())
  return Number.isSafeInteger(Number(exact)) ? Number(exact) : exact
}
