import { expect, it } from 'vitest'
import type { Overview } from '../api-types.ts'
import { openConsole } from '../console.test-support.ts'
import type { Failures, RedriveProgress } from '../record-types.ts'
import { isDeadLetterTopic } from './headers.ts'

/** A guard against hanging, not a measurement. */
const LONG = { timeout: 50_000 }

it.each(['orders.dlq', 'orders-DLT', 'orders.dead', 'dead-letters.orders', 'dlq', 'a_dead_letter_queue'])(
  '%s has failed records',
  (name) => {
    expect(isDeadLetterTopic(name)).toBe(true)
  },
)

it.each(['orders', 'deadlines', 'dead-stock', 'mydlqueue'])('%s has no failed records', (name) => {
  expect(isDeadLetterTopic(name)).toBe(false)
})

it('groups failed records by their reason, and sends them back as they were', async () => {
  const { url, kafka } = await openConsole(['orders', 'orders.dlq'])
  const hasWarning = async (): Promise<boolean> => {
    const { problems } = (await (await fetch(`${url}/api/overview`)).json()) as Overview
    return problems.some(({ kind }) => kind === 'failed-records')
  }
  expect(await hasWarning()).toBe(false)
  const fail = async (key: string, message: string): Promise<void> => {
    const headers = { '__dlq.errors.topic': 'orders', '__dlq.errors.message': message, trace: 'a' }
    await kafka.producer().send('orders.dlq', { key, value: `order ${key}`, headers })
  }
  for (const id of [1, 2, 3]) await fail(`timeout ${id}`, `no response for order ${id}`)
  await fail('card', 'card declined')
  await kafka.producer().send('orders.dlq', { key: 'unknown', value: 'x' })
  await expect.poll(hasWarning, LONG).toBe(true)
  const path = `${url}/api/topics/orders.dlq`
  const failures = async (): Promise<Failures> => (await (await fetch(`${path}/failures`)).json()) as Failures
  const { reasons } = await failures()
  expect(reasons).toMatchObject([
    { origin: 'orders', reason: 'no response for order …', records: 3 },
    { origin: 'orders', reason: 'card declined', records: 1 },
    { origin: null, reason: null, records: 1 },
  ])

  const redrive = async (body: object): Promise<RedriveProgress> => {
    const headers = { 'content-type': 'application/json' }
    const response = await fetch(`${path}/redrive`, { method: 'POST', headers, body: JSON.stringify(body) })
    return JSON.parse((await response.text()).trim().split('\n').at(-1)!) as RedriveProgress
  }
  expect(await redrive({ only: reasons[0] })).toEqual({ sent: 3, skipped: 0, deleted: false, isDone: true })
  await using consumer = kafka.consumer({ topics: ['orders'], autoOffsetReset: 'earliest' })
  for await (const { key, value, headers } of consumer) {
    expect([String(key), String(value), Object.keys(headers)]).toEqual(['timeout 1', 'order timeout 1', ['trace']])
    break
  }
  // A record without an origin would be lost, so nothing is deleted.
  expect(await redrive({ delete: true })).toEqual({ sent: 4, skipped: 1, deleted: false, isDone: true })
  expect(await redrive({ delete: true, target: 'orders' })).toEqual({
    sent: 5,
    skipped: 0,
    deleted: true,
    isDone: true,
  })
  expect(await failures()).toEqual({ reasons: [] })
  await expect.poll(hasWarning, LONG).toBe(false)
})
