/** Derives column definitions from the table map events of the binary log. */
import { DataError } from '../../../../errors.ts'
import { createDecoder } from '../charsets.ts'
import { withCharset } from '../ddl/column.ts'
import { isSameName, type MySqlColumn, PRIMARY, type TableDefinition } from '../ddl/table.ts'
import type { ServerInfo } from '../server.ts'
import { GEOMETRY_TYPES } from '../types.ts'
import { BinlogCursor } from './cursor.ts'
import type { TableMap } from './events.ts'
import { BINARY_TYPE_FORMATS } from './mariadb-types.ts'
import { BinlogType, type ColumnFormat } from './values.ts'

const TYPE_NAMES: Readonly<Record<number, string>> = {
  [BinlogType.tiny]: 'tinyint',
  [BinlogType.short]: 'smallint',
  [BinlogType.int24]: 'mediumint',
  [BinlogType.long]: 'int',
  [BinlogType.longLong]: 'bigint',
  [BinlogType.float]: 'float',
  [BinlogType.double]: 'double',
  [BinlogType.decimal]: 'decimal',
  [BinlogType.year]: 'year',
  [BinlogType.date]: 'date',
  [BinlogType.time2]: 'time',
  [BinlogType.dateTime2]: 'datetime',
  [BinlogType.timestamp2]: 'timestamp',
  [BinlogType.bit]: 'bit',
  [BinlogType.json]: 'json',
  [BinlogType.enum]: 'enum',
  [BinlogType.set]: 'set',
  [BinlogType.varchar]: 'varchar',
  [BinlogType.varString]: 'varchar',
  [BinlogType.string]: 'char',
  [BinlogType.geometry]: 'geometry',
  [BinlogType.vector]: 'vector',
}
const TEXT_TYPES = ['tinytext', 'text', 'mediumtext', 'longtext']

/** Without a character set, strings and bytes look the same. */
function inferColumnType({ type, meta }: ColumnFormat): Omit<MySqlColumn, 'name'> {
  const name = TYPE_NAMES[type] ?? (type === BinlogType.blob ? TEXT_TYPES[meta - 1]! : `type ${type}`)
  if (name === 'decimal') return { type: name, length: meta & 0xff, scale: meta >> 8 }
  if (name === 'bit') return { type: name, length: (meta >> 8) * 8 + (meta & 0xff) }
  return /time|char/.test(name) ? { type: name, length: meta } : { type: name }
}

function matchesFormat(column: MySqlColumn, format: ColumnFormat): boolean {
  const { type, length, scale } = inferColumnType(format)
  if (type === 'decimal') return column.type === type && column.length === length && column.scale === scale
  if (/^bit|time/.test(type)) return column.type === type && (column.length ?? 0) === length
  // The server may choose a larger type for long strings.
  if (type.endsWith('text')) return /text$|blob$|^json$|^var/.test(column.type)
  if (type === 'char') return ['char', 'binary'].includes(column.type) || column.type in BINARY_TYPE_FORMATS
  if (type === 'varchar') return ['varchar', 'varbinary', 'vector'].includes(column.type)
  if (type === 'geometry') return GEOMETRY_TYPES.includes(column.type)
  return column.type === type || (type === 'tinyint' && column.type === 'boolean')
}

/** MariaDB keeps the hashes of long unique keys in hidden columns at the end. */
function matchesFormats(
  { columns, indexes }: TableDefinition,
  formats: readonly ColumnFormat[],
  server: ServerInfo,
): boolean {
  const hidden = formats.slice(columns.length)
  const hashes = server.isMariaDb ? indexes.filter(({ isUnique }) => isUnique).length : 0
  if (formats.length < columns.length || hidden.length > hashes) return false
  return (
    hidden.every(({ type }) => type === BinlogType.longLong) &&
    columns.every((column, index) => matchesFormat(column, formats[index]!))
  )
}

/**
 * The definition for decoding the rows after `map`, or null if it cannot be determined. Logged metadata takes
 * precedence over `known`, which comes from the schema history.
 */
export function resolveTableDefinition(
  map: TableMap,
  known: TableDefinition | null,
  server: ServerInfo,
): TableDefinition | null {
  const logged = parseLoggedTable(map, server)
  const isRequired = (columnIndex: number): boolean =>
    ((map.metadata[columnIndex >> 3]! >> (columnIndex & 7)) & 1) === 0
  const hasNames = known?.columns.every(({ name }, index) => isSameName(name, logged?.columns[index]?.name ?? name))
  const table = known !== null && hasNames === true && matchesFormats(known, map.formats, server) ? known : logged
  if (table === null) return null
  const columns = table.columns.map((column, index) => {
    const { labels, isUnsigned, charset } = logged?.columns[index] ?? column
    return { ...column, labels, isUnsigned, charset, isRequired: isRequired(index) }
  })
  return { ...table, columns }
}

