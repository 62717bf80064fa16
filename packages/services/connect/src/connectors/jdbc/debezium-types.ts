/** Converts values of Debezium's and Avro's logical types to column values. */
import { type SemanticType, semanticTypeOf } from '@ottla/schema/type-mapping'
import { formatBits, formatTimeOfDay, formatVariableDecimal, requireNanos } from '../../data/logical-text.ts'
import { LogicalType, type Schema } from '../../data/schema.ts'
import { itemsOf } from '../../data/values.ts'
import { DataError } from '../../errors.ts'
import { floorDiv } from '../debezium/times.ts'
import { SqlType } from './database.ts'
import type { Cell } from './sink-row.ts'
import { sqlTime } from './times.ts'

type Conversion = readonly [type: string, convert: (value: unknown) => unknown]

/** Each database converts these itself. */
const CONNECT_TYPES: ReadonlySet<unknown> = new Set(Object.values(LogicalType))

const microsOf = (schema: Schema, value: unknown): bigint => floorDiv(requireNanos(schema, value), 1000n)

export function plainCell(cell: Cell): Cell {
  const { column, schema, value } = cell
  if (schema?.type === 'array') {
    const item = (element: unknown): Cell => plainCell({ column, schema: schema.items!, value: element ?? null })
    const items = value === null ? null : itemsOf(value).map((element) => item(element).value)
    return { column, schema: { ...schema, items: item(null).schema! }, value: items }
  }
  if (schema === null || CONNECT_TYPES.has(schema.name)) return cell
  const semanticType = semanticTypeOf(schema)
  if (semanticType === null) return cell
  const [type, convert] = conversionOf(semanticType, schema, column)
  const plain = { column, schema: { ...schema, type: 'string', name: type }, value: null } as const
  if (value === null) return plain
  const instant = type === SqlType.zonedTimestamp ? { instant: microsOf(schema, value) } : {}
  return { ...plain, value: convert(value), ...instant }
}

function conversionOf(type: SemanticType, schema: Schema, column: string): Conversion {
  switch (type.kind) {
    case 'date':
      return [SqlType.date, (value) => sqlTime(microsOf(schema, value), 'date')]
    case 'time':
      return [type.isZoned ? SqlType.zonedTime : SqlType.time, (value) => formatTimeOfDay(microsOf(schema, value))]
    case 'timestamp':
      return [type.isZoned ? SqlType.zonedTimestamp : SqlType.timestamp, (value) => sqlTime(microsOf(schema, value))]
    case 'interval':
      return [
        SqlType.interval,
        (value) => (typeof value === 'string' ? value : formatTimeOfDay(BigInt(value as number))),
      ]
    case 'json':
    case 'uuid':
      return [SqlType[type.kind], String]
    case 'bits':
      return [SqlType.bits, (value) => formatBits(value as Uint8Array, schema)]
    case 'decimal':
      return [SqlType.decimal, formatVariableDecimal]
    case 'geometry':
      throw new DataError(`field ${column} has an unsupported geometry type. Exclude it from the sink's fields`)
  }
}
