import type { FieldPacket } from 'mysql2'
import type { FieldDef } from 'pg'
import { expect, it } from 'vitest'
import { toJson } from '../../converters/json-value.ts'
import type { Column } from './database.ts'
import { columnOf as mysqlColumn } from './mysql-columns.ts'
import { columnOf as postgresColumn } from './postgres-columns.ts'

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
  for (const type of [DATE, TIMESTAMP]) expect(() => json(postgres(type), 'infinity')).toThrow('cannot hold')
  for (const text of ['25:00:00', '-01:00:00']) expect(() => json(mysql(11), text)).toThrow('cannot hold')
})