const MetadataField = {
  signs: 1,
  defaultCharset: 2,
  charsets: 3,
  names: 4,
  sets: 5,
  enums: 6,
  geometries: 7,
  key: 8,
  keyWithPrefixes: 9,
  defaultLabelCharset: 10,
  labelCharsets: 11,
} as const

/** null if the server has not logged the names of the columns, which it does with `binlog_row_metadata=FULL`. */
function parseLoggedTable({ formats, metadata }: TableMap, server: ServerInfo): TableDefinition | null {
  const fields = new Map<number, Buffer>()
  const from = new BinlogCursor(metadata.subarray(Math.ceil(formats.length / 8)))
  while (!from.isAtEnd) fields.set(from.uint(1), from.bytes(from.length()))
  if (!fields.has(MetadataField.names)) return null
  const listOf = <T>(field: number, read: (cursor: BinlogCursor) => T): T[] => {
    const cursor = new BinlogCursor(fields.get(field) ?? Buffer.alloc(0))
    const all: T[] = []
    while (!cursor.isAtEnd) all.push(read(cursor))
    return all
  }
  const numbers = (field: number): number[] => listOf(field, (cursor) => cursor.length())
  const strings = (cursor: BinlogCursor): Buffer[] =>
    Array.from({ length: cursor.length() }, () => cursor.bytes(cursor.length()))
  // Each field has entries only for the columns of some types.
  const textCharset = createCharsetReader(
    numbers(MetadataField.defaultCharset),
    numbers(MetadataField.charsets),
    server,
  )
  const labelCharset = createCharsetReader(
    numbers(MetadataField.defaultLabelCharset),
    numbers(MetadataField.labelCharsets),
    server,
  )
  const labels = { enum: listOf(MetadataField.enums, strings), set: listOf(MetadataField.sets, strings) }
  const shapes = numbers(MetadataField.geometries)
  let numeric = 0
  const columns = listOf(MetadataField.names, (cursor) => cursor.bytes(cursor.length()).toString()).map(
    (name, index) => {
      const column: MySqlColumn = { name, ...inferColumnType(formats[index]!) }
      const { type } = column
      if (/int$|float|double|decimal|year/.test(type)) {
        const ordinal = numeric++
        return {
          ...column,
          isUnsigned: ((fields.get(MetadataField.signs)![ordinal >> 3]! << (ordinal & 7)) & 0x80) !== 0,
        }
      }
      if (type === 'enum' || type === 'set') {
        const decode = createDecoder(labelCharset()) ?? String
        return { ...column, labels: labels[type].shift()!.map((label) => decode(label)) }
      }
      if (/char$|text$/.test(type)) return withCharset(column, textCharset())
      if (type === 'vector' || (type === 'geometry' && server.isMariaDb)) textCharset()
      return type === 'geometry' ? { ...column, type: GEOMETRY_TYPES[shapes.shift()!]! } : column
    },
  )
  const key = [
    ...numbers(MetadataField.key),
    ...numbers(MetadataField.keyWithPrefixes).filter((_one, index) => index % 2 === 0),
  ]
  const index = { name: PRIMARY, columns: key.map((columnIndex) => columns[columnIndex]!.name), isUnique: true }
  const shown = server.isMariaDb ? columns.filter(({ name }) => !/^DB_ROW_HASH_\d+$/.test(name)) : columns
  return { charset: 'binary', columns: shown, indexes: key.length === 0 ? [] : [index] }
}

/** The log lists either all collations, or a default plus (index, collation) exceptions. Each call returns the next. */
function createCharsetReader(
  [defaultId, ...pairs]: number[],
  all: readonly number[],
  { charsets }: ServerInfo,
): () => string {
  let ordinal = -1
  return () => {
    ordinal++
    const exception = pairs.findIndex((pair, index) => index % 2 === 0 && pair === ordinal)
    const id = all[ordinal] ?? (exception < 0 ? defaultId : pairs[exception + 1])
    const charset = charsets.get(id ?? -1)
    if (charset === undefined) throw new DataError(`unknown collation ${id} in the binary log`)
    return charset
  }
}
