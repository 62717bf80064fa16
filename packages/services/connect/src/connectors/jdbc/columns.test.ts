import type { FieldPacket } from 'mysql2'
import type { FieldDef } from 'pg'
import { expect, it } from 'vitest'
import { readConfig } from '../../config/read.ts'
import { toJson } from '../../converters/json-value.ts'
import type { Column } from './database.ts'
import { columnOf as mysqlColumn } from './mysql-columns.ts'
import { columnOf as postgresColumn } from './postgres-columns.ts'
import { sourceConfig } from './source-config.ts'
import { mappedColumn } from './source-values.ts'
import { DatabaseZone } from './times.ts'

const mysql = (columnType: number): Column =>
  mysqlColumn({ name: 'c', columnType, characterSet: 63, decimals: 0, flags: 0 } as unknown as FieldPacket)
const postgres = (dataTypeID: number): Column =>
  postgresColumn({ name: 'c', dataTypeID, dataTypeModifier: -1 } as FieldDef)
const json = ({ schema, read }: Column, raw: unknown): unknown => toJson(schema, read(raw), { decimals: 'NUMERIC' })
const [DATE, TIMESTAMP, ZONED] = [1082, 1114, 1184]

it('reads JSON of MySQL as a string', () => {
  expect(json(mysql(245), Buffer.from('{"a":"ü"}'))).toBe('{"a":"ü"}')
})

it.each([
  [DATE, '2026-01-31', 20_484],
  [DATE, '0044-03-15 BC', -735_160],
  [TIMESTAMP, '1969-12-31 23:59:59.999999', -1],
  [ZONED, '12026-01-01 00:00:00.5+00', 317_336_745_600_500],
])('reads the time %s %s of PostgreSQL', (type, text, value) => {
  expect(json(postgres(type), text)).toBe(value)
})

it('refuses times that the schema cannot hold', () => {
  for (const type of [DATE, TIMESTAMP]) expect(() => json(postgres(type), 'infinity')).toThrow('out of range')
  for (const text of ['25:00:00', '-01:00:00']) expect(() => json(mysql(11), text)).toThrow('out of range')
})

function mapped(column: Column, props: Record<string, string>, raw: string): unknown {
  const config = readConfig(sourceConfig, { 'connection.url': '', mode: 'bulk', ...props })
  return json(mappedColumn(column, config, new DatabaseZone(config['db.timezone'])), raw)
}

it.each([
  [TIMESTAMP, 'Europe/Berlin', '2026-07-01 02:00:00', '2026-07-01T00:00:00Z'],
  [TIMESTAMP, 'Europe/Berlin', '2026-03-29 01:59:00', '2026-03-29T00:59:00Z'],
  [TIMESTAMP, 'Europe/Berlin', '2026-10-25 02:30:00', '2026-10-25T01:30:00Z'],
  [TIMESTAMP, 'GMT-5', '2026-01-01 00:00:00', '2026-01-01T05:00:00Z'],
  [ZONED, 'Asia/Tokyo', '2026-01-01 00:00:00+00', '2026-01-01T00:00:00Z'],
  [DATE, 'Asia/Tokyo', '1970-01-01', '1970-01-01T00:00:00Z'],
  [1083, 'Asia/Tokyo', '08:00:00', '1970-01-01T23:00:00Z'],
])('reads the type %s in %s: %s', (type, zone, text, instant) => {
  expect(mapped(postgres(type), { 'db.timezone': zone }, text)).toBe(Date.parse(instant))
})

it.each([
  ['micros_long', 1_000_002],
  ['nanos_string', '1000002000'],
  ['nanos_iso_datetime_string', '1970-01-01T00:00:01.000002000'],
])('keeps the µs with timestamp.granularity=%s', (granularity, value) => {
  expect(mapped(postgres(TIMESTAMP), { 'timestamp.granularity': granularity }, '1970-01-01 00:00:01.000002')).toBe(
    value,
  )
})
