import { type Awaitable, after } from '@ottla/base'
import type { RegistryClient } from '@ottla/schema'
import { type Column, type Encoding, keyColumns, type Source, valueColumns } from '../catalog/source.ts'
import { jsonText } from '../functions/json.ts'
import { keyData, keyOf } from '../functions/text.ts'
import type { Value } from '../language/syntax.ts'
import { type JsonObject, objectOf, type Result, type Window } from '../plan/row.ts'
import { coerce } from '../types/coerce.ts'
import { structOf } from '../types/type.ts'
import { toDelimited, toKafka } from './plain.ts'
import { plainProtobufCodec } from './protobuf.ts'
import { SCHEMA_TYPES, schemaWriter } from './schemas.ts'
import { jsonValue } from './values.ts'

type Encode = (values: readonly Value[]) => Buffer | null | Promise<Buffer>

export interface EncodedRecord {
  readonly key: Buffer | null
  readonly value: Buffer | null
}

/** `id` is the result's record key within the topology. Fails with SqlError or SchemaError. */
export type Writer = (result: Omit<Result, 'order'>, id?: string | null) => Awaitable<EncodedRecord>

/** With `autoRegister`, registers the schemas that the source needs. Rejects with SchemaError. */
export async function createWriter(source: Source, registry: RegistryClient, autoRegister = true): Promise<Writer> {
  const [keys, values] = [keyColumns(source), valueColumns(source)]
  const { topic } = source
  const encodeKey = await createEncoder(source.key, keys, registry, { topic, part: 'key', autoRegister })
  const encodeValue = await createEncoder(source.value, values, registry, { topic, part: 'value', autoRegister })
  const keyOfResult = (
    { key, id, window }: Omit<Result, 'order'>,
    topologyKey?: string | null,
  ): Awaitable<Buffer | null> => {
    if (source.key.format !== 'AUTO') {
      // As in ksqlDB, several null columns still form a key, unless they come from a record without one.
      const isNull = key.every((part) => part === null) && (key.length < 2 || id === null)
      return after(isNull ? null : encodeKey(key), (bytes) =>
        bytes && source.window && window ? withWindow(bytes, window, source.window.type) : bytes,
      )
    }
    if (id !== undefined) return id === null ? null : Buffer.from(id, 'latin1')
    const text = topologyKey === undefined && key.some((part) => part !== null) ? keyOf(key) : (topologyKey ?? null)
    return text === null ? null : Buffer.from(keyData(text))
  }
  const valueOfRow = (row: JsonObject): ReturnType<Encode> =>
    source.value.format === 'AUTO'
      ? Buffer.from(jsonText(row))
      : encodeValue(values.map(({ name }) => (Object.hasOwn(row, name) ? row[name]! : null)))
  return (result, id) =>
    after(keyOfResult(result, id), (key) => after(result.row && valueOfRow(result.row), (value) => ({ key, value })))
}

async function createEncoder(
  encoding: Encoding,
  columns: readonly Column[],
  registry: RegistryClient,
  target: Parameters<typeof schemaWriter>[1],
): Promise<Encode> {
  const { format, isUnwrapped = false, delimiter = ',' } = encoding
  if (format === 'AUTO' || format === 'NONE' || columns.length === 0) return () => null
  const type = isUnwrapped ? columns[0]!.type : structOf(columns)
  const withSchema = SCHEMA_TYPES[format] === undefined ? null : await schemaWriter(registry, target, encoding, type)
  return (rawValues) => {
    const values = columns.map((column, index) => coerce(rawValues[index] ?? null, column.type, column.name))
    if (format === 'DELIMITED') return Buffer.from(toDelimited(values, delimiter))
    if (format === 'KAFKA') return values[0] === null ? null : toKafka(values[0]!, columns[0]!.type)
    const value = isUnwrapped ? values[0]! : objectOf(columns, values)
    if (value === null) return null
    if (format === 'PROTOBUF_NOSR') return plainProtobufCodec(encoding, columns).encode(value)
    return withSchema === null ? Buffer.from(jsonText(jsonValue(value))) : withSchema(value)
  }
}

/** Kafka Streams' windowed key format: the key, the end (sessions only), then the start. */
function withWindow(key: Buffer, { start, end }: Window, type: string): Buffer {
  const times = Buffer.alloc(type === 'session' ? 16 : 8)
  times.writeBigInt64BE(BigInt(end))
  times.writeBigInt64BE(BigInt(start), times.length - 8)
  return Buffer.concat([key, times])
}

/** The number of bytes that the window of a source adds to its keys. */
export function windowSuffixBytes({ window, key }: Source): number {
  return window === null || key.format === 'AUTO' ? 0 : window.type === 'session' ? 16 : 8
}
