import { expect, it } from 'vitest'
import { ResponseTimes } from './metrics.ts'
import { eventually, startClient } from './service.test-support.ts'

it('counts records, retries, errors, commits and connections', async () => {
  const { server, kafka } = await startClient()
  const producer = kafka.producer()
  server.faults.loseResponse('Produce')
  await producer.sendBatch('orders', [{ value: 'a' }, { value: 'b' }, { value: 'c' }])
  await expect(producer.send('orders', { value: 'x'.repeat(2_000_000) })).rejects.toThrow('MESSAGE_TOO_LARGE')
  expect(producer.metrics()).toMatchObject({
    'record-send-total': 7,
    'record-retry-total': 3,
    'record-error-total': 1,
    'requests-in-flight': 0,
  })
  const metrics = kafka.metrics()
  expect(metrics).toMatchObject({ 'connection-count': 1, 'connection-creation-total': 2, 'connection-close-total': 1 })
  expect(metrics['request-total'] - metrics['response-total']).toBe(1)
  expect(metrics['outgoing-byte-total']).toBeCloseTo(2_000_000, -4)

  const consumer = kafka.consumer({ groupId: 'g', topics: ['orders'], autoOffsetReset: 'earliest', autoCommit: false })
  const lags: number[] = []
  void consumer.run(() => lags.push(consumer.metrics()['records-lag-max']))
  await eventually(() => lags).toEqual([3, 2, 1])
  await consumer.commit()
  // A batch header of 61 bytes, and 8 bytes per record.
  expect(consumer.metrics()).toMatchObject({
    'records-consumed-total': 3,
    'bytes-consumed-total': 85,
    'records-lag-max': 0,
    'commit-total': 1,
  })
  await server.broker(1).kill()
  await eventually(() => consumer.metrics()['records-lag-max']).toBeNaN()
  await server.broker(1).start()
})

it('forgets response times after two windows', () => {
  let now = 100
  const times = new ResponseTimes({ monotonic: () => now })
  times.record(0, 7)
  now = 40_000
  times.record(now - 20, 0)
  expect(times.recent()).toEqual({ avgMs: 60, maxMs: 100, throttleMaxMs: 7 })
  now = 70_000
  expect(times.recent()).toEqual({ avgMs: 20, maxMs: 20, throttleMaxMs: 0 })
  now = 100_000
  expect(times.recent().avgMs).toBeNaN()
})
