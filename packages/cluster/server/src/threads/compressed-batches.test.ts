/** Other threads read compressed batches. The responses of these threads come in any order. */
import type { PeerConnection } from '@ottla/net'
import {
  AddPartitionsToTxnRequestType,
  AddPartitionsToTxnResponseType,
  BatchBuilder,
  type BatchOptions,
  CompressionCodec,
  createAddPartitionsToTxnRequestAddPartitionsToTxnTopic,
  createProduceRequest,
  createProduceRequestPartitionProduceData,
  createProduceRequestTopicProduceData,
  EndTxnRequestType,
  EndTxnResponseType,
  ErrorCode,
  FindCoordinatorRequestType,
  FindCoordinatorResponseType,
  InitProducerIdRequestType,
  InitProducerIdResponseType,
  ProduceRequestType,
  type ProduceResponsePartitionProduceResponse,
  ProduceResponseType,
} from '@ottla/protocol'
import { expect, it, vi } from 'vitest'
import { createTopics } from '../lifecycle/create-topics.ts'
import { fetchValues, SimMachine } from '../node.test-support.ts'

const REQUESTS = 60

function batchOf(text: string, codec: CompressionCodec, nowMs: number, more: BatchOptions = {}): Buffer {
  const builder = new BatchBuilder({ codec, ...more })
  builder.append(nowMs, null, Buffer.from(text))
  return builder.build()
}

async function send(
  peer: PeerConnection,
  records: Buffer,
  { name = 'orders', transactionalId = null }: { name?: string; transactionalId?: string | null } = {},
): Promise<ProduceResponsePartitionProduceResponse> {
  const partitionData = [createProduceRequestPartitionProduceData({ index: 0, records })]
  const topicData = [createProduceRequestTopicProduceData({ name, partitionData })]
  const request = createProduceRequest({ transactionalId, acks: -1, timeoutMs: 10_000, topicData })
  const response = await peer.request(ProduceRequestType, ProduceResponseType, 9, request)
  return response.responses[0]!.partitionResponses[0]!
}

it('batches of a connection are stored in the order of their requests', async () => {
  const machine = new SimMachine(7)
  const node = await machine.clock.drive(machine.start())
  await machine.clock.drive(createTopics(node.broker, [{ name: 'orders' }]))
  const peer = await machine.clock.drive(machine.connect())
  const nowMs = machine.clock.now()
  const codecs = [CompressionCodec.ZSTD, CompressionCodec.NONE, CompressionCodec.LZ4]
  const sent = Array.from({ length: REQUESTS }, (_, n) => send(peer, batchOf(`order ${n}`, codecs[n % 3]!, nowMs)))
  const responses = await machine.clock.drive(Promise.all(sent))
  expect(responses.map(({ baseOffset }) => baseOffset)).toEqual(Array.from({ length: REQUESTS }, (_, n) => n))
  const values = await machine.clock.drive(fetchValues(peer, 'orders'))
  expect(values).toEqual(Array.from({ length: REQUESTS }, (_, n) => `order ${n}`))
})

it('a batch with invalid records gets the same error as without threads', async () => {
  const machine = new SimMachine(8)
  const node = await machine.clock.drive(machine.start({ 'log.message.timestamp.after.max.ms': '1000' }))
  await machine.clock.drive(createTopics(node.broker, [{ name: 'orders' }]))
  const peer = await machine.clock.drive(machine.connect())
  const early = batchOf('from the future', CompressionCodec.ZSTD, machine.clock.now() + 60_000)
  for (let n = 0; n < 10; n++) {
    const { errorCode, recordErrors } = await machine.clock.drive(send(peer, Buffer.from(early)))
    expect(errorCode).toBe(ErrorCode.INVALID_TIMESTAMP)
    expect(recordErrors).toMatchObject([{ batchIndex: 0 }])
  }
})

it('the threads do not read a batch that the broker rejects anyway', async () => {
  const machine = new SimMachine(9)
  const node = await machine.clock.drive(machine.start())
  const summarize = vi.spyOn(node.broker.summarizer!, 'summarize')
  const peer = await machine.clock.drive(machine.connect())
  const response = await machine.clock.drive(send(peer, batchOf('lost', CompressionCodec.ZSTD, 0), { name: 'unknown' }))
  expect(response.errorCode).toBe(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION)
  expect(summarize).not.toHaveBeenCalled()
})

it.for([
  ['its producer', ErrorCode.INVALID_TXN_STATE],
  ['a timeout', ErrorCode.INVALID_PRODUCER_EPOCH],
] as const)('a batch is rejected if %s aborts its transaction while a thread reads it', async ([cause, errorCode]) => {
  const machine = new SimMachine(10)
  const { clock } = machine
  const pause = (): Promise<void> => clock.drive(new Promise((resolve) => clock.schedule(1000, resolve)))
  const node = await clock.drive(machine.start())
  await clock.drive(createTopics(node.broker, [{ name: 'orders' }]))
  const [writer, control] = await clock.drive(Promise.all([machine.connect(), machine.connect()]))
  const transactionalId = 'shop'
  const find = FindCoordinatorRequestType.create({ key: transactionalId, keyType: 1 })
  await clock.drive(control.request(FindCoordinatorRequestType, FindCoordinatorResponseType, 2, find))
  await pause()
  // With these old versions, the marker has the same epoch as the records.
  const init = InitProducerIdRequestType.create({ transactionalId, transactionTimeoutMs: 5000 })
  const { producerId, producerEpoch } = await clock.drive(
    control.request(InitProducerIdRequestType, InitProducerIdResponseType, 1, init),
  )
  const add = AddPartitionsToTxnRequestType.create({
    v3AndBelowTransactionalId: transactionalId,
    v3AndBelowProducerId: producerId,
    v3AndBelowProducerEpoch: producerEpoch,
    v3AndBelowTopics: [createAddPartitionsToTxnRequestAddPartitionsToTxnTopic({ name: 'orders', partitions: [0] })],
  })
  await clock.drive(control.request(AddPartitionsToTxnRequestType, AddPartitionsToTxnResponseType, 1, add))
  const write = (codec: CompressionCodec, baseSequence: number): ReturnType<typeof send> =>
    send(
      writer,
      batchOf('order', codec, clock.now(), { transactional: true, producerId, producerEpoch, baseSequence }),
      { transactionalId },
    )
  expect((await clock.drive(write(CompressionCodec.NONE, 0))).errorCode).toBe(ErrorCode.NONE)

  const reading = Promise.withResolvers<null>()
  vi.spyOn(node.broker.summarizer!, 'wants').mockReturnValue(true)
  vi.spyOn(node.broker.summarizer!, 'summarize').mockReturnValue(reading.promise)
  const late = write(CompressionCodec.ZSTD, 1)
  await pause()
  const abort = EndTxnRequestType.create({ transactionalId, producerId, producerEpoch, committed: false })
  if (cause === 'a timeout') await clock.runFor(15_000)
  else await clock.drive(control.request(EndTxnRequestType, EndTxnResponseType, 1, abort))
  await pause()
  reading.resolve(null)
  expect((await clock.drive(late)).errorCode).toBe(errorCode)
})
