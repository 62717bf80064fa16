/**
 * A producer with transactions that also sends what a good client never sends. It reads offsets while its transaction
 * is open, ends a transaction twice, ends one that has not begun, and sends markers like a former coordinator. After
 * any failure, it takes a new transactional id.
 */
import type { ProducerIdentity } from '@ottla/coordinator'
import {
  BatchBuilder,
  createEndTxnRequest,
  createInitProducerIdRequest,
  createProduceRequest,
  createTxnOffsetCommitRequest,
  createTxnOffsetCommitRequestPartition,
  createTxnOffsetCommitRequestTopic,
  createWriteTxnMarkersRequest,
  createWriteTxnMarkersRequestWritableTxnMarker,
  EndTxnRequestType,
  EndTxnResponseType,
  InitProducerIdRequestType,
  InitProducerIdResponseType,
  ProduceRequestType,
  ProduceResponseType,
  TxnOffsetCommitRequestType,
  TxnOffsetCommitResponseType,
  WriteTxnMarkersRequestType,
  WriteTxnMarkersResponseType,
} from '@ottla/protocol'
import { Admin } from '../client/admin.ts'
import { Client, KeyType } from '../client/client.ts'
import { Prober } from '../client/prober.ts'
import type { History, PartitionRef } from '../history.ts'
import type { World } from '../world.ts'

const TOPIC = 'probes'
const TIMEOUT_MS = 2_000
/** The longest pause after a transaction. */
const PAUSE_MS = 400
/** The first versions with which each transaction has its own epoch (KIP-890). */
const MIN_VERSIONS = { produce: 12, offsetCommit: 5, end: 5, markers: 2 }
/** Lower than the epoch of any real coordinator. */
const FORMER_COORDINATOR_EPOCH = -1

export class TransactionProbes {
  readonly #history: History
  readonly #client: Client
  #partition!: PartitionRef
  #isFinished = false

  constructor(world: World, history: History) {
    this.#history = history
    this.#client = new Client(world, 'prober')
  }

