import { setTimeout as sleep } from 'node:timers/promises'
import { expect, it } from 'vitest'
import { orders, prices, range, setUp } from './cluster.test-support.ts'

it.for([undefined, 7])('limits the calls of a step across partitions to %s', async (maxConcurrentCalls) => {
  const { producer, builder, start } = await setUp()
  await producer.sendBatch(
    orders,
    range(600).map((value) => ({ value, partition: value % 3 })),
  )
  let [running, most, calls] = [0, 0, 0]
  builder.stream(orders).forEach(async () => {
    most = Math.max(most, ++running)
    await sleep(5)
    running--
    calls++
  })
  await start({ commitIntervalMs: 100, ...(maxConcurrentCalls && { maxConcurrentCalls }) }).caughtUp()
  expect([most, calls]).toEqual([maxConcurrentCalls ?? 100, 600])
})

it('commits a call that takes longer than the transaction timeout, without repeating it', async () => {
  const { producer, builder, start } = await setUp(1, {
    'transaction.abort.timed.out.transaction.cleanup.interval.ms': '100',
  })
  await producer.sendBatch(
    orders,
    range(3).map((value) => ({ key: `${value}`, value })),
  )
  const calls: unknown[] = []
  const stream = builder.stream(orders)
  stream.to(prices)
  stream.forEach((key) => {
    calls.push(key)
    return sleep(key === '1' ? 2500 : 0)
  })
  await start({ processingGuarantee: 'exactly_once_v2', transactionTimeoutMs: 1000 }).caughtUp()
  expect(calls).toEqual(['0', '1', '2'])
})
