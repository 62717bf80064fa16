/** Keys and values with a schema, for typed topics. */
import { parseJson, type RegistryConnection, stringifyJson } from '@ottla/base'
import { type AvroSchema, avroFormat, isAvro } from '../avro/avro.ts'
import { decodeAvroRecord } from '../avro/decode.ts'
import { encodeAvroRecord } from '../avro/encode.ts'
import { type Schema, SchemaError } from '../format.ts'
import { type JsonSchema, jsonFormat } from '../json/json.ts'
import { encodeProto } from '../protobuf/codec.ts'
import type { ProtoMessage } from '../protobuf/descriptor.ts'
import { type ProtobufSchema, protobufFormat } from '../protobuf/protobuf.ts'
import { decoded, type Framed, type Headers, unframe } from './decode.ts'
import { header, headerName, prefix } from './frame.ts'
import { RegistryClient } from './registry-client.ts'
import type { AvroValue } from './types.ts'

export interface SerdeOptions {
  /** The URL of a registry for this serde alone. Default: the `registry` of the client that uses the serde. */
  readonly registry?: string
  /** The subject in the registry. Default: `TOPIC-key` or `TOPIC-value`. */
  readonly subject?: string
  /** If false, the subject must already have the schema. Default true. */
  readonly register?: boolean
  /**
   * The place of the schema's name in a record. All clients understand `payload`, the default. Applications without a
   * registry can read the data with `header`.
   */
  readonly schemaIdLocation?: 'payload' | 'header'
}

/** The part of the client's `SerdeContext` that is needed here. */
interface Context {
  readonly topic: string
  readonly part: 'key' | 'value'
  readonly registry?: RegistryConnection | undefined
  readonly headers?: Headers
  readonly addHeader?: (name: string, value: Buffer) => void
}

/** A serde of the client. */
export interface SchemaSerde<T> {
  /**
   * Encodes a value with the id of its schema. Rejects with a TypeError or RangeError if the value does not fit the
   * schema, and with SchemaError if the registry refuses the schema or cannot be reached, or if the schema has rules.
   */
  serialize(value: T, context: Context): Promise<Buffer>
  /**
   * Decodes a value with the schema that wrote it. Rejects with a TypeError, RangeError or SyntaxError if the bytes do
   * not fit, and with SchemaError if they name no schema or the registry does not give it. Its `retriable` says
   * whether a later attempt may work.
   */
  deserialize(bytes: Buffer, context: Context): Promise<T>
}

interface Kind {
  readonly schemaType: string
  readonly schema: Schema
  /** The path to the message, for Protobuf. */
  readonly indexes: readonly number[] | null
  readonly encode: (value: unknown) => Buffer
  readonly decode: (framed: Framed) => unknown
}

/**
 * Avro. If the schema is an object, TypeScript knows the type of the values. Older and newer records arrive in the form
 * of this schema. A decimal is a `Decimal`. If two branches of a union can look the same, a value names its branch:
 * `{ Closed: { id: 1 } }`.
 *
 *     const orders = topic('orders', { value: avro({ type: 'record', name: 'Order', fields: [{ name: 'id', type: 'string' }] }) })
 */
export function avro<const S extends object | string>(
  schema: S,
  options: SerdeOptions = {},
): SchemaSerde<AvroValue<S>> {
  const parsed = avroFormat.parse(textOf(schema), []) as AvroSchema
  return serde(options, {
    schemaType: 'AVRO',
    schema: parsed,
    indexes: null,
    encode: (value) => encodeAvroRecord(parsed.type, value),
    decode: ({ known, data }) => {
      if (!isAvro(known.schema)) throw wrongKind(known.schemaType, 'AVRO')
      return decodeAvroRecord(data, known.schema.type, parsed.type)
    },
  })
}

/**
 * JSON that must fit a JSON Schema, when it is written and when it is read. A number that JavaScript cannot hold is a
 * bigint or a `Decimal`. A value that needs a keyword which cannot be checked is refused with SchemaError.
 */
