// Each type of MySQL with its extreme values, in each handling mode.
import type { MariaDb } from '../servers/mariadb.ts'
import { KNOWN_DIFFERENCES } from './mysql-differences.ts'
import type { Comparison, Run } from './same-values.ts'

const LAST = 999_999
const each = (types: string, values: readonly string[]) =>
  Object.fromEntries(types.split(';').map((type) => [type, values]))
const shape = (text: string, srid = 0): string => `ST_GeomFromText('${text}', ${srid})`
const SIZES = { tinyint: 8n, smallint: 16n, mediumint: 24n, int: 32n, bigint: 64n }
const WORDS = {
  'utf8mb4;utf16;utf16le;utf32;gb18030': 'ä😀',
  'utf8mb3;ucs2;latin1;cp1250;cp1257': 'ä€',
  'latin2;latin5;latin7;macroman': 'äÖ',
  'koi8r;koi8u;cp866;cp1251': 'да',
  'sjis;cp932;ujis;eucjpms;gbk;gb2312;big5;euckr': '日本',
  greek: 'αβ',
  hebrew: 'אב',
  cp1256: 'اب',
  tis620: 'กข',
  ascii: 'a~',
}

/** The first value of each type is also its default. */
const VALUES: Readonly<Record<string, readonly string[]>> = {
  ...Object.fromEntries(
    Object.entries(SIZES).flatMap(([type, bits]) => [
      [type, ['1', `${-(2n ** (bits - 1n))}`, `${2n ** (bits - 1n) - 1n}`]],
      [`${type} unsigned`, ['1', '0', `${2n ** bits - 1n}`]],
    ]),
  ),
  ...each('boolean;tinyint(1);int(5) zerofill;integer;int8', ['1', '0']),
  ...each('float;float(20)', ['1.5', '0.1', '1.2345678', '-3.4e38', '1.2e-38']),
  ...each('double;real;float(30)', ['1.5', '0.1', '1.7976931348623157e308', '-2.3e-308']),
  ...each('float(7,3);double(7,3);decimal(7,3);numeric(7,3) unsigned', ['1.5', '0.001', '9999.999']),
  decimal: ['1', '-9999999999'],
  'decimal(65,30)': ['1.5', `-${'9'.repeat(35)}.${'9'.repeat(30)}`, '0', '1e-30'],
  bit: [`b'1'`, '0'],
  'bit(9)': [`b'101'`, '0', '511', '256'],
  'bit(64)': [`b'101'`, '0', '18446744073709551615'],
  year: ['2026', '1901', '2155', '0'],
  date: [`'2026-02-03'`, `'1000-01-01'`, `'9999-12-31'`, `'0001-01-01'`, `'0000-00-00'`, `'2024-00-00'`],
  ...each('datetime;datetime(3);datetime(6)', [
    `'2026-02-03 12:34:56'`,
    `'1969-12-31 23:59:58.123456'`,
    `'9999-12-31 23:59:59.1'`,
    `'1000-01-01'`,
    `'0000-00-00'`,
    `'2024-01-00'`,
  ]),
  ...each('timestamp;timestamp(2);timestamp(6)', [
    `'2026-02-03 12:34:56'`,
    `'1970-01-01 00:00:01'`,
    `'2038-01-19 03:14:07.1'`,
    `'0000-00-00'`,
  ]),
  ...each('time;time(1);time(6)', [`'12:34:56'`, `'838:59:59'`, `'-838:59:59'`, `'-00:00:01.25'`, `'23:59:59.123456'`]),
  ...each('char(4);varchar(300);nchar(4);tinytext;text;mediumtext;longtext;long varchar', [`'ä''b'`, `''`, `' a '`]),
  ...each('binary(3);varbinary(3);tinyblob;blob;mediumblob;longblob;char(3) charset binary', [
    `'a'`,
    `''`,
    `x'00ff00'`,
  ]),
  ...Object.fromEntries(
    Object.entries(WORDS).flatMap(([names, word]) =>
      names.split(';').map((name) => [`char(2) charset ${name}`, [`'${word}'`]]),
    ),
  ),
  [`enum('ä','b,c','d''e')`]: [`'ä'`, '2', '3', `'none'`],
  [`set('a','b','ç')`]: [`'a,b'`, `''`, '7'],
  [`set(${Array.from({ length: 64 }, (_, at) => `'m${at}'`).join()})`]: [`'m1'`, `'m0,m63'`],
  json: [`'{"a": [1, 2.5, "ä"]}'`, `'null'`, `'18446744073709551615'`, `'[1e100, -0.0, 1e-5, 12345678.5]'`],
  point: [shape('POINT(1 -2.5)'), shape('POINT(1 2)', 4326)],
  linestring: [shape('LINESTRING(0 0, 1 1)')],
  polygon: [shape('POLYGON((0 0, 1 0, 1 1, 0 0))')],
  multipoint: [shape('MULTIPOINT(0 0, 1 1)')],
  multilinestring: [shape('MULTILINESTRING((0 0, 1 1))')],
  multipolygon: [shape('MULTIPOLYGON(((0 0, 1 0, 1 1, 0 0)))')],
  ...each('geometry;geometrycollection', [
    shape('GEOMETRYCOLLECTION(POINT(1 2))', 3857),
    shape('GEOMETRYCOLLECTION EMPTY'),
  ]),
}

