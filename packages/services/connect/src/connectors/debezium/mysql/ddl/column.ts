/** Reads the definition of a column. */
import { type Index, type Literal, type MySqlColumn, PRIMARY } from './table.ts'
import { SqlMode, type Tokens } from './tokens.ts'

export interface Dialect {
  readonly isMariaDb: boolean
  /** The bits of `sql_mode`. */
  readonly mode: number
}

export interface ColumnClause {
  /** `charset` is set only if the clause specifies it. */
  readonly column: MySqlColumn
  readonly indexes: readonly Index[]
  /** The preceding column: null for FIRST, undefined if unspecified. */
  readonly after: string | null | undefined
}

const VARYING = ['CHAR VARYING', 'CHARACTER VARYING', 'VARCHAR', 'VARCHARACTER']
const NATIONAL_VARYING = ['NVARCHAR', 'NCHAR VARCHAR', 'NCHAR VARYING', ...VARYING.map((name) => `NATIONAL ${name}`)]
const NATIONAL = ['NCHAR', 'NATIONAL CHAR', 'NATIONAL CHARACTER']

/** Longer phrases come first. */
const SYNONYMS: readonly (readonly [type: string, phrases: readonly string[]])[] = [
  ['varchar', [...VARYING, ...NATIONAL_VARYING]],
  ['char', ['CHARACTER', ...NATIONAL]],
  ['mediumblob', ['LONG VARBINARY']],
  ['mediumtext', [...VARYING.map((name) => `LONG ${name}`), 'LONG']],
  ['tinyint', ['INT1']],
  ['smallint', ['INT2']],
  ['mediumint', ['INT3', 'MIDDLEINT']],
  ['int', ['INT4', 'INTEGER']],
  ['bigint', ['INT8', 'SERIAL']],
  ['boolean', ['BOOL']],
  ['decimal', ['DEC', 'FIXED', 'NUMERIC']],
  ['float', ['FLOAT4']],
  ['double', ['DOUBLE PRECISION', 'FLOAT8']],
  ['geometrycollection', ['GEOMCOLLECTION']],
]

type Draft = { -readonly [K in keyof MySqlColumn]: MySqlColumn[K] }

export function columnClause(from: Tokens, dialect: Dialect): ColumnClause {
  const name = from.name()
  const indexes: Index[] = []
  const index = (indexName: string): void => void indexes.push({ name: indexName, columns: [name], isUnique: true })
  const isSerial = from.isAt('SERIAL')
  const column: Draft = { name, ...typeIn(from, dialect) }
  const makeSerial = (): void => {
    Object.assign(column, { isRequired: true, isAutoIncremented: true })
    index('')
  }
  if (isSerial) {
    column.isUnsigned = true
    makeSerial()
  }
  let after: string | null | undefined
  while (!from.isAtEnd && !from.isAt('PARTITION BY')) {
    if (from.take('SERIAL DEFAULT VALUE')) makeSerial()
    else if (from.take('UNIQUE KEY', 'UNIQUE')) index('')
    else if (from.take('PRIMARY KEY', 'KEY')) index(PRIMARY)
    else if (from.take('FIRST')) after = null
    else if (from.take('AFTER')) after = from.name()
    else readAttribute(from, column)
  }
  return { column, indexes, after }
}

function typeIn(from: Tokens, { isMariaDb, mode }: Dialect): Omit<MySqlColumn, 'name'> {
  const isNational = from.isAt(...NATIONAL, ...NATIONAL_VARYING)
  const real = (mode & SqlMode.realAsFloat) === 0 ? 'double' : 'float'
  const type = from.take('REAL')
    ? real
    : (SYNONYMS.find(([, all]) => from.take(...all))?.[0] ?? from.name().toLowerCase())
  const items = from.group() ?? []
  // The server strips trailing spaces.
  if (type === 'enum' || type === 'set') return { type, labels: items.map((one) => labelIn(one).replace(/ +$/, '')) }
  const [length, scale] = items.map((item) => Number(item.next()?.text))
  if (type === 'float' && scale === undefined) return { type: (length ?? 0) > 24 ? 'double' : 'float' }
  if (type === 'decimal') return { type, length: length === 0 ? 10 : (length ?? 10), scale: scale ?? 0 }
  // MariaDB stores JSON as a string.
  if (type === 'json' && isMariaDb) return { type, charset: 'utf8mb4' }
  const isSized = type === 'char' || type === 'binary' || type === 'bit'
  return { type, length: length ?? (isSized ? 1 : undefined), scale, ...(isNational ? { charset: 'utf8mb3' } : {}) }
}

