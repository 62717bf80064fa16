import type { Kafka } from '@ottla/client'
import { expect, it } from 'vitest'
import type { Redrive, Redrives } from '../team-types.ts'
import { ask, openGuardedConsole } from './team.test-support.ts'
import { TEAM_TOPIC } from './topic.ts'

/** A guard against hanging, not a measurement. */
const LONG = { timeout: 30_000 }

async function setUp() {
  const { url, kafka, allowOnly } = await openGuardedConsole(['orders', 'returns', 'dlq'])
  return {
    url,
    kafka,
    allowOnly,
    fail: async (origin: string, copies = 1) => {
      const record = { value: 'a', partition: 0, headers: { '__dlq.errors.topic': origin } }
      await kafka.producer().sendBatch(
        'dlq',
        Array.from({ length: copies }, () => record),
      )
    },
    redrive: async (body: object = {}) => (await ask(url, 'dlq/redrive', 'POST', body)).body,
    redrives: async (): Promise<readonly Redrive[]> => ((await ask(url, 'dlq/redrives')).body as Redrives).redrives,
  }
}

async function recordsIn(kafka: Kafka, topic: string): Promise<number> {
  return (await kafka.admin().offsets.list(topic, 'end')).reduce((sum, { offset }) => sum + offset, 0)
}

it('remembers the reasons that were redriven, and knows when their records are gone', async () => {
  const { kafka, fail, redrive, redrives } = await setUp()
  await fail('gone')
  await redrive()
  expect(await redrives()).toEqual([])
  expect(await kafka.admin().topics.list()).toHaveLength(3)
  await fail('orders', 2)
  await redrive()
  expect(await redrives()).toMatchObject([{ state: 'done', sent: 2, reasons: ['["orders",null]'], isStillHere: true }])
  await redrive({ target: 'orders', delete: true })
  await fail('orders')
  expect(await redrives()).toMatchObject([
    { sent: 3, what: 'This included all reasons of failure. The target was orders.', isStillHere: false },
    { sent: 2, isStillHere: false },
  ])
})

it('sends only the records that came after an earlier sending', async () => {
  const { kafka, fail, redrive, redrives } = await setUp()
  const only = { origin: 'orders', reason: null }
  await fail('orders', 3)
  await fail('returns')
  await redrive({ only })
  await fail('orders', 2)
  const after = (await redrives())[0]!.id
  await redrive({ only, after })
  expect(await recordsIn(kafka, 'orders')).toBe(5)
  await redrive({ only, after: (await redrives())[0]!.id })
  expect(await recordsIn(kafka, 'orders')).toBe(5)
  // That sending did not include this reason, so its older records would be left out.
  const refused = { error: { code: 'INVALID_REQUEST' } }
  expect(await redrive({ only: { origin: 'returns', reason: null }, after })).toMatchObject(refused)
  expect(await redrive({ after })).toMatchObject(refused)
})

it('has an entry while the records are sent, and their exact number after a cancel', async () => {
  const { url, kafka, fail, redrives } = await setUp()
  await fail('orders', 1000)
  const cancel = new AbortController()
  const request = { method: 'POST', headers: { 'content-type': 'application/json' }, signal: cancel.signal }
  await fetch(`${url}/api/topics/dlq/redrive`, { ...request, body: '{"perSecond":10}' })
  await expect.poll(() => recordsIn(kafka, 'orders'), LONG).toBeGreaterThan(0)
  expect(await redrives()).toMatchObject([{ state: 'started', reasons: null }])
  cancel.abort()
  await expect.poll(redrives, LONG).toMatchObject([{ state: 'stopped' }])
  expect(await redrives()).toMatchObject([{ sent: await recordsIn(kafka, 'orders') }])
})

it('remembers a sending that fails halfway, but none that has sent nothing', async () => {
  const { kafka, allowOnly, fail, redrive, redrives } = await setUp()
  await allowOnly('returns', 'describe')
  await fail('returns')
  expect(await redrive()).toMatchObject({ error: { code: 'TOPIC_AUTHORIZATION_FAILED' } })
  expect(await redrives()).toEqual([])
  await fail('orders', 3)
  expect(await redrive()).toMatchObject({ error: { code: 'TOPIC_AUTHORIZATION_FAILED' } })
  expect(await redrives()).toMatchObject([{ state: 'stopped', sent: 3 }])
  expect(await recordsIn(kafka, 'orders')).toBe(3)
})

it('forgets the redrives of a topic that was deleted and created again', async () => {
  const { kafka, fail, redrive, redrives } = await setUp()
  await fail('orders', 2)
  await redrive()
  await kafka.admin().topics.delete('dlq')
  await kafka.admin().topics.create('dlq')
  await fail('orders')
  await expect.poll(redrives, LONG).toEqual([])
  await redrive()
  expect(await redrives()).toMatchObject([{ sent: 1 }])
  // Each sending has two records. The fifth one deletes the old entry.
  expect(await recordsIn(kafka, TEAM_TOPIC)).toBe(5)
})

it('sends the records back if it may not store that, and says so', async () => {
  const { url, kafka, allowOnly, fail, redrive } = await setUp()
  await allowOnly(TEAM_TOPIC)
  await fail('orders')
  const notStored = expect.stringContaining(`WRITE for the topic ${TEAM_TOPIC}`) as string
  expect(await redrive()).toMatchObject({ sent: 1, isDone: true, notStored })
  expect(await recordsIn(kafka, 'orders')).toBe(1)
  expect((await ask(url, 'dlq/redrives')).body).toMatchObject({ problem: expect.stringContaining('READ') as string })
  await allowOnly('dlq', 'describe')
  expect(await ask(url, 'dlq/redrives')).toMatchObject({ status: 403 })
})

it('remembers a single record that went back, but not its whole reason', async () => {
  const { url, kafka, allowOnly, fail, redrives } = await setUp()
  const resend = (topic: string, partition = 0) =>
    ask(url, `${topic}/records`, 'POST', { value: 'b', failed: { topic: 'dlq', partition, offset: '1' } })
  await fail('orders', 3)
  await allowOnly('returns', 'describe')
  expect(await resend('returns')).toMatchObject({ body: { error: { code: 'TOPIC_AUTHORIZATION_FAILED' } } })
  expect(await resend('orders', 99)).toMatchObject({ status: 400 })
  await resend('orders')
  const what = expect.stringContaining('record 0:1') as string
  expect(await redrives()).toMatchObject([{ state: 'done', sent: 1, what, reasons: [], isStillHere: true }])
  await kafka.admin().topics.deleteRecords({ topic: 'dlq', partition: 0, offset: 2 })
  expect(await redrives()).toMatchObject([{ isStillHere: false }])
  await allowOnly(TEAM_TOPIC)
  expect((await resend('orders')).body).toMatchObject({ notStored: expect.stringContaining('WRITE') as string })
  expect(await recordsIn(kafka, 'orders')).toBe(2)
})