export function json<T>(schema: object | string, options: SerdeOptions = {}): SchemaSerde<T> {
  const parsed = jsonFormat.parse(textOf(schema), []) as JsonSchema
  const checked = (value: unknown): unknown => {
    const wrong = parsed.violation(value)
    if (wrong !== null) throw new TypeError(wrong)
    return value
  }
  return serde(options, {
    schemaType: 'JSON',
    schema: parsed,
    indexes: null,
    // Dates and other objects become JSON first, because the schema describes that.
    encode: (value) => {
      const text = stringifyJson(value)
      checked(parseJson(text))
      return Buffer.from(text)
    },
    decode: (framed) => {
      if (framed.known.schemaType !== 'JSON') throw wrongKind(framed.known.schemaType, 'JSON')
      return checked(decoded(framed))
    },
  })
}

/** Protobuf. `file` is the text of a `.proto` file, and `message` one of its messages, by default the first. */
export function protobuf<T extends object>(
  file: string,
  options: SerdeOptions & { readonly message?: string } = {},
): SchemaSerde<T> {
  const parsed = protobufFormat.parse(file, []) as ProtobufSchema
  const { messageType } = parsed.parsed.file
  const { message = messageType[0]?.name ?? '' } = options
  const indexes = pathTo(messageType, message.split('.'))
  const found = indexes.reduce((one: Pick<ProtoMessage, 'nestedType'>, at) => one.nestedType[at]!, {
    nestedType: messageType,
  })
  return serde(options, {
    schemaType: 'PROTOBUF',
    schema: parsed,
    indexes,
    encode: (value) => encodeProto(parsed.parsed, found as ProtoMessage, value),
    decode: (framed) => {
      if (framed.message === null) throw wrongKind(framed.known.schemaType, 'PROTOBUF')
      return decoded(framed)
    },
  })
}

function pathTo(messages: readonly ProtoMessage[], [name, ...rest]: readonly string[]): number[] {
  const at = messages.findIndex((one) => one.name === name)
  if (at === -1) throw new SchemaError(`the file has no message "${name}"`)
  return rest.length === 0 ? [at] : [at, ...pathTo(messages[at]!.nestedType, rest)]
}

function serde<T>(options: SerdeOptions, kind: Kind): SchemaSerde<T> {
  const own = options.registry === undefined ? null : new RegistryClient(options.registry)
  const clientOf = ({ registry, topic, part }: Context): RegistryClient => {
    if (own !== null) return own
    if (registry !== undefined) return RegistryClient.of(registry)
    throw new SchemaError(
      `the ${part}s of "${topic}" have a schema, but the client has no schema registry. Give it the address: new Kafka({ brokers, registry: 'http://localhost:8081' })`,
    )
  }
  return {
    async serialize(value, context) {
      const client = clientOf(context)
      const data = kind.encode(value)
      const subject = options.subject ?? `${context.topic}-${context.part}`
      const registered = await client.register(subject, kind.schemaType, kind.schema.text, options.register !== false)
      await client.refuseRules(subject, registered.id)
      if (options.schemaIdLocation !== 'header') return Buffer.concat([prefix(registered, kind.indexes), data])
      if (context.addHeader === undefined)
        throw new SchemaError('records have no headers here: use `schemaIdLocation: "payload"`')
      context.addHeader(headerName(context.part), header(registered, kind.indexes))
      return data
    },
    async deserialize(bytes, context) {
      const { part, headers = {} } = context
      const framed = await unframe(clientOf(context), bytes, part, headers)
      if (framed === null)
        throw new SchemaError(`the ${part} names no schema, so another application has written it without one`)
      return kind.decode(framed) as T
    },
  }
}

function textOf(schema: object | string): string {
  return typeof schema === 'string' ? schema : JSON.stringify(schema)
}

function wrongKind(found: string, wanted: string): SchemaError {
  return new SchemaError(`the record has a schema of the type ${found}, not ${wanted}`)
}
