/** The records of `include.schema.changes`: a statement that has changed a table, and the table after it. */
import { optional, type Schema, struct } from '../../../data/schema.ts'
import type { Fields } from '../../../data/values.ts'
import type { TableId } from '../table-filter.ts'
import { declaredType } from './columns.ts'
import type { SchemaChange } from './ddl/history.ts'
import { keyColumnsOf, type MySqlColumn, type TableDefinition } from './ddl/table.ts'
import { type ConnectorName, sourceSchemaOf } from './source-info.ts'

const [TEXT, INT, FLAG] = [{ type: 'string' }, { type: 'int32' }, { type: 'boolean', optional: true }] as const
const schemaNameOptions = (name: string) => ({ name: `io.debezium.connector.${name}`, version: 1 })
const arraySchema = (items: Schema): Schema => ({ type: 'array', items })

const COLUMN_SCHEMA = struct(
  {
    name: TEXT,
    jdbcType: INT,
    nativeType: optional(INT),
    typeName: TEXT,
    typeExpression: optional(TEXT),
    charsetName: optional(TEXT),
    length: optional(INT),
    scale: optional(INT),
    position: INT,
    optional: FLAG,
    autoIncremented: FLAG,
    generated: FLAG,
    comment: optional(TEXT),
    defaultValueExpression: optional(TEXT),
    enumValues: optional(arraySchema(TEXT)),
  },
  schemaNameOptions('schema.Column'),
)
const TABLE_SCHEMA = struct(
  {
    defaultCharsetName: optional(TEXT),
    primaryKeyColumnNames: optional(arraySchema(TEXT)),
    columns: arraySchema(COLUMN_SCHEMA),
    comment: optional(TEXT),
  },
  { ...schemaNameOptions('schema.Table'), optional: true },
)
const CHANGE_SCHEMA = struct({ type: TEXT, id: TEXT, table: TABLE_SCHEMA }, schemaNameOptions('schema.Change'))

/** The `java.sql.Types` codes. The first matching pattern wins. */
const JDBC_TYPES: readonly (readonly [RegExp, number])[] = [
  [/^(?:tiny|small)int/, 5],
  [/^(?:mediumint|int|year)/, 4],
  [/^bigint/, -5],
  [/^boolean/, 16],
  [/^float/, 6],
  [/^double/, 8],
  [/^decimal/, 3],
  [/^bit/, -7],
  [/^timestamp/, 2014],
  [/^datetime/, 93],
  [/^date/, 91],
  [/^time/, 92],
  [/^(?:char|enum|set)/, 1],
  [/^varchar|text$/, 12],
  [/^binary/, -2],
  [/^varbinary/, -3],
  [/blob$/, 2004],
]
const JDBC_TYPE_OTHER = 1111

export function schemaChangeContent(
  connector: ConnectorName,
  { type, name, oldName }: SchemaChange,
  table: TableDefinition | null,
  ddl: string,
  source: Fields,
): { key: Fields; keySchema: Schema; value: Fields; valueSchema: Schema } {
  const idOf = (table: TableId): string => table.map((part) => `"${part}"`).join('.')
  const id = (oldName === undefined ? [name] : [name, oldName]).map(idOf).join(',')
  const isListed = name[1] !== '' && type !== 'TRUNCATE'
  const tableChanges = isListed ? [{ type, id, table: table === null ? null : toTableStruct(table) }] : []
  const fields = {
    source: sourceSchemaOf(connector),
    ts_ms: { type: 'int64' },
    databaseName: optional(TEXT),
    schemaName: optional(TEXT),
    ddl: optional(TEXT),
    tableChanges: arraySchema(CHANGE_SCHEMA),
  } as const
  return {
    key: { databaseName: name[0] },
    keySchema: struct({ databaseName: TEXT }, schemaNameOptions(`${connector}.SchemaChangeKey`)),
    value: { source, ts_ms: Date.now(), databaseName: name[0], schemaName: null, ddl, tableChanges },
    valueSchema: struct(fields, schemaNameOptions(`${connector}.SchemaChangeValue`)),
  }
}

function toTableStruct(table: TableDefinition): Fields {
  const columns = table.columns.map(toColumnStruct)
  return { defaultCharsetName: table.charset, primaryKeyColumnNames: keyColumnsOf(table), columns, comment: null }
}

function toColumnStruct(column: MySqlColumn, index: number): Fields {
  const typeName = declaredType(column).toUpperCase()
  return {
    name: column.name,
    jdbcType: JDBC_TYPES.find(([pattern]) => pattern.test(column.type))?.[1] ?? JDBC_TYPE_OTHER,
    nativeType: null,
    typeName,
    typeExpression: typeName,
    charsetName: column.charset ?? null,
    length: column.length ?? null,
    scale: column.scale ?? null,
    position: index + 1,
    optional: column.isRequired !== true,
    autoIncremented: column.isAutoIncremented === true,
    generated: column.isGenerated === true || column.isAutoIncremented === true,
    comment: null,
    defaultValueExpression: column.default?.kind === 'now' ? '1970-01-01 00:00:00' : (column.default?.text ?? null),
    enumValues: column.labels?.map((label) => `'${label}'`) ?? null,
  }
}
