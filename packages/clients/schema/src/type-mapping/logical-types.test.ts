import { expect, it } from 'vitest'
import { LogicalType } from './connect-schema.ts'
import { readTimeNanos, readVariableDecimal, semanticTypeOf, VARIABLE_SCALE_DECIMAL } from './index.ts'

const nanos = (text: string): bigint => BigInt(Date.parse(text)) * 1_000_000n

it.each([
  ['Date', -1, 'date', nanos('1969-12-31')],
  ['IsoDate', '2026-02-03Z', 'date', nanos('2026-02-03')],
  ['MicroTime', 1, 'time', 1000n],
  ['ZonedTime', '24:00:00Z', 'time', nanos('1970-01-02')],
  ['MicroTimestamp', 2n ** 60n, 'timestamp', 2n ** 60n * 1000n],
  ['ZonedTimestamp', '2026-02-03T12:00:00.000001+05:30', 'timestamp', nanos('2026-02-03T06:30Z') + 1000n],
  ['ZonedTimestamp', '-0043-03-15T00:00:00Z', 'timestamp', nanos('-000043-03-15')],
  ['ZonedTimestamp', '+12026-01-01T00:00:00Z', 'timestamp', nanos('+012026-01-01')],
  ['ZonedTimestamp', 'infinity', 'timestamp', 9_223_372_036_825_200_000_000n],
  ['ZonedTimestamp', '2026-02-30T00:00:00Z', 'timestamp', null],
  ['ZonedTimestamp', 'Z', 'timestamp', null],
])("reads Debezium's %s %s", (name, value, kind, expected) => {
  const schema = { name: `io.debezium.time.${name}` }
  expect(semanticTypeOf(schema)).toEqual({ kind, isZoned: name.startsWith('Zoned') })
  expect(readTimeNanos(schema, value)).toBe(expected)
})

it('distinguishes decimals with a fixed and a variable scale', () => {
  expect(semanticTypeOf({ name: LogicalType.decimal, parameters: { scale: '2' } })).toEqual({
    kind: 'decimal',
    scale: 2,
  })
  expect(semanticTypeOf({ name: VARIABLE_SCALE_DECIMAL })).toEqual({ kind: 'decimal' })
  expect(String(readVariableDecimal({ scale: 3, value: Buffer.of(0xff) }))).toBe('-0.001')
  expect(readVariableDecimal({ scale: 3 })).toBeNull()
})
