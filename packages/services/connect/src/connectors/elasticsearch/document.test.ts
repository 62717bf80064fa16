import { expect, it } from 'vitest'
import { readConfig } from '../../config/read.ts'
import type { SinkRecord } from '../../connector.ts'
import { dateSchema, struct } from '../../data/schema.ts'
import { searchConfig } from './config.ts'
import { operationOf } from './document.ts'

it('writes a date in milliseconds, as its mapping expects', () => {
  const day = new Date('2026-03-01')
  const record = { topic: 'goods', offset: 0, key: 'a', value: { day }, valueSchema: struct({ day: dateSchema }) }
  const config = readConfig(searchConfig, { 'connection.url': 'http://localhost:9200' })
  expect(operationOf(config, record as SinkRecord)?.source).toBe(`{"day":${day.getTime()}}`)
})
