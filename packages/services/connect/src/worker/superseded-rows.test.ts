import type { ConsumerRecord } from '@ottla/client'
import { expect, it } from 'vitest'
import { type Schema, struct } from '../data/schema.ts'
import { SupersededRows, type TopicReader } from './superseded-rows.ts'

const SCHEMAS: Readonly<Record<string, Schema>> = {
  int: struct({ v: { type: 'int32' } }),
  text: struct({ v: { type: 'string' } }),
  wide: struct({ v: { type: 'int32' }, w: { type: 'int32' } }),
}

/** `log` lists records as KEY:SCHEMA, and deletes as KEY. Keys in upper case belong to a second partition. */
function topicOf(log: string, maxKeys?: number) {
  const records: ConsumerRecord[] = []
  const recordsOf = (partition: number) => records.filter((record) => record.partition === partition)
  const append = (entries: string): void => {
    for (const [key, schema] of entries.split(' ').map((entry) => entry.split(':'))) {
      const partition = key === key!.toLowerCase() ? 0 : 1
      const position = { partition, offset: recordsOf(partition).length, timestamp: records.length }
      records.push({
        ...position,
        key: Buffer.from(key!),
        value: schema ? Buffer.from(schema) : null,
      } as ConsumerRecord)
    }
  }
  const reader: TopicReader = {
    ranges: async () =>
      [0, 1].map((partition) => ({ topic: 't', partition, from: 0, to: recordsOf(partition).length })),
    read: async (ranges, each) => {
      for (const { partition, from, to } of ranges) await each(recordsOf(partition).slice(from, to))
    },
    rowOf: async ({ value }) => ({ valueSchema: SCHEMAS[String(value)]! }),
  }
  const superseded = new SupersededRows(reader, maxKeys)
  const written = async (partition: number, from = 0): Promise<string> => {
    const rows: string[] = []
    for (const record of recordsOf(partition).slice(from)) {
      const schema = SCHEMAS[String(record.value)]
      if (schema && !(await superseded.includes(record, schema))) rows.push([record.key, record.value].join(':'))
    }
    return rows.join(' ')
  }
  append(log)
  return { append, written }
}

it.for([1, 4, 100])('skips an outdated row only if its key has a later record, with room for %i keys', async (keys) => {
  const { written } = topicOf('a:int b:int c:int a:int d:int b d:text a:text a:text', keys)
  expect(await written(0)).toBe('c:int d:text a:text a:text')
})

it('keeps every row when a column is added', async () => {
  expect(await topicOf('a:int a:wide').written(0)).toBe('a:int a:wide')
})

it('finds the newest row in another partition, behind many deletes', async () => {
  expect(await topicOf(`a:int a A:text${' B'.repeat(200)}`).written(0)).toBe('')
})

it('skips the backlog of one partition once another reveals a migration', async () => {
  const { append, written } = topicOf('a:int')
  expect(await written(0)).toBe('a:int')
  append('A:int a:text A:text')
  expect(await written(0, 1)).toBe('a:text')
  expect(await written(1)).toBe('A:text')
})
