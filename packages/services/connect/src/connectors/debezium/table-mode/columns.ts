/** Column schemas that survive compatible migrations. docs/design/tables.md gives the reasons. */
import { scaleOf } from '../../../data/decimal.ts'
import { LogicalType, optional, type Schema } from '../../../data/schema.ts'
import type { CapturedColumn } from '../envelope.ts'
import { VARIABLE_DECIMAL } from '../postgres/types.ts'

const PRECISION = 'connect.decimal.precision'
/** The most that Iceberg and most query engines support. */
const KEY_PRECISION = 38

/** A column as it appears in a record's value. */
export function valueColumn(column: CapturedColumn, isKey: boolean): CapturedColumn {
  const schema = bareSchema(column.schema)
  return { ...column, schema: isKey ? schema : optional(schema), unavailable: null }
}

/** A column as it appears in a record's key. */
export function keyColumn(column: CapturedColumn): CapturedColumn {
  const schema = bareSchema(column.schema)
  if (schema.name === undefined && schema.type.startsWith('int')) return { ...column, schema: { type: 'int64' } }
  if (schema.name === 'io.debezium.time.ZonedTimestamp') {
    // The number of trailing zeros depends on the column's precision.
    return { ...column, schema, read: (text) => String(column.read(text)).replace(/(?:\.0+|(\.\d*[1-9])0+)Z$/, '$1Z') }
  }
  if (schema.name !== LogicalType.decimal) return { ...column, schema }
  if (scaleOf(schema) > 0) {
    return { ...column, ...VARIABLE_DECIMAL, read: (text) => VARIABLE_DECIMAL.read(column.read(text) as string) }
  }
  const precision = Math.max(KEY_PRECISION, Number(schema.parameters?.[PRECISION] ?? 0))
  return { ...column, schema: { ...schema, parameters: { ...schema.parameters, [PRECISION]: String(precision) } } }
}

function bareSchema({ default: _default, optional: _optional, ...schema }: Schema): Schema {
  return schema.name?.startsWith('io.debezium.data.Enum') === true ? { type: 'string' } : schema
}
