/** Small batches that grow very much must not stop the event loop. These tests count the bytes that it decompresses. */
import {
  BatchBuilder,
  batchCodec,
  CompressionCodec,
  createProduceRequest,
  createProduceRequestPartitionProduceData,
  createProduceRequestTopicProduceData,
  ErrorCode,
  ProduceRequestType,
  type ProduceResponsePartitionProduceResponse,
  ProduceResponseType,
  RecordCursor,
  summarizeRecords,
} from '@ottla/protocol'
import { afterEach, expect, it, vi } from 'vitest'
import { createTopics } from '../lifecycle/create-topics.ts'
import { SimMachine } from '../node.test-support.ts'

const KIB = 1024
const MIB = 1024 * KIB
const PARTITIONS = 40

afterEach(() => vi.restoreAllMocks())

interface Stage {
  readonly seen: { loopBytes: number; threadBatches: number }
  /** One record of zeros. */
  readonly batch: (bytes: number, aheadMs?: number) => Buffer
  /** Sends the batch to each of the partitions, in one request. */
  readonly send: (records: Buffer, partitions: readonly number[]) => Promise<ProduceResponsePartitionProduceResponse[]>
}

/** A broker whose threads want no batch, because all are small, and never fail. */
async function start(): Promise<Stage> {
  const machine = new SimMachine(11)
  const { clock } = machine
  const node = await clock.drive(machine.start({ 'log.message.timestamp.after.max.ms': '1000' }))
  await clock.drive(createTopics(node.broker, [{ name: 'orders', partitions: PARTITIONS }]))
  const peer = await clock.drive(machine.connect())
  const seen = { loopBytes: 0, threadBatches: 0 }
  let isInThread = false
  const threads = node.broker.summarizer!
  vi.spyOn(threads, 'wants').mockReturnValue(false)
  vi.spyOn(threads, 'summarize').mockImplementation((batch, rules) => {
    seen.threadBatches++
    isInThread = true
    const summary = summarizeRecords(batch, rules)
    isInThread = false
    return new Promise((resolve) => clock.schedule(5, () => resolve(summary)))
  })
  const open = Reflect.get(RecordCursor.prototype, 'open')
  vi.spyOn(RecordCursor.prototype, 'open').mockImplementation(function (this: RecordCursor, buffer, at, limit) {
    const isOpen = open.call(this, buffer, at, limit)
    if (isInThread || batchCodec(buffer, at) === CompressionCodec.NONE) return isOpen
    seen.loopBytes += isOpen ? this.bytes.length : (limit?.bytes ?? 100 * MIB)
    return isOpen
  })
  return {
    seen,
    batch(bytes, aheadMs = 0) {
      const builder = new BatchBuilder({ codec: CompressionCodec.ZSTD })
      builder.append(clock.now() + aheadMs, null, Buffer.alloc(bytes))
      return builder.build()
    },
    async send(records, partitions) {
      const partitionData = partitions.map((index) => createProduceRequestPartitionProduceData({ index, records }))
      const topicData = [createProduceRequestTopicProduceData({ name: 'orders', partitionData })]
      const request = createProduceRequest({ acks: -1, timeoutMs: 10_000, topicData })
      const response = await clock.drive(peer.request(ProduceRequestType, ProduceResponseType, 9, request))
      return response.responses[0]!.partitionResponses
    },
  }
}

it('a worker reads a small batch with a very high compression ratio', async () => {
  const { batch, send, seen } = await start()
  expect(await send(batch(8 * MIB), [0])).toMatchObject([{ errorCode: ErrorCode.NONE, baseOffset: 0 }])
  expect(seen).toEqual({ loopBytes: 256 * KIB, threadBatches: 1 })
})

it('the thread finds the invalid records, and the event loop does not read the batch again', async () => {
  const { batch, send, seen } = await start()
  expect(await send(batch(8 * MIB, 60_000), [0])).toMatchObject([
    { errorCode: ErrorCode.INVALID_TIMESTAMP, recordErrors: [{ batchIndex: 0 }] },
  ])
  expect(seen).toEqual({ loopBytes: 256 * KIB, threadBatches: 1 })
})

it.each([
  { kind: 'valid', aheadMs: 0, errorCode: ErrorCode.NONE },
  { kind: 'faulty', aheadMs: 60_000, errorCode: ErrorCode.INVALID_TIMESTAMP },
])('many $kind batches in one request share one limit', async ({ aheadMs, errorCode }) => {
  const { batch, send, seen } = await start()
  const all = Array.from({ length: PARTITIONS }, (_, index) => index)
  expect(await send(batch(200 * KIB, aheadMs), all)).toMatchObject(all.map((index) => ({ index, errorCode })))
  expect(seen.loopBytes).toBeLessThanOrEqual(4 * MIB)
})

it('ordinary batches stay in the event loop, also after more bytes than the limit, and are read once', async () => {
  const { batch, send, seen } = await start()
  for (let n = 0; n < 60; n++) expect(await send(batch(100 * KIB), [0])).toMatchObject([{ baseOffset: n }])
  expect(seen.threadBatches).toBe(0)
  expect(Math.round(seen.loopBytes / (100 * KIB))).toBe(60)
})

it('of a repeated partition, only the batch that is stored is read', async () => {
  const { batch, send, seen } = await start()
  expect(await send(batch(MIB), [3, 3, 3, 3])).toMatchObject([{ errorCode: ErrorCode.NONE, baseOffset: 0 }])
  expect(seen).toEqual({ loopBytes: 256 * KIB, threadBatches: 1 })
})
