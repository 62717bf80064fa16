import { Quota } from '@ottla/http/light'
import {
  createShareFetchResponsePartitionData,
  ErrorCode,
  ShareFetchRequestType,
  type ShareFetchResponse,
} from '@ottla/protocol'
import { expect, it, onTestFinished, vi } from 'vitest'
import { ask, setUp } from '../gateways.test-support.ts'

interface Received {
  readonly records: { value: number; partition: number; offset: number; deliveryCount: number }[]
  readonly receipt: string
}

it('stops decoding when the names of a schema make the response huge', async () => {
  const { kafka, cluster, url } = await setUp({ topics: ['a'], registry: true })
  await kafka.admin().configs.change({ type: 'group', name: 'g' }, { set: { 'share.auto.offset.reset': 'earliest' } })
  const schema = JSON.stringify({ type: 'enum', name: 'Long', symbols: ['x'.repeat(100_000)] })
  await ask(`POST ${cluster.registryUrl}/subjects/a-value/versions`, { schema })
  const records = Array.from({ length: 400 }, () => ({ value: Buffer.of(0, 0, 0, 0, 1, 0) }))
  await kafka.producer().sendBatch('a', records)
  const { json } = await ask(`POST ${url}/share-groups/g/receive`, { topic: 'a', maxRecords: 400, waitMs: 30_000 })
  expect(json.records.map(({ value }) => typeof value)).toEqual([
    ...Array<string>(336).fill('string'),
    ...Array<string>(64).fill('object'),
  ])
})

it('receives on one gateway, acknowledges on another, and delivers again after the first has died', async () => {
  const { kafka, url, another } = await setUp({ brokers: 3, topics: [{ name: 'a', partitions: 3 }] })
  await kafka.admin().configs.change({ type: 'group', name: 'g' }, { set: { 'share.auto.offset.reset': 'earliest' } })
  const other = await another()
  const receive = async (at: string, waitMs = 20_000): Promise<Received> =>
    (await ask(`POST ${at}/share-groups/g/receive`, { topic: 'a', waitMs })).json as unknown as Received
  const acknowledge = async (body: object): Promise<number> =>
    (await ask(`POST ${url}/share-groups/g/acknowledge`, body)).status
  const producer = kafka.producer()
  await producer.sendBatch(
    'a',
    [0, 1, 2].map((n) => ({ value: `${n}`, partition: 1 })),
  )
  const { records, receipt } = await receive(other.url)
  expect(records).toMatchObject([0, 1, 2].map((value) => ({ value, deliveryCount: 1 })))
  // The receiving gateway looks at the session meanwhile.
  expect((await receive(url, 1500)).records).toEqual([])
  expect(await acknowledge({ receipt, except: [{ partition: 1, offset: 9, action: 'reject' }] })).toBe(400)
  expect(await acknowledge({ receipt: 'x' })).toBe(400)
  const except = [
    { partition: 1, offset: 1, action: 'release' },
    { partition: 1, offset: 2, action: 'reject' },
  ]
  expect(await acknowledge({ receipt, except })).toBe(204)
  expect(await acknowledge({ receipt })).toBe(409)
  const again = await receive(other.url)
  expect(again.records).toMatchObject([{ value: 1, deliveryCount: 2 }])
  await other.close()
  const last = await receive(url)
  expect(last.records).toMatchObject([{ value: 1 }])
  expect(await acknowledge({ receipt: again.receipt })).toBe(409)
  expect(await acknowledge({ receipt: last.receipt })).toBe(204)
  for (const partition of [0, 2]) {
    await producer.send('a', { value: '7', partition })
    expect((await receive(url)).records).toMatchObject([{ value: 7, partition }])
  }
})

it('refuses a receive for lack of memory before it uses up a delivery attempt', async () => {
  const { kafka, url } = await setUp({ topics: ['a'] })
  await kafka.admin().configs.change({ type: 'group', name: 'g' }, { set: { 'share.auto.offset.reset': 'earliest' } })
  await kafka.producer().send('a', { value: '1' })
  const receive = () => ask(`POST ${url}/share-groups/g/receive`, { topic: 'a', waitMs: 20_000 })
  using acquire = vi.spyOn(Quota.prototype, 'acquire')
  await ask(`GET ${url}/topics/a/partitions/0/records`)
  const otherUser = { principal: 'other' }
  const readQuota = (acquire.mock.contexts as Quota[]).find((quota) =>
    quota.violation(otherUser, 2 ** 40)?.message.includes('open reads'),
  )!
  readQuota.charge(otherUser, 2 ** 40)
  for (let attempt = 0; attempt < 3; attempt++) expect((await receive()).status).toBe(503)
  readQuota.release(otherUser, 2 ** 40)
  expect((await receive()).json.records).toMatchObject([{ deliveryCount: 1 }])
})

it('reports an unreadable partition instead of an empty queue, and still serves the others', async () => {
  const { kafka, url } = await setUp({ topics: [{ name: 'a', partitions: 2 }] })
  await kafka.admin().configs.change({ type: 'group', name: 'g' }, { set: { 'share.auto.offset.reset': 'earliest' } })
  // The cluster's faults affect whole requests, so the error of one partition is injected into the decoded response.
  const engines = Object.getPrototypeOf(kafka.engine) as { attempt: (...args: unknown[]) => Promise<unknown> }
  const { attempt } = engines
  const spy = vi.spyOn(engines, 'attempt').mockImplementation(async function (this: unknown, ...args) {
    const response = await attempt.apply(this, args)
    if (args[0] !== ShareFetchRequestType) return response
    const { responses } = response as ShareFetchResponse
    const damaged = createShareFetchResponsePartitionData({ partitionIndex: 0, errorCode: ErrorCode.CORRUPT_MESSAGE })
    const partitions = [damaged, ...(responses[0]?.partitions ?? [])]
    return { ...(response as ShareFetchResponse), responses: [{ ...responses[0], partitions }] }
  })
  onTestFinished(() => spy.mockRestore())
  const receive = (waitMs: number) => ask(`POST ${url}/share-groups/g/receive`, { topic: 'a', waitMs })
  await kafka.producer().send('a', { partition: 1, value: '7' })
  expect((await receive(20_000)).json.records).toMatchObject([{ value: 7 }])
  const { status, text } = await receive(100)
  expect(status).toBe(500)
  expect(text).toContain('a-0')
})
