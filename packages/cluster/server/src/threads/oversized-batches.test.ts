/** Produce refuses batches beyond its limits, and the broker's own readers survive those that are stored already. */
import {
  BatchBuilder,
  CompressionCodec,
  createDescribeGroupsRequest,
  createListOffsetsRequest,
  createListOffsetsRequestListOffsetsPartition,
  createListOffsetsRequestListOffsetsTopic,
  createMetadataRequest,
  createMetadataRequestTopic,
  createProduceRequest,
  createProduceRequestPartitionProduceData,
  createProduceRequestTopicProduceData,
  DescribeGroupsRequestType,
  DescribeGroupsResponseType,
  ErrorCode,
  ListOffsetsRequestType,
  ListOffsetsResponseType,
  MetadataRequestType,
  MetadataResponseType,
  ProduceRequestType,
  ProduceResponseType,
  RecordCursor,
} from '@ottla/protocol'
import { afterEach, expect, it, vi } from 'vitest'
import { createTopics } from '../lifecycle/create-topics.ts'
import { SimMachine } from '../node.test-support.ts'

const MIB = 1024 * 1024
const KEY = Buffer.from('k')

afterEach(() => vi.restoreAllMocks())

async function start(config: Record<string, string> = {}, partitions = 1) {
  const machine = new SimMachine(3)
  const { clock } = machine
  const applied: string[] = []
  const checkedAt: number[] = []
  const rules = {
    apply: (_key: string, value: string | null) => void applied.push(value!),
    checkOf: (topic: string) =>
      topic === 'orders' ? { check: () => (checkedAt.push(clock.monotonic()), null), rest: null } : null,
    checkedTopics: () => ['orders'],
  }
  const recordRules = {
    topic: 'rules',
    marker: 'rule',
    open: () => Promise.resolve({ ...rules, hasRule: () => false, isConfigured: () => false, successor: () => null }),
    configuredBy: () => null,
  }
  const node = await clock.drive(machine.start(config, { recordRules }))
  await clock.drive(createTopics(node.broker, [{ name: 'orders', partitions }, { name: 'rules' }]))
  const peer = await clock.drive(machine.connect())
  const batch = (value: Buffer | null, { headers = 0, records = 1, codec = 4 as CompressionCodec } = {}): Buffer => {
    const builder = new BatchBuilder({ codec })
    const list = Array.from({ length: headers }, () => ({ key: '', value: null }))
    for (let n = 0; n < records; n++) builder.append(clock.now(), KEY, value, list)
    return builder.build()
  }
  const send = async (records: Buffer, name = 'orders', index = 0) => {
    const partitionData = [createProduceRequestPartitionProduceData({ index, records })]
    const topicData = [createProduceRequestTopicProduceData({ name, partitionData })]
    const request = createProduceRequest({ acks: -1, timeoutMs: 10_000, topicData })
    const response = await clock.drive(peer.request(ProduceRequestType, ProduceResponseType, 9, request))
    return response.responses[0]!.partitionResponses[0]!
  }
  /** Stores a batch without a check, as another broker may have done. */
  const plant = async (records: Buffer, topic: string): Promise<void> => {
    const summary = { fault: null, maxTimestamp: clock.now(), isConsecutive: true, work: 0, recompressed: null }
    const summarize = vi.spyOn(node.broker.batchSummaries!, 'summarize').mockReturnValue(summary)
    expect(await send(records, topic)).toMatchObject({ errorCode: ErrorCode.NONE })
    summarize.mockRestore()
  }
  const findByTime = async () => {
    const wanted = Array.from({ length: partitions }, (_, partitionIndex) =>
      createListOffsetsRequestListOffsetsPartition({ partitionIndex, timestamp: 1n }),
    )
    const topics = [createListOffsetsRequestListOffsetsTopic({ name: 'orders', partitions: wanted })]
    const request = createListOffsetsRequest({ topics, replicaId: -1 })
    const response = await clock.drive(peer.request(ListOffsetsRequestType, ListOffsetsResponseType, 1, request))
    return response.topics[0]!.partitions.map(({ offset }) => offset)
  }
  /** The times at which a large batch is opened from now on. */
  const openedAt = (): number[] => {
    const times: number[] = []
    const open = Reflect.get(RecordCursor.prototype, 'open')
    vi.spyOn(RecordCursor.prototype, 'open').mockImplementation(function (this: RecordCursor, ...all) {
      const isOpen = open.apply(this, all)
      if (isOpen && this.bytes.length > 4 * MIB) times.push(clock.monotonic())
      return isOpen
    })
    return times
  }
  return { clock, node, peer, applied, checkedAt, batch, send, plant, findByTime, openedAt }
}

