// Tables with a column for each type of PostgreSQL, and their extreme values.

const NUMERIC = ['-12.50', '0', 'NaN']
const WORDS = ['größer 😀', '', 'NULL', ' a,"b"\\{\n']
const STAMPS = ['2026-02-03 12:34:56.123456', '1969-12-31 23:59:59.9994', '1500-01-01', '12026-01-01', '0044-03-15 BC']
const ENDLESS = ['infinity', '-infinity']
const CLOCKS = ['12:34:56.123456', '00:00', '23:59:59.999', '24:00']

/** The first value of each type is an ordinary one. Each type also has a column with an array of it. */
const VALUES: Readonly<Record<string, readonly string[]>> = {
  bool: ['t', 'f'],
  int2: ['7', '-32768', '32767'],
  int4: ['7', '-2147483648', '2147483647'],
  int8: ['7', '-9223372036854775808', '9223372036854775807', '9007199254740993'],
  oid: ['7', '4294967295'],
  float4: ['0.1', '3.4028235e38', '1.2e-38', 'NaN', 'Infinity', '-Infinity'],
  float8: ['0.1', '1.7976931348623157e308', '5e-324', 'NaN', 'Infinity', '-Infinity'],
  numeric: [...NUMERIC, 'Infinity', '-Infinity', '1e40', '1e-40', '100'],
  'numeric(10,2)': [...NUMERIC, '99999999.99'],
  'numeric(40)': [...NUMERIC, '9'.repeat(40)],
  'numeric(3,-2)': ['1200', '-99900'],
  money: ['12.50', '-0.01', '92233720368547758.07', '-92233720368547758.08'],
  text: WORDS,
  'varchar(12)': WORDS,
  'char(12)': WORDS,
  '"char"': ['a'],
  name: WORDS,
  citext: WORDS,
  bytea: ['\\x00fbff', '\\x'],
  bit: ['1', '0'],
  'bit(12)': ['101010101010', '000000000000', '000000000001'],
  varbit: ['101', '0', '1'.repeat(70)],
  'varbit(1)': ['1', '0'],
  date: ['2026-02-03', '1969-12-31', '1500-01-01', '0044-03-15 BC', '12026-01-01', '5874897-12-31', ...ENDLESS],
  time: CLOCKS,
  'time(0)': CLOCKS,
  'time(3)': CLOCKS,
  timetz: ['12:34:56.5+02', '00:30-15:59', '24:00+00'],
  timestamp: [...STAMPS, ...ENDLESS, '294276-12-31 23:59:59'],
  'timestamp(0)': [...STAMPS, ...ENDLESS],
  'timestamp(3)': [...STAMPS, ...ENDLESS],
  timestamptz: [...STAMPS, ...ENDLESS, '2026-02-03 00:00+05:30', '294276-12-31 23:59:59'],
  'timestamptz(0)': STAMPS,
  'timestamptz(2)': STAMPS,
  interval: ['1 year 2 months 3 days 04:05:06.5', '0', '-1 day -0.000001 s', '1 month -100 hours', '178000000 years'],
  uuid: ['00112233-4455-6677-8899-aabbccddeeff'],
  json: ['{"a": 12345678901234567890}', 'null'],
  jsonb: ['{"b": [1.50], "a": "ü"}', 'null'],
  xml: ['<a b="c">ü</a>'],
  hstore: ['a=>1', '', '"a \\"b\\""=>NULL', 'b=>"=>", a=>"\\\\"'],
  ltree: ['a.b', ''],
  tsvector: ['a:1 b'],
  isbn: ['1-234-56789-X'],
  inet: ['10.0.0.1', '::1/64'],
  cidr: ['10.0.0.0/8'],
  macaddr: ['08:00:2b:01:02:03'],
  macaddr8: ['08:00:2b:01:02:03:04:05'],
  int4range: ['[1,5)', 'empty', '(,)'],
  int8range: ['[1,9223372036854775807)'],
  numrange: ['[1.50,2]'],
  daterange: ['[2026-01-01,infinity)'],
  tsrange: ['[2026-01-01 12:00,)'],
  tstzrange: ['[2026-01-01 12:00+02,)'],
  point: ['(1.5,-2)', '(1e300,1e-300)'],
  line: ['{1,-1,0.5}'],
  lseg: ['[(0,0),(1,2)]'],
  box: ['(1,2),(0,0)'],
  path: ['[(0,0),(1,2),(3,1)]', '((0,0),(1,2))'],
  polygon: ['((0,0),(1,2),(3,1))'],
  circle: ['<(1,2),3>'],
  mood: ['glad', 'so so'],
  amount: ['5'],
  stock: ['5'],
  price: ['1.50'],
  sizes: ['{1,2}'],
  pair: ['(1,a)'],
  int4multirange: ['{[1,5)}'],
  tsquery: ['a & b'],
  pg_lsn: ['1/2'],
  jsonpath: ['$.a'],
  cube: ['(1,2)'],
}

export interface Column {
  readonly name: string
  readonly type: string
  /** In SQL. */
  readonly values: readonly string[]
}

const literal = (text: string): string => `'${text.replaceAll("'", "''")}'`

