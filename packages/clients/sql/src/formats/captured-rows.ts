/** Reads the rows of a captured table that Debezium has marked, or whose columns have changed. */
import { detectSchema, headerName } from '@ottla/schema'
import type { Column, Source } from '../catalog/source.ts'
import { BadRecord, SqlError } from '../errors.ts'
import { timeOf } from '../functions/time.ts'
import { isStar, mentionsColumn, type Select } from '../language/syntax.ts'
import { isObject, type JsonObject } from '../plan/row.ts'
import type { RawRecord } from '../run/records.ts'
import { coerce, losesDigits } from '../types/coerce.ts'
import { ANY, findByName, type SqlType } from '../types/type.ts'

/** Stands for a large value that an UPDATE has not changed. */
const PLACEHOLDER = '__debezium_unavailable_value'
const PLACEHOLDER_BYTES = Buffer.from(PLACEHOLDER)

/**
 * Returns null for a deleted row. Throws SqlError if the row would make the query's result wrong. `writerType` is that
 * of the record's own schema if it `mayBeMigrated`, and otherwise null.
 */
export function checkCapturedRow(
  row: JsonObject,
  columns: readonly Column[],
  source: Source,
  writerType: SqlType | null,
  select: Select | null,
): JsonObject | null {
  const mentions = (name: string): boolean => select !== null && mentionsColumn(select, [name.toUpperCase()])
  // ExtractNewRecordState's `rewrite` mode marks a deletion in this way.
  if (row['__deleted'] === 'true' && !mentions('__deleted')) return null
  for (const field in row) {
    const column = isPlaceholder(row[field]) ? findByName(columns, field) : undefined
    if (column === undefined || !(mentions(field) || select?.items.some(isStar))) continue
    throw new SqlError(
      `column ${column.name} contains a placeholder, because the database did not log its unchanged value. Capture the table with \`ottla connect create URL --changes\`, or leave the column out`,
    )
  }
  if (writerType === null) return row
  const rowType = source.value.isEnvelope === true ? fieldType(writerType, 'after') : writerType
  return withoutChangedColumns(row, rowType, columns, source, select)
}

/** Throws SqlError for the key of a recreated topic, by which rows would merge or lose their identity. */
export function checkCapturedKey(key: JsonObject, columns: readonly Column[], source: Source): void {
  const fields = Object.keys(key)
  if (fields.length === columns.length && fields.every((field) => findByName(columns, field) !== undefined)) return
  throw migrationError(`changed the primary key to (${fields.join(', ')})`, source)
}

/** Like `checkCapturedKey`, for a key that `mayBeMigrated`. `writerType` is that of its own schema. */
export function checkCapturedKeyTypes(
  key: JsonObject,
  columns: readonly Column[],
  source: Source,
  writerType: SqlType,
): void {
  for (const field of Object.keys(key)) {
    const column = findByName(columns, field)!
    // The baselines of earlier releases lack the key, which may have been declared as text whatever its type.
    const acceptsAnyKind = column.type.kind === 'STRING' && fieldType(source.baseline!.type, field) === ANY
    const isSameKind = acceptsAnyKind || hasExpectedKind(fieldType(writerType, field), column, source)
    if (isSameKind && fits(key, field, column)) continue
    throw migrationError(`changed the type of primary key column ${column.name}`, source)
  }
}

function migrationError(change: string, { name }: Source): SqlError {
  return new SqlError(
    `a migration has ${change} since ${name} was declared. Drop the declaration and its queries, and create them again`,
  )
}

/** Throws BadRecord for a change event in which every column would be null, because its row is nested in `after`. */
export function refuseChangeEvent(value: JsonObject, columns: readonly Column[]): void {
  const event = isObject(value['payload']) ? value['payload'] : value
  if (event['op'] === undefined || event['after'] === undefined || event['source'] === undefined) return
  if (Object.keys(value).some((name) => findByName(columns, name))) return
  throw new BadRecord(
    'the value is a change event. Declare its row as `after struct<...>`, or flatten it with ExtractNewRecordState',
  )
}

function isPlaceholder(value: unknown): boolean {
  if (Array.isArray(value)) return value.length === 1 && isPlaceholder(value[0])
  return value === PLACEHOLDER || (Buffer.isBuffer(value) && value.equals(PLACEHOLDER_BYTES))
}

/** Older rows may lack columns too, but the connector has sent them again since. */
export function mayBeMigrated({ baseline }: Source, record: RawRecord): boolean {
  const { schemaId, recordTime } = baseline ?? {}
  const id = schemaIdOf(record)
  if (recordTime !== undefined) return record.timestamp > recordTime && id !== schemaId
  return id !== null && schemaId !== undefined && id > schemaId
}

export function schemaIdOf({ value, headers }: RawRecord): number | null {
  const schema = value && detectSchema(value, headers[headerName('value')])?.frame.schema
  return schema && 'id' in schema ? schema.id : null
}

/**
 * Throws SqlError if the query depends on a column that is gone or no longer fits its declaration, because the
 * connector resends all rows, which would overwrite the whole result. Other such columns become null.
 */
function withoutChangedColumns(
  row: JsonObject,
  rowType: SqlType,
  columns: readonly Column[],
  source: Source,
  select: Select | null,
): JsonObject {
  const fields = new Map(Object.keys(row).map((field) => [field.toUpperCase(), field]))
  let result = row
  for (const column of columns) {
    const field = Object.hasOwn(row, column.name) ? column.name : fields.get(column.name.toUpperCase())
    if (field !== undefined && hasExpectedKind(fieldType(rowType, field), column, source) && fits(row, field, column)) {
      continue
    }
    // `*` outlives a dropped column, but a new field may be the same column under another name.
    const affectsStar = field !== undefined || Object.keys(row).some((name) => !findByName(source.columns, name))
    if (
      select !== null &&
      ((affectsStar && select.items.some(isStar)) || mentionsColumn(select, [column.name.toUpperCase()]))
    ) {
      const change = field === undefined ? 'renamed or dropped' : 'changed the type of'
      throw migrationError(`${change} column ${column.name}`, source)
    }
    if (field !== undefined) result = { ...result, [field]: null }
  }
  return result
}

/** A value of another kind may well be convertible, but '01' and '1' would merge, and '9' would exceed '10'. */
function hasExpectedKind(type: SqlType, column: Column, { baseline }: Source): boolean {
  return [ANY, column.type, fieldType(baseline!.type, column.name)].map(kindOf).includes(kindOf(type))
}

function kindOf(type: SqlType): string {
  if ('item' in type) return `${type.kind} of ${kindOf(type.item)}`
  return type.kind === 'INTEGER' || type.kind === 'BIGINT' ? 'DECIMAL' : type.kind
}

function fieldType(record: SqlType, name: string): SqlType {
  return (record.kind === 'STRUCT' ? findByName(record.fields, name)?.type : undefined) ?? ANY
}

function fits(row: JsonObject, field: string, { name, type }: Column): boolean {
  try {
    const value = row[field]!
    coerce(value, type, name)
    if (type.kind === 'DATE') return timeOf(value)?.nanos === timeOf(value)?.as('date').nanos
    return !losesDigits(value, type)
  } catch (error) {
    if (error instanceof BadRecord) return false
    throw error
  }
}