it.each(['producer', 'lz4'])('Produce says which limit a batch exceeds (compression.type=%s)', async (type) => {
  const { batch, send } = await start({ 'compression.type': type })
  expect(await send(batch(null, { headers: 65_537 }))).toMatchObject({
    errorCode: ErrorCode.INVALID_RECORD,
    errorMessage: 'A record has 65537 headers, but the limit is 65536',
  })
  expect(await send(batch(null, { headers: 60_000, records: 9 }))).toMatchObject({
    errorCode: ErrorCode.MESSAGE_TOO_LARGE,
    errorMessage: expect.stringMatching(/more than 50\d{4} records and headers/) as string,
  })
  expect(await send(batch(Buffer.alloc(17 * MIB)))).toMatchObject({
    errorCode: ErrorCode.MESSAGE_TOO_LARGE,
    errorMessage: expect.stringMatching(/more than \d+ bytes after decompression/) as string,
  })
  expect(await send(batch(null, { headers: 65_536 }))).toMatchObject({ errorCode: ErrorCode.NONE, baseOffset: 0 })
})

it('max.decompressed.message.bytes limits each record of a compressed batch', async () => {
  const { batch, send } = await start({ 'max.decompressed.message.bytes': '1000' })
  // Attributes, two deltas, the key with its length, the length of the value, and the number of headers.
  const fitting = 1000 - 8
  expect(await send(batch(Buffer.alloc(fitting), { records: 5 }))).toMatchObject({ errorCode: ErrorCode.NONE })
  expect(await send(batch(Buffer.alloc(fitting + 1)))).toMatchObject({
    errorCode: ErrorCode.INVALID_RECORD,
    errorMessage: 'The record has 1001 bytes after decompression, but max.decompressed.message.bytes is 1000',
  })
  expect(await send(batch(Buffer.alloc(2000), { codec: CompressionCodec.NONE }))).toMatchObject({ baseOffset: 5 })
})

it('a higher max.decompressed.message.bytes allows a record of that size', async () => {
  const { batch, send } = await start({ 'max.decompressed.message.bytes': String(18 * MIB) })
  expect(await send(batch(Buffer.alloc(17 * MIB)))).toMatchObject({ errorCode: ErrorCode.NONE })
})

it('the log takes the recompressed batch from the thread', async () => {
  const { node, batch, send, openedAt } = await start({ 'compression.type': 'lz4' })
  const large = batch(Buffer.alloc(5 * MIB))
  const summary = { fault: null, maxTimestamp: 1, isConsecutive: true, work: 0 }
  const recompressed = new Uint8Array(batch(Buffer.alloc(5 * MIB), { codec: CompressionCodec.LZ4 }))
  vi.spyOn(node.broker.summarizer!, 'summarize').mockResolvedValue({ ...summary, recompressed })
  const times = openedAt()
  expect(await send(large)).toMatchObject({ errorCode: ErrorCode.NONE })
  expect(times).toEqual([])
})

it('ListOffsets opens one large batch in each turn of the event loop', async () => {
  const { batch, send, findByTime, openedAt } = await start({}, 4)
  for (const index of [0, 1, 2, 3]) await send(batch(Buffer.alloc(5 * MIB)), 'orders', index)
  const times = openedAt()
  expect(await findByTime()).toEqual([0, 0, 0, 0])
  expect(new Set(times).size).toBe(4)
})

it('ListOffsets does not skip a stored batch beyond the limits', async () => {
  const { batch, send, plant, findByTime } = await start()
  await plant(batch(null, { headers: 65_537 }), 'orders')
  await send(batch(null))
  expect(await findByTime()).toEqual([0])
})

it('the cleaner opens one large batch in each turn of the event loop', async () => {
  const config = { 'log.cleanup.policy': 'compact', 'log.roll.ms': '1000', 'log.cleaner.backoff.ms': '5000' }
  const { clock, batch, send, openedAt } = await start(config)
  for (let n = 0; n < 3; n++) await send(batch(Buffer.alloc(5 * MIB)))
  await clock.runFor(2000)
  await send(batch(null))
  const times = openedAt()
  await clock.runFor(40_000)
  expect(new Set(times).size).toBe(6)
})

it('a broker skips a stored batch beyond the limits in the topic of the rules, and checks large batches in steps', async () => {
  const { clock, applied, checkedAt, batch, send, plant } = await start()
  await plant(batch(Buffer.from('rule 1'), { headers: 65_537 }), 'rules')
  await send(batch(Buffer.from('rule 2')), 'rules')
  await clock.runFor(1000)
  expect(applied).toEqual(['rule 2'])
  expect(await send(batch(Buffer.alloc(MIB), { records: 5 }))).toMatchObject({ errorCode: ErrorCode.NONE })
  expect(new Set(checkedAt).size).toBe(5)
})

it('a request with too many array elements closes its connection', async () => {
  const { clock, peer } = await start()
  const topic = createMetadataRequestTopic({ name: '' })
  const request = createMetadataRequest({ topics: Array.from({ length: 200_001 }, () => topic) })
  await expect(clock.drive(peer.request(MetadataRequestType, MetadataResponseType, 4, request))).rejects.toThrow(
    /closed/,
  )
})

it('requests that do not list partitions have a lower limit', async () => {
  const { clock, peer } = await start()
  const request = createDescribeGroupsRequest({ groups: Array.from({ length: 50_001 }, (_, n) => String(n)) })
  await expect(
    clock.drive(peer.request(DescribeGroupsRequestType, DescribeGroupsResponseType, 5, request)),
  ).rejects.toThrow(/closed/)
})