export const COLUMNS: readonly Column[] = Object.entries(VALUES).flatMap(([type, texts]) => {
  const name = type.replaceAll('"', '_')
  const first = `${literal(texts[0]!)}::${type}`
  const arrays = [`ARRAY[${first}]`, `ARRAY[${first}, NULL]`, `'{}'`]
  const scalar = { name, type, values: texts.map(literal) }
  // Debezium takes an array of bits for one boolean.
  return type === 'sizes' || type.startsWith('bit')
    ? [scalar]
    : [scalar, { name: `${name}[]`, type: `${type}[]`, values: arrays }]
})

const SCALARS = COLUMNS.filter(({ type }) => !type.endsWith('[]') || type === 'int4[]')
const ROWS = Math.max(...COLUMNS.map(({ values }) => values.length)) + 1
/** Rows of the log have this much more in `id` than the same rows of the snapshot. */
export const IN_LOG = 100
/** The `id` of the last row of each table. */
export const LAST = 999

const create = (table: string, columns: readonly Column[], more: (column: Column) => string): string =>
  `CREATE TABLE ${table} (id int PRIMARY KEY, ${columns.map((one) => `"${one.name}" ${one.type} ${more(one)}`).join()});`
const row = (id: number, at: number, columns = COLUMNS): string =>
  `(${id}, ${columns.map(({ values }) => values[at] ?? 'NULL').join()})`
const rows = (first: number): string => Array.from({ length: ROWS }, (_, at) => row(first + at, at)).join()

const many = (value: string): string => `(SELECT string_agg(${value}, ',') FROM generate_series(1, 3000) AS n)`
/** Values that PostgreSQL stores outside their row. */
const LARGE: readonly Column[] = Object.entries({
  ...Object.fromEntries(
    ['text', 'varchar', 'citext', 'xml', 'bytea', 'tsvector'].map((type) => [type, many(`n || ' '`)]),
  ),
  json: `'[' || ${many('n::text')} || ']'`,
  jsonb: `'[' || ${many('n::text')} || ']'`,
  hstore: many(`n || '=>1'`),
  numeric: `repeat('1', 9000)`,
  varbit: `repeat('1', 40000)`,
  polygon: many(`n || ',1'`),
  ...Object.fromEntries(
    'int2 int4 int8 float8 numeric bool text varchar(12) bytea uuid jsonb date timestamp timestamptz inet mood'
      .split(' ')
      .map((type) => [`${type}[]`, `array_fill(${literal(VALUES[type]![0]!)}::${type}, '{3000}')`]),
  ),
}).map(([type, value]) => ({ name: type, type, values: [`(${value})::${type}`] }))

const FUNCTIONS = `id int PRIMARY KEY, a serial, b bigserial, c timestamptz DEFAULT now(), d date DEFAULT CURRENT_DATE,
  e time DEFAULT localtime, f timestamp(3) DEFAULT CURRENT_TIMESTAMP, g uuid DEFAULT gen_random_uuid(), h text DEFAULT md5('a'),
  i jsonb DEFAULT to_jsonb(1), j bool DEFAULT isfinite(now()), k numeric(5, 2) DEFAULT random(), l int DEFAULT 1 + 2,
  m float8 DEFAULT -1.5, n int8 DEFAULT -1, o varchar DEFAULT NULL::varchar,
  q numeric(5, 2) DEFAULT 1, r interval DEFAULT make_interval(1), s int GENERATED ALWAYS AS (id * 2) STORED`

export const TABLES: readonly string[] = ['extremes', 'required', 'defaults', 'functions', 'large']

export const BEFORE: string = `
CREATE EXTENSION hstore; CREATE EXTENSION citext; CREATE EXTENSION ltree; CREATE EXTENSION isn; CREATE EXTENSION cube;
CREATE TYPE mood AS ENUM ('glad', 'so so'); CREATE TYPE pair AS (a int, b text);
CREATE DOMAIN amount AS int; CREATE DOMAIN stock AS amount; CREATE DOMAIN price AS numeric(6, 2); CREATE DOMAIN sizes AS int[];
${create('extremes', COLUMNS, () => '')}
${create('required', SCALARS, () => 'NOT NULL')}
${create('defaults', SCALARS, ({ values }) => `DEFAULT ${values[0]}`)}
${create('large', LARGE, () => '')}
${LARGE.map(({ name }) => `ALTER TABLE large ALTER "${name}" SET STORAGE EXTERNAL;`).join('')}
CREATE TABLE functions (${FUNCTIONS});
INSERT INTO extremes VALUES ${rows(0)};
INSERT INTO required VALUES ${row(0, 0, SCALARS)};
INSERT INTO defaults VALUES ${row(0, ROWS, SCALARS)};
INSERT INTO functions (id) VALUES (0);`

export const CHANGES: string = `
INSERT INTO extremes VALUES ${rows(IN_LOG)}, ${row(LAST, ROWS)};
DELETE FROM required; INSERT INTO required VALUES ${row(LAST, 0, SCALARS)};
INSERT INTO defaults VALUES ${row(LAST, ROWS, SCALARS)};
INSERT INTO functions (id) VALUES (${LAST});
INSERT INTO large VALUES (0, ${LARGE.map(({ values }) => values[0]).join()}); UPDATE large SET id = 0; INSERT INTO large VALUES (${LAST});`
