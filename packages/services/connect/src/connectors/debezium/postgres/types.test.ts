import { expect, it } from 'vitest'
import type { Props } from '../../../config/read.ts'
import { contextOf } from '../capture.test-support.ts'
import type { CapturedColumn } from '../envelope.ts'
import { NotFiniteError } from '../types.ts'
import { capturedColumn } from './columns.ts'
import { postgresConfig } from './config.ts'
import { resolveColumnType, type TypeName } from './types.ts'

const modesOf = (settings: Props = {}) => ({ ...contextOf(postgresConfig, settings).config, moneyScale: 2 })

/** `int4[]` is an array, and `time(3)` has a modifier. */
function named(type: string): TypeName {
  if (type.endsWith('[]')) return { name: '_', modifier: -1, labels: null, element: named(type.slice(0, -2)) }
  const [name, modifier = '-1'] = type.split(/[()]/)
  return { name: name!, modifier: Number(modifier), labels: null, element: null }
}

function columnOf(typeName: string, settings: Props = {}, expression: string | null = null): CapturedColumn {
  const type = named(typeName)
  const column = { name: 'a', type, typeName: type.name!, isRequired: false, default: expression, lacksOldValue: false }
  return capturedColumn(column, resolveColumnType(type, modesOf(settings))!, 'ab')
}

const PRICE = `numeric(${(10 << 16) + 2 + 4})`

it.each([
  ['timestamp', '2026-02-03 12:34:56.5', 1_770_122_096_500_000],
  ['timestamp', '1969-12-31 23:59:59.999999', -1],
  ['date', '1969-12-31', -1],
  ['date', '5874897-12-31', 2_145_042_905],
  ['time', '24:00:00', 86_400_000_000],
  ['timestamptz', '2026-02-03 12:34:56+05:30', '2026-02-03T07:04:56.000000Z'],
  ['timestamptz(0)', '294276-12-31 23:59:59+00', '+294276-12-31T23:59:59Z'],
  ['timestamptz(2)', '0044-03-15 00:00:00.5+00 BC', '-0043-03-15T00:00:00.50Z'],
  ['timetz', '00:30:00.25+01', '23:30:00.25Z'],
  ['interval', 'P-1DT-0.5S', -86_400_500_000],
  ['varbit', '101', Buffer.from([5])],
  ['money', '-$1,234.50', '-1234.50'],
  ['money', '(1.234,50 €)', '-1234.50'],
  ['int8', '9007199254740993', 9007199254740993n],
  ['numeric', '-100.50', { scale: 1, value: Buffer.from('fc13', 'hex') }],
  ['hstore', '"a"=>"1", "b \\"c\\""=>NULL, "NULL"=>"=>"', '{"a":"1","NULL":"=>","b \\"c\\"":null}'],
  ['text[]', '{a,NULL,"NULL","b, \\"c\\" \\\\",""}', ['a', null, 'NULL', 'b, "c" \\', '']],
  ['int4[]', '[0:1]={1,2}', [1, 2]],
  ['line', '{1,-1,0.5}', { a: 1, b: -1, c: 0.5 }],
  ['geography', '0101000020e6100000', { wkb: Buffer.from('0101000020e6100000', 'hex'), srid: 4326 }],
  ['vector', '[1,2.5]', [1, 2.5]],
])('reads %s %s', (type, text, value) => {
  expect(columnOf(type).read(text)).toEqual(value)
})

it.each([
  ['decimal.handling.mode', 'string', PRICE, '1.50', '1.50'],
  ['decimal.handling.mode', 'string', PRICE, 'NaN', 'NAN'],
  ['decimal.handling.mode', 'double', 'numeric', '-Infinity', Number.NEGATIVE_INFINITY],
  ['time.precision.mode', 'connect', 'date', '1970-01-02', new Date(86_400_000)],
  ['time.precision.mode', 'connect', 'timestamp', '1969-12-31 23:59:59.9995', new Date(-1)],
  ['time.precision.mode', 'isostring', 'timestamp', '2026-02-03 12:00:00.50', '2026-02-03T12:00:00.5Z'],
  ['time.precision.mode', 'nanoseconds', 'time(0)', '00:00:01', 1e9],
  ['binary.handling.mode', 'hex', 'bytea', '\\x01ff', '01ff'],
  ['binary.handling.mode', 'base64-url-safe', 'bytea', '\\xfbff', '-_8='],
  ['interval.handling.mode', 'string', 'interval', 'P1DT-0.5S', 'P0Y0M1DT0H0M-0.5S'],
  ['hstore.handling.mode', 'map', 'hstore', '"a"=>NULL', { a: null }],
])('with %s=%s, reads %s %s', (setting, mode, type, text, value) => {
  expect(columnOf(type, { [setting]: mode }).read(text)).toEqual(value)
})

it('refuses values that their schema cannot hold', () => {
  expect(() => columnOf('int4[]').read('{{1,2},{3,4}}')).toThrow('more than one dimension')
  expect(() => columnOf('interval').read('P178000000Y')).toThrow('is out of range for')
  for (const type of [PRICE, 'numeric']) expect(() => columnOf(type).read('NaN')).toThrow(NotFiniteError)
})

it('does not guess a type', () => {
  for (const type of ['tsquery', 'cube[]', 'constructor']) expect(resolveColumnType(named(type), modesOf())).toBeNull()
})

it.each([
  ['int4[]', [97, 98]],
  ['float8[]', [97, 98]],
  ['text[]', ['ab']],
  ['hstore', '{"ab":"ab"}'],
  ['polygon', { wkb: Buffer.from('ab'), srid: null, extensions: null }],
])('has a placeholder for a large %s', (type, value) => {
  expect(columnOf(type).unavailable).toEqual(value)
})

it.each([
  [PRICE, '1.5', '1.50'],
  [PRICE, '1.555', undefined],
  [PRICE, `'NaN'::numeric`, undefined],
  ['numeric', '1.5', undefined],
  ['int4[]', `'{}'::integer[]`, undefined],
  ['int4', '1.5', undefined],
  ['int4', `nextval('a'::regclass)`, 0],
  ['int4', '(1 + 2)', undefined],
  ['text', `'it''s'::text`, "it's"],
])('gives %s with the default %s the default %s', (type, expression, value) => {
  expect(columnOf(type, {}, expression).schema.default).toEqual(value)
})
