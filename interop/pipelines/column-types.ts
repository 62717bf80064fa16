// The column types of generated tables, with their edge values.
import { createHash } from 'node:crypto'

export type Dialect = 'postgres' | 'mariadb'

/** Determines how two values are compared. See `canonical` in rows.ts. */
export type Kind =
  | 'integer'
  | 'decimal'
  | 'float'
  | 'double'
  | 'boolean'
  | 'text'
  | 'bytes'
  | 'date'
  | 'time'
  | 'timestamp'
  | 'timestamptz'
  | 'json'
  | 'array'

export interface ColumnType {
  readonly kind: Kind
  /** For a type that only MariaDB has, this is the type of its copy. */
  readonly postgres: string
  readonly mariadb: string
  readonly only?: Dialect
  /** In the databases' input syntax, with bytes in hexadecimal. The first one serves as the column's default. */
  readonly values: readonly string[]
  /** The result of a compatible migration. */
  readonly wider?: ColumnType
}

function type(
  kind: Kind,
  postgres: string,
  mariadb: string | null,
  values: readonly string[],
  options: Pick<ColumnType, 'only' | 'wider'> = {},
): ColumnType {
  return {
    kind,
    postgres,
    mariadb: mariadb ?? '',
    values,
    ...(mariadb === null ? { only: 'postgres' } : {}),
    ...options,
  }
}

/** Too long and too random for PostgreSQL to store inline. */
const toasted = (seed: string): string => createHash('shake256', { outputLength: 4000 }).update(seed).digest('hex')

const TEXTS = ['none', '', ' padded ', "it's", 'a"b\\c', 'line\nbreak\t', 'Grüße 東京 🎉', 'null', '007']
const MARIADB_ONLY = { only: 'mariadb' } as const

export const BIGINT: ColumnType = type('integer', 'bigint', 'bigint', [
  '7',
  '0',
  '9007199254740993',
  '9223372036854775807',
  '-9223372036854775808',
])
export const INT: ColumnType = type('integer', 'integer', 'int', ['7', '0', '-1', '2147483647', '-2147483648'], {
  wider: BIGINT,
})
export const DECIMAL: ColumnType = type(
  'decimal',
  'numeric(7,2)',
  'decimal(7,2)',
  ['1.50', '0', '-0.01', '99999.99', '-99999.99'],
  {
    wider: type('decimal', 'numeric(14,4)', 'decimal(14,4)', ['1.5', '0.0049', '-9999999999.9999']),
  },
)
export const VARCHAR: ColumnType = type('text', 'varchar(30)', 'varchar(30)', TEXTS, {
  wider: type('text', 'varchar(120)', 'varchar(120)', [...TEXTS, 'w'.repeat(120)]),
})
export const UUID: ColumnType = type('text', 'uuid', 'uuid', [
  '123e4567-e89b-42d3-a456-426614174000',
  '00000000-0000-0000-0000-000000000000',
])
export const DATE: ColumnType = type('date', 'date', 'date', [
  '2024-02-29',
  '1970-01-01',
  '1969-12-31',
  '1000-01-01',
  '9999-12-31',
])
export const TIMESTAMP: ColumnType = type('timestamp', 'timestamp', 'datetime(6)', [
  '2024-02-29 12:34:56.789012',
  '1970-01-01 00:00:00',
  '1969-12-31 23:59:59.999999',
  '9999-12-31 23:59:59.999999',
])
export const TIMESTAMPTZ: ColumnType = type('timestamptz', 'timestamptz', 'timestamp(6)', [
  '2024-03-31 01:30:00.000001',
  '1970-01-01 00:00:01',
  '2038-01-19 03:14:07.999999',
])

/** Run once in each PostgreSQL database. */
export const POSTGRES_TYPE_DEFINITIONS = "CREATE TYPE mood AS ENUM ('ok', 'sad', 'very happy')"

export const COLUMN_TYPES: readonly ColumnType[] = [
  BIGINT,
  INT,
  DECIMAL,
  VARCHAR,
  UUID,
  DATE,
  TIMESTAMP,
  type('integer', 'smallint', 'smallint', ['7', '0', '32767', '-32768'], { wider: INT }),
  type('integer', 'smallint', 'tinyint', ['7', '127', '-128'], MARIADB_ONLY),
  type('integer', 'bigint', 'int unsigned', ['7', '0', '4294967295'], MARIADB_ONLY),
  type('integer', 'integer', 'year', ['2024', '1901', '2155'], MARIADB_ONLY),
  type('decimal', 'numeric(20,0)', 'bigint unsigned', ['7', '0', '18446744073709551615'], MARIADB_ONLY),
  type('decimal', 'numeric(38,10)', 'decimal(38,10)', ['1.5', '-0.0000000001', `${'9'.repeat(28)}.${'9'.repeat(10)}`]),
  type('decimal', 'numeric', null, ['1.5', '0', '-0.000001', '12345678901234567890.123456789']),
  type('float', 'real', 'float', ['1.5', '0', '0.1', '-3.4e38', '16777216']),
  type('double', 'double precision', 'double', [
    '1.5',
    '0',
    '0.30000000000000004',
    '-1.7976931348623157e308',
    '1e-300',
  ]),
  type('boolean', 'boolean', 'boolean', ['1', '0']),
  type('text', 'text', 'text', TEXTS),
  type('text', 'text', 'mediumtext', ['short', toasted('a'), toasted('b'), toasted('c')]),
  type('text', 'char(3)', 'char(3)', ['EUR', 'äöü']),
  type('text', 'mood', "enum('ok','sad','very happy')", ['ok', 'sad', 'very happy']),
  type('text', 'text', "set('a','b','c')", ['a', '', 'a,c'], MARIADB_ONLY),
  type('text', 'inet', null, ['10.0.0.1', '2001:db8::/32']),
  type('bytes', 'bytea', 'blob', ['6162', '', '00ff10', toasted('d')]),
  type('time', 'time', 'time(6)', ['12:34:56.789012', '00:00:00', '23:59:59.999999']),
  type('timestamp', 'timestamp(0)', 'datetime', ['2024-02-29 12:34:56', '1900-01-01 00:00:00']),
  TIMESTAMPTZ,
  type('json', 'jsonb', 'json', [
    '{"a": 1}',
    '[]',
    'null',
    '"text"',
    '{"n": [9007199254740993, null]}',
    `{"long": "${toasted('e')}"}`,
  ]),
  type('array', 'integer[]', null, ['{1,2}', '{}', '{NULL,-2147483648}']),
  type('array', 'text[]', null, ['{a}', '{}', '{"a,b","",NULL,"NULL","q\\"\\\\"}', `{${toasted('f')}}`]),
]