function labelIn(from: Tokens): string {
  const { kind, text } = literalIn(from)!
  return kind === 'bytes' ? Buffer.from(text, 'latin1').toString() : text
}

/** Attributes that change no value are skipped. */
function readAttribute(from: Tokens, column: Draft): void {
  const charset = charsetIn(from)
  if (charset !== null) column.charset = charset === '' ? column.charset : charset
  else if (from.take('ASCII')) column.charset = 'latin1'
  else if (from.take('UNICODE')) column.charset = 'ucs2'
  else if (from.take('BYTE')) column.charset = 'binary'
  else if (from.take('UNSIGNED', 'ZEROFILL')) column.isUnsigned = true
  else if (from.take('NOT NULL')) column.isRequired = true
  else if (from.take('AUTO_INCREMENT')) Object.assign(column, { isRequired: true, isAutoIncremented: true })
  else if (from.take('AS')) column.isGenerated = true
  else if (from.take('DEFAULT')) column.default = literalIn(from)
  else {
    // The token after these may look like an attribute.
    from.take('SET', 'REFERENCES', 'CONSTRAINT', 'COLUMN_FORMAT', 'STORAGE', '.')
    from.next()
  }
}

/** Parses a character set or collation, or returns null. Empty if the collation applies to several character sets. */
export function charsetIn(from: Tokens): string | null {
  const isCollation = from.take('COLLATE')
  if (!isCollation && !from.take('CHARACTER SET', 'CHAR SET', 'CHARSET')) return null
  from.take('=')
  const name = from.name().toLowerCase().split('_')[0]!
  return isCollation && (name === 'default' || name.startsWith('uca')) ? '' : name
}

const NOW = ['CURRENT_TIMESTAMP', 'NOW', 'LOCALTIME', 'LOCALTIMESTAMP']

/** undefined: NULL or an expression. */
export function literalIn(from: Tokens): Literal | undefined {
  if (from.take(...NOW)) return { kind: 'now', text: '' }
  if (from.take('TRUE')) return { kind: 'number', text: '1' }
  if (from.take('FALSE')) return { kind: 'number', text: '0' }
  const sign = from.take('-') ? '-' : ''
  from.take('+', 'N', 'DATE', 'TIME', 'TIMESTAMP')
  if (from.peek()?.kind === 'word' && from.peek()!.text.startsWith('_')) from.next()
  const token = from.next()
  if (token?.kind === 'number' || token?.kind === 'bytes') return { kind: token.kind, text: sign + token.text }
  if (token?.kind !== 'string') return undefined
  let { text } = token
  while (from.peek()?.kind === 'string') text += from.next()!.text
  return { kind: 'string', text }
}

const BINARY_TYPES: Readonly<Record<string, string>> = {
  char: 'binary',
  varchar: 'varbinary',
  tinytext: 'tinyblob',
  text: 'blob',
  mediumtext: 'mediumblob',
  longtext: 'longblob',
}

/** Applies a character set to a text column. `binary` turns it into the corresponding binary type. */
export function withCharset(column: MySqlColumn, charset: string): MySqlColumn {
  const binary = Object.hasOwn(BINARY_TYPES, column.type) ? BINARY_TYPES[column.type] : undefined
  if (binary !== undefined && charset === 'binary') return { ...column, type: binary, charset: undefined }
  const hasCharacters = binary !== undefined || (column.type === 'json' && column.charset !== undefined)
  return { ...column, charset: hasCharacters ? charset : undefined }
}
