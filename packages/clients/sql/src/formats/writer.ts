import { type Awaitable, after } from '@ottla/base'
import { withTimes } from '@ottla/client/windowed-key'
import type { RegistryClient } from '@ottla/schema'
import { type Column, canHoldNull, type Encoding, keyColumns, type Source, valueColumns } from '../catalog/source.ts'
import { BadRecord } from '../errors.ts'
import { jsonText } from '../functions/json.ts'
import { keyData, keyOf } from '../functions/text.ts'
import type { Value } from '../language/syntax.ts'
import { type LossHandler, lossHandler } from '../losses.ts'
import { isObject, type JsonObject, objectOf, type Result, type Window } from '../plan/row.ts'
import { coerce, reportingRounding } from '../types/coerce.ts'
import { type Field, findByName, type SqlType, structOf } from '../types/type.ts'
import { toDelimited, toKafka } from './plain.ts'
import { plainProtobufCodec } from './protobuf.ts'
import { SCHEMA_TYPES, schemaWriter } from './schemas.ts'
import { hasSubMillisecondTime, jsonValue, TRUNCATED_TIME } from './values.ts'

type Encode = (values: readonly Value[]) => Buffer | null | Promise<Buffer>

export interface EncodedRecord {
  readonly key: Buffer | null
  readonly value: Buffer | null
}

/** `id` is the result's record key within the topology. Fails with SqlError or SchemaError. */
export type Writer = (result: Omit<Result, 'order'>, id?: string | null) => Awaitable<EncodedRecord>

/** With `autoRegister`, registers the schemas that the source needs. Rejects with SchemaError. */
export async function createWriter(
  source: Source,
  registry: RegistryClient,
  autoRegister = true,
  onLoss: LossHandler = lossHandler({}, () => {}),
): Promise<Writer> {
  const [keys, values] = [keyColumns(source), valueColumns(source)]
  const { topic } = source
  // The encoders turn any error into BadRecord, so the loss is reported after they return.
  let rounding: string | undefined
  const target = { topic, autoRegister, onRounded: (problem: string) => void (rounding ??= problem) }
  const reportRounding = (): void => {
    if (rounding === undefined) return
    const problem = `a row of ${source.name}: ${rounding}`
    onLoss('roundsValues', `cannot write ${problem}`, `rounded ${problem}`)
  }
  const encodeKey = await createEncoder(source.key, keys, registry, { ...target, part: 'key' })
  const encodeValue = await createEncoder(source.value, values, registry, { ...target, part: 'value' })
  const keyOfResult = (
    { key, id, window }: Omit<Result, 'order'>,
    topologyKey?: string | null,
  ): Awaitable<Buffer | null> => {
    if (source.key.format !== 'AUTO') {
      // As in ksqlDB, several null columns still form a key, unless they come from a record without one.
      const isNull =
        key.every((part) => part === null) && ((key.length < 2 && source.key.isRecord !== true) || id === null)
      if (source.kind === 'table' && id === undefined && key.includes(null) && !canHoldNull(source.key, key.length)) {
        const { name } = keys[key.indexOf(null)]!
        throw new BadRecord(`its key ${name} is null, which the key format cannot store. Replace nulls with coalesce`)
      }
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
  return (result, id) => {
    rounding = undefined
    return after(keyOfResult(result, id), (key) => {
      return after(result.row && valueOfRow(result.row), (value) => {
        reportRounding()
        return { key, value }
      })
    })
  }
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
  const storesMillis = format === 'JSON' || format === 'JSON_SR' || format === 'DELIMITED'
  const exact = reportingRounding(target.onRounded, refuseUnknownFields)
  const objectText = format === 'JSON' && !isUnwrapped ? objectTextFor(columns) : null
  return (rawValues) => {
    const values = columns.map((column, index) => coerce(rawValues[index] ?? null, column.type, column.name, exact))
    if (storesMillis && hasSubMillisecondTime(values)) target.onRounded(TRUNCATED_TIME)
    if (format === 'DELIMITED' && values.includes('')) target.onRounded('DELIMITED stores an empty string as null')
    if (format === 'DELIMITED') return Buffer.from(toDelimited(values, delimiter))
    if (format === 'KAFKA') return values[0] === null ? null : toKafka(values[0]!, columns[0]!.type)
    if (objectText !== null) return Buffer.from(objectText(values))
    const value = isUnwrapped ? values[0]! : objectOf(columns, values)
    if (value === null) return null
    if (format === 'PROTOBUF_NOSR') return plainProtobufCodec(encoding, columns).encode(value, target.onRounded)
    return withSchema === null ? Buffer.from(jsonText(jsonValue(value))) : withSchema(value)
  }
}

/** Writes the JSON of a row without building the object. Its members keep that object's order, on which keys depend. */
function objectTextFor(columns: readonly Column[]): (values: readonly Value[]) => string {
  const indexes = objectOf(columns, [...columns.keys()]) as Record<string, number>
  const members = Object.entries(indexes).map(([name, index], position) => ({
    prefix: `${position === 0 ? '{' : ','}${JSON.stringify(name)}:`,
    index,
  }))
  return (values) => {
    let text = ''
    for (const { prefix, index } of members) {
      const value = values[index]!
      text += prefix + (Number.isFinite(value) ? String(value as number) : jsonText(jsonValue(value)))
    }
    return `${text}}`
  }
}

function refuseUnknownFields(value: Value, type: SqlType, path: string): Value {
  if (type.kind === 'STRUCT' && isObject(value)) checkFields(value, type.fields, path)
  return value
}

/** A record of an undeclared topic can have fields that its sample lacked. Throws BadRecord. */
export function checkFields(value: JsonObject, fields: readonly Field[], path: string): void {
  const unknown = Object.keys(value).find((name) => findByName(fields, name) === undefined)
  if (unknown === undefined) return
  throw new BadRecord(
    `${path} has the field ${unknown}, which was not inferred. Declare the source with all its fields`,
  )
}

/** Kafka Streams' windowed key format: the key, the end (sessions only), then the start. */
function withWindow(key: Buffer, { start, end }: Window, type: string): Buffer {
  return withTimes(key, type === 'session' ? [end, start] : [start])
}

/** The number of bytes that the window of a source adds to its keys. */
export function windowSuffixBytes({ window, key }: Source): number {
  return window === null || key.format === 'AUTO' ? 0 : window.type === 'session' ? 16 : 8
}
