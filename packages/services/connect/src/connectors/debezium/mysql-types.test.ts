import { expect, it } from 'vitest'
import { BinlogCursor } from './binlog-cursor.ts'
import { readValue } from './binlog-values.ts'
import { typeOf } from './mysql-types.ts'

const MODES = { 'decimal.handling.mode': 'precise', 'binary.handling.mode': 'bytes', 'time.precision.mode': 'adaptive' }
const NONE = { name: 'value', size: null, precision: null, scale: null, digits: null }

function read(type: string, charset: string | null, hex: string, full: string = type): unknown {
  return typeOf({ ...NONE, type, full, charset }, MODES).read(Buffer.from(hex, 'hex').toString('latin1'))
}

it.each([
  ['varchar', 'koi8r', 'd0d2c9d7c5d4', 'привет'],
  ['varchar', 'greek', 'e1e2e3', 'αβγ'],
  ['varchar', 'utf8mb4', 'efbbbf61', '\ufeffa'],
  ['uuid', null, '123e4567e89b12d3a45642665544', '123e4567-e89b-12d3-a456-426655440000'],
  ['inet4', null, '0a00', '10.0.0.0'],
  ['inet6', null, '', '::'],
  ['inet6', null, '00000000000000000000000000000001', '::1'],
  ['inet6', null, '00000000000000000000ffff01020304', '::ffff:1.2.3.4'],
  ['inet6', null, '20010db8000000000001000000002020', '2001:db8::1:0:0:2020'],
])('reads a %s with the character set %s', (type, charset, hex, value) => {
  expect(read(type, charset, hex)).toBe(value)
})

it('refuses a character set that it cannot read', () => {
  expect(() => read('varchar', 'keybcs2', '')).toThrow('the column value has the character set keybcs2')
})

it('reads all 64 members of a set', () => {
  const labels = Array.from({ length: 64 }, (_none, at) => `m${at}`)
  const column = { ...NONE, type: 'set', full: `set('${labels.join("','")}')`, charset: 'latin1' }
  const log = new BinlogCursor(Buffer.from('0100000000000480', 'hex'))
  expect(typeOf(column, MODES).read(readValue({ type: 248, meta: 8 }, log))).toBe('m0,m50,m63')
})
