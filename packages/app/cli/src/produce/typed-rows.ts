/** Converts the typed values of Parquet and Avro files to JSON. */
import { Decimal } from '@ottla/base'
import { streamContainer } from '@ottla/connect/avro-container'
import { CliError } from '@ottla/host/process'
import { readableJson } from '@ottla/schema'
import { type Avro, timeUnitOf, unitName, unwrapUnion } from '@ottla/schema/avro'
import { Time } from '@ottla/sql/expression'
import { inputError, type Rows } from './row.ts'

export function avroValues(chunks: AsyncIterable<Buffer>): AsyncIterable<unknown> {
  return streamContainer(chunks, (kind, nanos) => new Time(kind, nanos))
}

/** `target` is the Avro schema of the topic's values, if it has one. Throws CliError. */
export async function* typedRows(
  values: AsyncIterable<unknown>,
  format: 'Avro' | 'Parquet',
  target: Avro | undefined,
): Rows {
  let line = 1
  try {
    for await (const value of values) {
      const row = { line, unit: 'row', text: readableJson(convertTimes(value, [])) } as const
      yield [target === undefined ? row : { ...row, value: readableJson(convertTimes(value, [target])) }]
      line++
    }
  } catch (error) {
    if (error instanceof CliError) throw error
    const position = line === 1 ? undefined : ({ line, unit: 'row' } as const)
    throw inputError(`cannot load the ${format} file: ${(error as Error).message}`, position)
  }
}

/** A time becomes an integer if one of its possible `targets` is a temporal type, and otherwise ISO 8601 text. */
function convertTimes(value: unknown, targets: readonly Avro[]): unknown {
  if (typeof value !== 'object' || value === null || value instanceof Decimal || Buffer.isBuffer(value)) return value
  const branches = targets.flatMap((type) => (type.kind === 'union' ? type.branches : [type]))
  if (value instanceof Time) return storedTime(value, branches) ?? value.toString()
  if (Array.isArray(value)) {
    const items = branches.flatMap((type) => (type.kind === 'array' ? [type.items] : []))
    return value.map((item) => convertTimes(item, items))
  }
  const named = targets.flatMap((type) => (type.kind === 'union' ? (unwrapUnion(type, value)?.[0] ?? []) : []))
  const typesOf = (name: string): Avro[] => [...named, ...branches.flatMap((type) => memberType(type, name) ?? [])]
  return Object.fromEntries(Object.entries(value).map(([name, item]) => [name, convertTimes(item, typesOf(name))]))
}

function memberType(type: Avro, name: string): Avro | undefined {
  if (type.kind === 'map') return type.values
  return type.kind === 'record' ? type.fields.find((field) => field.name === name)?.type : undefined
}

function storedTime(time: Time, targets: readonly Avro[]): bigint | null {
  const temporal = targets.filter((type) => timeUnitOf(type)?.[0] === time.kind)
  if (temporal.length === 0) return null
  const [nanosPerUnit, other] = new Set(temporal.map((type) => timeUnitOf(type)![1]))
  if (other !== undefined) {
    throw new RangeError("a time matches union branches with different units in the topic's schema")
  }
  if (time.nanos % nanosPerUnit! === 0n) return time.nanos / nanosPerUnit!
  throw new RangeError(`a time is too precise for ${unitName(temporal[0]!)} in the topic's schema`)
}