const TYPES = Object.keys(VALUES)
const ROWS = Math.max(...Object.values(VALUES).map(({ length }) => length))
const nameOf = (type: string): string => `\`${type.slice(0, 26).replaceAll(/[ ',]/g, '_')}\``
const hasDefault = (type: string): boolean => !/text|blob|long|json/.test(type) && !VALUES[type]![0]!.startsWith('ST_')

/** What follows the type in each table. */
const TABLES: Readonly<Record<string, (type: string) => string>> = {
  extremes: () => 'NULL',
  required: () => 'NOT NULL',
  defaults: (type) => (hasDefault(type) ? `DEFAULT ${VALUES[type]![0]}` : ''),
}

function create(name: string, suffix: (type: string) => string): string {
  return `CREATE TABLE ${name} (id int PRIMARY KEY, ${TYPES.map((type) => `${nameOf(type)} ${type} ${suffix(type)}`).join()});`
}

/** A type with few values has NULL or its first value in the later rows. */
function insert(name: string, lastId: number): string {
  const valueOf = (type: string, at: number): string =>
    VALUES[type]![at] ?? (name.endsWith('required') ? VALUES[type]![0]! : 'NULL')
  const rows = Array.from(
    { length: ROWS + 1 },
    (_, at) => `(${lastId - ROWS + at}, ${TYPES.map((type) => valueOf(type, at)).join()})`,
  )
  return `INSERT INTO ${name} VALUES ${rows.join()};`
}

/** The connectors know the tables with `late_` only from their statements in the log. */
const NAMES = Object.keys(TABLES).flatMap((name) => [name, `late_${name}`])
const SESSION = `SET NAMES utf8mb4, sql_mode = '';`

const MODES: Readonly<Record<string, Run['settings']>> = {
  plain: {},
  strings: {
    'decimal.handling.mode': 'string',
    'binary.handling.mode': 'hex',
    'bigint.unsigned.handling.mode': 'precise',
    'enable.time.adjuster': 'false',
  },
  connect: { 'decimal.handling.mode': 'double', 'binary.handling.mode': 'base64', 'time.precision.mode': 'connect' },
  iso: { 'binary.handling.mode': 'base64-url-safe', 'time.precision.mode': 'isostring' },
}

/** Only a column that allows NULL can leave out a time that is not a time of day. */
const RUNS: readonly Run[] = Object.entries(MODES).map(([name, mode]) => {
  const topics = NAMES.filter((table) => !('time.precision.mode' in mode) || !table.endsWith('required')).map(
    (table) => `shop.${table}`,
  )
  return {
    name,
    topics,
    settings: { ...mode, 'table.include.list': topics.join(), 'event.converting.failure.handling.mode': 'warn' },
  }
})

export function mySqlComparison({ sql, changes }: MariaDb, bootstrap: string): Comparison {
  const tables = Object.entries(TABLES)
  return {
    sql,
    jars: 'debezium-mysql-3.7.1',
    before: `${SESSION} SET GLOBAL time_zone = '+09:00'; ${tables.map(([name, suffix]) => create(name, suffix) + insert(name, 100)).join('')}`,
    changes: [
      SESSION + tables.map(([name, suffix]) => create(`late_${name}`, suffix)).join(''),
      SESSION + tables.map(([name]) => insert(`late_${name}`, LAST)).join(''),
      'SET GLOBAL binlog_row_metadata = FULL',
      SESSION + tables.map(([name]) => insert(name, LAST)).join(''),
    ],
    last: LAST,
    followers: `SELECT count(*) FROM information_schema.processlist WHERE command LIKE 'Binlog Dump%'`,
    runs: RUNS,
    settings: (name, number) => ({
      ...changes,
      'database.server.id': String(100 + number),
      'database.connectionTimeZone': 'Asia/Tokyo',
      'schema.history.internal.kafka.bootstrap.servers': bootstrap,
      'schema.history.internal.kafka.topic': `history-${name}`,
    }),
    known: KNOWN_DIFFERENCES,
  }
}
