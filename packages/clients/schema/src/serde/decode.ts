import { countJsonValues, Decimal, jsonNumber, mayLoseDigits, parseJson, stringifyJson } from '@ottla/base'
import { isAvro } from '../avro/avro.ts'
import { avroValidationError, decodeAvroRecord } from '../avro/decode.ts'
import { isJson } from '../json/json.ts'
import { decodeProto, encodeProto } from '../protobuf/codec.ts'
import type { ProtoMessage } from '../protobuf/descriptor.ts'
import { isProtobuf, type ProtobufSchema } from '../protobuf/protobuf.ts'
import type { MakeTime } from '../times.ts'
import { budgetForData, MAX_WORK, STEP_WORK, spendWork, withBudget } from '../work.ts'
import { readIndexes, type SchemaPayload } from './frame.ts'
import type { KnownSchema } from './registry-client.ts'

/** The headers of a record, as a consumer delivers them. */
export type Headers = Readonly<Record<string, Buffer | null | readonly (Buffer | null)[]>>

/** A value with the schema that wrote it. */
export interface FramedValue {
  readonly known: KnownSchema
  readonly data: Buffer
  /** Only for Protobuf. */
  readonly message: ProtoMessage | null
  /** The key or value as it is stored, with the id of the schema. */
  readonly framedBytes?: Buffer
}

/** Throws RangeError if the schema does not fit the record. */
export function toFramedValue({ frame, isInHeader, bytes }: SchemaPayload, known: KnownSchema): FramedValue {
  // The message indexes follow the schema id, so they must be read to find the start of the payload.
  const rest = frame.rest()
  const message = isProtobuf(known.schema) ? messageAt(known.schema, readIndexes(rest)) : null
  return { known, message, data: isInHeader ? bytes : bytes.subarray(rest.position), framedBytes: bytes }
}

/** Throws RangeError. */
export function messageAt({ parsed }: ProtobufSchema, [first, ...others]: readonly number[]): ProtoMessage {
  let found = parsed.file.messageType[first!]
  for (const index of others) found = found?.nestedType[index]
  if (found === undefined) throw new RangeError("the record's message index does not exist in its schema")
  return found
}

/** Protobuf data without unknown fields, defaults and the order of its writer. Throws like `decodeValue`. */
export function canonicalProtobuf(value: FramedValue): Buffer {
  return encodeProto((value.known.schema as ProtobufSchema).parsed, value.message!, decodeValue(value))
}

/** The implicit defaults of the fields that the writer's Protobuf message has in another version of its schema. */
export function protobufDefaults({ message }: FramedValue, { schema }: KnownSchema): object {
  if (message === null || !isProtobuf(schema)) return {}
  const same = schema.parsed.file.messageType.find(({ name }) => name === message.name)
  return same === undefined ? {} : decodeProto(schema.parsed, same, Buffer.alloc(0))
}

const EXACT_NUMBER_WORK = 8 * STEP_WORK

/** Decodes with the writer schema. `time` constructs the values of temporal types. */
export function decodeValue({ known: { schema }, data, message }: FramedValue, time?: MakeTime): unknown {
  if (isAvro(schema)) return decodeAvroRecord(data, schema.type, schema.type, time)
  if (isProtobuf(schema)) return decodeProto(schema.parsed, message!, data, time)
  const text = data.toString()
  if (mayLoseDigits(text)) spendWork(EXACT_NUMBER_WORK * countJsonValues(text, MAX_WORK / EXACT_NUMBER_WORK))
  return parseJson(text)
}

/** The work limit for validating a JSON value. */
const MIN_CONDITIONS = 10_000
const CONDITIONS_PER_BYTE = 100

/** Returns the reason why the data do not match their schema, or null. */
export function findMismatch(value: FramedValue): string | null {
  return withBudget('the check', () => validatePayload(value), Math.min(MAX_WORK, budgetForData(value.data.length)))
}

function validatePayload(value: FramedValue): string | null {
  const { schema } = value.known
  if (isAvro(schema)) return avroValidationError(value.data, schema.type)
  try {
    const found = decodeValue(value)
    return isJson(schema) ? schema.violation(found, MIN_CONDITIONS + CONDITIONS_PER_BYTE * value.data.length) : null
  } catch (error) {
    return (error as Error).message
  }
}

/** Formats a value as lossless JSON, with a top-level string unquoted. The inverse of `encodeJsonText`. */
export function readableText(value: unknown): string {
  return typeof value === 'string' ? value : readableJson(value)
}

/** Formats a decoded value as lossless JSON. */
export function readableJson(value: unknown): string {
  return stringifyJson(toJsonSafe(value))
}

/** JSON has no bytes and no NaN. */
function toJsonSafe(value: unknown): unknown {
  if (typeof value === 'number' && !Number.isFinite(value)) return String(value)
  if (Object.is(value, -0)) return jsonNumber('-0.0')
  if (Buffer.isBuffer(value)) return { base64: value.toString('base64') }
  if (Array.isArray(value)) return value.map(toJsonSafe)
  if (typeof value !== 'object' || value === null || value instanceof Decimal) return value
  return Object.fromEntries(Object.entries(value).map(([name, item]) => [name, toJsonSafe(item)]))
}