  async prepare(): Promise<void> {
    const { topic, topicId } = await new Admin(this.#client, this.#history).createTopic(TOPIC, 1)
    this.#partition = { topic, topicId, partition: 0 }
  }

  async run(): Promise<void> {
    for (let life = 0; !this.#isFinished; life++) {
      const prober = new Prober(this.#client, this.#history, `prober-${life}`)
      let producer = await this.#init(prober)
      for (let number = 1; producer !== null && !this.#isFinished; number++) {
        producer = await this.#transact(prober, producer, number)
        await this.#client.pause(PAUSE_MS)
      }
      await this.#client.pause(PAUSE_MS)
    }
    this.#client.close()
  }

  finish(): void {
    this.#isFinished = true
  }

  /** Resolves to the producer of the next transaction, or to null after a failure. */
  async #transact(prober: Prober, producer: ProducerIdentity, number: number): Promise<ProducerIdentity | null> {
    const { random } = this.#client
    if (random.chance(0.15)) {
      // The coordinator refuses the commit of a transaction that has not begun, as in Kafka. It accepts the abort.
      await this.#end(prober, producer, number, true)
      return await this.#end(prober, producer, number, false)
    }
    if (!(await this.#produce(prober, producer, number))) return null
    if (!(await this.#commitOffset(prober, producer, number))) return null
    await prober.fetchOffset(this.#partition, random.chance(0.5))
    const commits = random.chance(0.7)
    const next = await this.#end(prober, producer, number, commits)
    if (next === null) return null
    await this.#client.pause(50)
    if (random.chance(0.5)) await this.#end(prober, producer, number, commits)
    await prober.fetchOffset(this.#partition, random.chance(0.5))
    // Sometimes the marker arrives during the next transaction.
    if (random.chance(0.4)) void this.#repeatMarker(prober, producer, number, commits)
    return next
  }

  async #init(prober: Prober): Promise<ProducerIdentity | null> {
    const transactionalId = prober.subject
    return await prober.send({
      step: 'init',
      number: 0,
      types: { request: InitProducerIdRequestType, response: InitProducerIdResponseType },
      versions: [0],
      request: createInitProducerIdRequest({ transactionalId, transactionTimeoutMs: TIMEOUT_MS }),
      to: () => this.#client.coordinator(transactionalId, KeyType.TRANSACTION),
      errorOf: ({ errorCode }) => errorCode,
    })
  }

  async #produce(prober: Prober, { producerId, producerEpoch }: ProducerIdentity, number: number): Promise<boolean> {
    const builder = new BatchBuilder({ producerId, producerEpoch, baseSequence: 0, transactional: true })
    builder.append(this.#client.world.clock.now(), null, Buffer.from(`${prober.subject} ${number}`))
    const partitionData = [{ index: 0, records: builder.build(), unknownTags: null }]
    const topicData = [{ name: TOPIC, topicId: this.#partition.topicId, partitionData, unknownTags: null }]
    const response = await prober.send({
      step: 'produce',
      number,
      types: { request: ProduceRequestType, response: ProduceResponseType },
      versions: [MIN_VERSIONS.produce],
      request: createProduceRequest({ transactionalId: prober.subject, acks: -1, timeoutMs: 10_000, topicData }),
      to: () => this.#client.leader(this.#partition),
      errorOf: ({ responses }) => responses[0]!.partitionResponses[0]!.errorCode,
    })
    return response !== null
  }

  async #commitOffset(
    prober: Prober,
    { producerId, producerEpoch }: ProducerIdentity,
    number: number,
  ): Promise<boolean> {
    const { subject } = prober
    const partitions = [createTxnOffsetCommitRequestPartition({ partitionIndex: 0, committedOffset: BigInt(number) })]
    const topics = [createTxnOffsetCommitRequestTopic({ name: TOPIC, topicId: this.#partition.topicId, partitions })]
    const response = await prober.send({
      step: 'commit-offset-in-transaction',
      number,
      types: { request: TxnOffsetCommitRequestType, response: TxnOffsetCommitResponseType },
      versions: [MIN_VERSIONS.offsetCommit],
      request: createTxnOffsetCommitRequest({
        transactionalId: subject,
        groupId: subject,
        producerId,
        producerEpoch,
        topics,
      }),
      errorOf: (response) => response.topics[0]!.partitions[0]!.errorCode,
    })
    return response !== null
  }

  async #end(
    prober: Prober,
    { producerId, producerEpoch }: ProducerIdentity,
    number: number,
    committed: boolean,
  ): Promise<ProducerIdentity | null> {
    const transactionalId = prober.subject
    return await prober.send({
      step: committed ? 'commit' : 'abort',
      number,
      types: { request: EndTxnRequestType, response: EndTxnResponseType },
      versions: [MIN_VERSIONS.end],
      request: createEndTxnRequest({ transactionalId, producerId, producerEpoch, committed }),
      to: () => this.#client.coordinator(transactionalId, KeyType.TRANSACTION),
      errorOf: ({ errorCode }) => errorCode,
    })
  }

  async #repeatMarker(
    prober: Prober,
    { producerId, producerEpoch }: ProducerIdentity,
    number: number,
    transactionResult: boolean,
  ): Promise<void> {
    await this.#client.pause(PAUSE_MS)
    if (this.#isFinished) return
    const marker = createWriteTxnMarkersRequestWritableTxnMarker({
      producerId,
      producerEpoch: producerEpoch + 1,
      transactionResult,
      coordinatorEpoch: FORMER_COORDINATOR_EPOCH,
      transactionVersion: 2,
      topics: [{ name: TOPIC, partitionIndexes: [0], unknownTags: null }],
    })
    await prober.send({
      step: 'old-marker',
      number,
      types: { request: WriteTxnMarkersRequestType, response: WriteTxnMarkersResponseType },
      versions: [MIN_VERSIONS.markers],
      request: createWriteTxnMarkersRequest({ markers: [marker] }),
      to: () => this.#client.leader(this.#partition),
      errorOf: ({ markers }) => markers[0]!.topics[0]!.partitions[0]!.errorCode,
    })
  }
}
