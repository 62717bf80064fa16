import { expect, it } from 'vitest'
import { typeOf } from './postgres-types.ts'

const MODES = { 'decimal.handling.mode': 'precise', 'binary.handling.mode': 'bytes', 'time.precision.mode': 'adaptive' }

function read(name: string, text: string, modifier: number = -1, modes: Partial<typeof MODES> = {}): unknown {
  return typeOf({ name, modifier, labels: null, element: null }, { ...MODES, ...modes }).read(text)
}

it.each([
  ['timestamp', '2026-02-03 12:34:56.5', 1_770_122_096_500_000],
  ['timestamp', '1969-12-31 23:59:59.999999', -1],
  ['date', '1969-12-31', -1],
  ['time', '24:00:00', 86_400_000_000],
  ['timestamptz', '2026-02-03 12:34:56+05:30', '2026-02-03T07:04:56.000000Z'],
  ['timetz', '00:30:00.25+01', '23:30:00.25Z'],
  ['interval', 'P-1DT-0.5S', -86_400_500_000],
  ['varbit', '101', Buffer.from([5])],
  ['money', '-$1,234.50', '-1234.50'],
  ['int8', '9007199254740993', 9007199254740993n],
])('reads %s %s', (name, text, value) => {
  expect(read(name, text)).toEqual(value)
})

it('reads arrays with quotes, commas and nulls', () => {
  const type = typeOf({ name: '_text', modifier: -1, labels: null, element: 'text' }, MODES)
  expect(type.read('{a,NULL,"NULL","b, \\"c\\" \\\\",""}')).toEqual(['a', null, 'NULL', 'b, "c" \\', ''])
})

it('refuses arrays with two dimensions', () => {
  const type = typeOf({ name: '_int4', modifier: -1, labels: null, element: 'int4' }, MODES)
  expect(() => type.read('{{1,2},{3,4}}')).toThrow('more than one dimension')
})

it('gives decimals and times the form that the settings ask for', () => {
  expect(read('numeric', '1.50', -1, { 'decimal.handling.mode': 'string' })).toBe('1.50')
  expect(read('numeric', '1.50', -1, { 'decimal.handling.mode': 'double' })).toBe(1.5)
  expect(read('date', '1970-01-02', -1, { 'time.precision.mode': 'connect' })).toEqual(new Date(86_400_000))
})
