/** Reads the definition of a column. */
import { type Index, type Literal, type MySqlColumn, PRIMARY } from './table.ts'
import { SqlMode, type TokenCursor } from './tokens.ts'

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

const VARCHAR_SYNONYMS = ['CHAR VARYING', 'CHARACTER VARYING', 'VARCHAR', 'VARCHARACTER']
const NVARCHAR_SYNONYMS = [
  'NVARCHAR',
  'NCHAR VARCHAR',
  'NCHAR VARYING',
  ...VARCHAR_SYNONYMS.map((name) => `NATIONAL ${name}`),
]
const NCHAR_SYNONYMS = ['NCHAR', 'NATIONAL CHAR', 'NATIONAL CHARACTER']

/** Longer phrases come first. */
const TYPE_SYNONYMS: readonly (readonly [type: string, phrases: readonly string[]])[] = [
  ['varchar', [...VARCHAR_SYNONYMS, ...NVARCHAR_SYNONYMS]],
  ['char', ['CHARACTER', ...NCHAR_SYNONYMS]],
  ['mediumblob', ['LONG VARBINARY']],
  ['mediumtext', [...VARCHAR_SYNONYMS.map((name) => `LONG ${name}`), 'LONG']],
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

type ColumnDraft = { -readonly [K in keyof MySqlColumn]: MySqlColumn[K] }

export function parseColumnClause(tokens: TokenCursor, dialect: Dialect): ColumnClause {
  const name = tokens.name()
  const indexes: Index[] = []
  const index = (indexName: string): void => void indexes.push({ name: indexName, columns: [name], isUnique: true })
  const isSerial = tokens.isAt('SERIAL')
  const column: ColumnDraft = { name, ...parseType(tokens, dialect) }
  const makeSerial = (): void => {
    Object.assign(column, { isRequired: true, isAutoIncremented: true })
    index('')
  }
  if (isSerial) {
    column.isUnsigned = true
    makeSerial()
  }
  let after: string | null | undefined
  while (!tokens.isAtEnd && !tokens.isAt('PARTITION BY')) {
    if (tokens.take('SERIAL DEFAULT VALUE')) makeSerial()
    else if (tokens.take('UNIQUE KEY', 'UNIQUE')) index('')
    else if (tokens.take('PRIMARY KEY', 'KEY')) index(PRIMARY)
    else if (tokens.take('FIRST')) after = null
    else if (tokens.take('AFTER')) after = tokens.name()
    else readAttribute(tokens, column)
  }
  return { column, indexes, after }
}

function parseType(tokens: TokenCursor, { isMariaDb, mode }: Dialect): Omit<MySqlColumn, 'name'> {
  const isNational = tokens.isAt(...NCHAR_SYNONYMS, ...NVARCHAR_SYNONYMS)
  const type = parseTypeName(tokens, mode)
  const items = tokens.group() ?? []
  // The server strips trailing spaces.
  if (type === 'enum' || type === 'set') {
    return { type, labels: items.map((item) => parseLabel(item).replace(/ +$/, '')) }
  }
  const [length, scale] = items.map((item) => Number(item.next()?.text))
  if (type === 'float' && scale === undefined) return { type: (length ?? 0) > 24 ? 'double' : 'float' }
  if (type === 'decimal') return { type, length: length === 0 ? 10 : (length ?? 10), scale: scale ?? 0 }
  // MariaDB stores JSON as a string.
  if (type === 'json' && isMariaDb) return { type, charset: 'utf8mb4' }
  const isSized = type === 'char' || type === 'binary' || type === 'bit'
  return { type, length: length ?? (isSized ? 1 : undefined), scale, ...(isNational ? { charset: 'utf8mb3' } : {}) }
}

function parseTypeName(tokens: TokenCursor, mode: number): string {
  if (tokens.take('REAL')) return (mode & SqlMode.realAsFloat) === 0 ? 'double' : 'float'
  return TYPE_SYNONYMS.find(([, phrases]) => tokens.take(...phrases))?.[0] ?? tokens.name().toLowerCase()
}

function parseLabel(tokens: TokenCursor): string {
  const { kind, text } = parseLiteral(tokens)!
  return kind === 'bytes' ? Buffer.from(text, 'latin1').toString() : text
}

/** Attributes that change no value are skipped. */
function readAttribute(tokens: TokenCursor, column: ColumnDraft): void {
  const charset = parseCharset(tokens)
  if (charset !== null) {
    column.charset = charset === '' ? column.charset : charset
  } else if (tokens.take('ASCII')) {
    column.charset = 'latin1'
  } else if (tokens.take('UNICODE')) {
    column.charset = 'ucs2'
  } else if (tokens.take('BYTE')) {
    column.charset = 'binary'
  } else if (tokens.take('UNSIGNED', 'ZEROFILL')) {
    column.isUnsigned = true
  } else if (tokens.take('NOT NULL')) {
    column.isRequired = true
  } else if (tokens.take('AUTO_INCREMENT')) {
    Object.assign(column, { isRequired: true, isAutoIncremented: true })
  } else if (tokens.take('AS')) {
    column.isGenerated = true
  } else if (tokens.take('DEFAULT')) {
    column.default = parseLiteral(tokens)
  } else {
    // The token after these may look like an attribute.
    tokens.take('SET', 'REFERENCES', 'CONSTRAINT', 'COLUMN_FORMAT', 'STORAGE', '.')
    tokens.next()
  }
}

/** Parses a character set or collation, or returns null. Empty if the collation applies to several character sets. */
export function parseCharset(tokens: TokenCursor): string | null {
  const isCollation = tokens.take('COLLATE')
  if (!isCollation && !tokens.take('CHARACTER SET', 'CHAR SET', 'CHARSET')) return null
  tokens.take('=')
  const name = tokens.name().toLowerCase().split('_')[0]!
  return isCollation && (name === 'default' || name.startsWith('uca')) ? '' : name
}

const NOW_SYNONYMS = ['CURRENT_TIMESTAMP', 'NOW', 'LOCALTIME', 'LOCALTIMESTAMP']

/** undefined: NULL or an expression. */
export function parseLiteral(tokens: TokenCursor): Literal | undefined {
  if (tokens.take(...NOW_SYNONYMS)) return { kind: 'now', text: '' }
  if (tokens.take('TRUE')) return { kind: 'number', text: '1' }
  if (tokens.take('FALSE')) return { kind: 'number', text: '0' }
  const sign = tokens.take('-') ? '-' : ''
  tokens.take('+', 'N', 'DATE', 'TIME', 'TIMESTAMP')
  if (tokens.peek()?.kind === 'word' && tokens.peek()!.text.startsWith('_')) tokens.next()
  const token = tokens.next()
  if (token?.kind === 'number' || token?.kind === 'bytes') return { kind: token.kind, text: sign + token.text }
  if (token?.kind !== 'string') return undefined
  let { text } = token
  while (tokens.peek()?.kind === 'string') text += tokens.next()!.text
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
