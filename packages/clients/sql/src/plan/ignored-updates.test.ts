import type { Kafka } from '@ottla/client'
import { expect, it } from 'vitest'
import { recordsOf, startScript } from '../script.test-support.ts'

const TABLES = `
  create table tellers (tid string primary key, bid string, balance int) with (kafka_topic = 'tellers', value_format = 'json');
  create table history (id string primary key, tid string, delta int, note string) with (kafka_topic = 'history', value_format = 'json');`
const CHILDREN = 50

async function start(select: string) {
  const { kafka, script } = await startScript({ tellers: 1, history: 1 })
  const write = async (topic: string, rows: Record<string, object>): Promise<void> => {
    const records = Object.entries(rows).map(([key, row]) => ({ key, value: JSON.stringify(row) }))
    await kafka.producer().sendBatch(topic, records)
    await script.caughtUp()
  }
  await write('tellers', { t: { bid: 'north', balance: 0 } })
  await script.run(`${TABLES} create table flow as ${select};`)
  await write('history', Object.fromEntries(Array.from({ length: CHILDREN }, (_, n) => [n, { tid: 't', delta: 1 }])))
  return { kafka, script, write }
}

/** The records of the result, and of the topics through which the sides of the join talk. */
async function joinWork(kafka: Kafka): Promise<number> {
  const topics = (await kafka.admin().topics.list()).filter(({ name }) => /^FLOW$|-subscription-.*-topic$/.test(name))
  const ends = await kafka.admin().offsets.list(
    topics.map(({ name }) => name),
    'end',
  )
  return ends.reduce((sum, { offset }) => sum + offset, 0)
}

it.each([
  'select t.bid, sum(h.delta) as total from history h join tellers t on h.tid = t.tid group by t.bid',
  'select t.bid, sum(h.delta) as total from tellers t join history h on h.tid = t.tid group by t.bid',
  'select h.id, t.bid from history h join tellers t on h.tid = t.tid',
  'select h.id, t.bid from history h left join tellers t on h.tid = t.tid',
  'select h.id, t.bid from tellers t join history h on h.tid = t.tid',
])('joins no children again for an unused column: %s', async (select) => {
  const { kafka, script, write } = await start(select)
  const before = await joinWork(kafka)
  await write('tellers', { t: { bid: 'north', balance: 1 } })
  if (select.includes('group by')) await write('history', { 0: { tid: 't', delta: 1, note: 'unused' } })
  expect(await joinWork(kafka)).toBe(before)
  await write('tellers', { t: { bid: 'south', balance: 1 } })
  const rows = await script.run('select * from flow')
  expect(rows.map((row) => row['BID'])).toEqual(Array(select.includes('group by') ? 1 : CHILDREN).fill('south'))
})

it.each([
  'select * from history h join tellers t on h.tid = t.tid',
  'select h.id, t.rowoffset as position from history h join tellers t on h.tid = t.tid',
  'select h.id, h.delta from history h join tellers t on h.tid = t.tid where t.balance = 0',
])('joins them again if the update matters: %s', async (select) => {
  const { kafka, write } = await start(select)
  const before = (await recordsOf(kafka, 'FLOW')).length
  await write('tellers', { t: { bid: 'north', balance: 1 } })
  expect((await recordsOf(kafka, 'FLOW')).length - before).toBe(CHILDREN)
})
