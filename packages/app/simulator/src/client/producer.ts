/**
 * A producer with up to five batches in flight per partition. If idempotent, it retries them in order until they get a
 * response. Otherwise it sends each batch once.
 */
import {
  BatchBuilder,
  CompressionCodec,
  createInitProducerIdRequest,
  createProduceRequest,
  createProduceRequestPartitionProduceData,
  createProduceRequestTopicProduceData,
  ErrorCode,
  errorInfo,
  InitProducerIdRequestType,
  InitProducerIdResponseType,
  type MessageType,
  ProduceRequestType,
  ProduceResponseType,
} from '@ottla/protocol'
import { type History, keyOf, nameOf, type Op, type PartitionRef, type ProduceOp, type SentRecord } from '../history.ts'
import { type Client, networkErrorName, UnreachableError } from './client.ts'

/** Errors after which the batch is certainly not in the log. */
const DEFINITE_ERRORS: ReadonlySet<number> = new Set([
  ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
  ErrorCode.UNKNOWN_TOPIC_ID,
  ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER,
  ErrorCode.INVALID_PRODUCER_EPOCH,
  ErrorCode.UNKNOWN_PRODUCER_ID,
  ErrorCode.INVALID_TIMESTAMP,
  ErrorCode.MESSAGE_TOO_LARGE,
  ErrorCode.INVALID_RECORD,
  ErrorCode.CORRUPT_MESSAGE,
])

/** Virtual ms in which a running node must accept the next batch, even with a slow disk. */
const DELIVERY_TIMEOUT_MS = 120_000

export interface ProducerOptions {
  readonly idempotent: boolean
  readonly acks: number
  /** A planted bug: repeats batches without producer id and sequence number. */
  readonly withoutSequences?: boolean
}

const CODECS = Object.values(CompressionCodec)
/** The first version with topic ids. */
const FIRST_VERSION_WITH_IDS = 13

/** The first version that may send zstd. */
const FIRST_VERSION_WITH_ZSTD = 7

interface Batch {
  readonly codec: CompressionCodec
  readonly op: Op<ProduceOp>
  readonly bytes: Buffer
}

export class Producer {
  readonly #client: Client
  readonly #history: History
  readonly #options: ProducerOptions
  #id: { readonly producerId: number; readonly producerEpoch: number } | null = null
  /** By topic name, because a batch for a deleted topic may have reached the next topic with that name. */
  #sequences = new Map<string, number>()
  /** Partitions that have acknowledged a batch with this producer id. */
  #acknowledgedPartitions = new Set<string>()
  readonly #topicIds = new Map<string, string>()
  #recordCount = 0

  constructor(client: Client, history: History, options: ProducerOptions) {
    this.#client = client
    this.#history = history
    this.#options = options
  }

  /**
   * Sends this number of batches. Resolves when each one is acknowledged, refused or given up. `isDeleting` returns
   * true when the topic is being deleted.
   */
  async produce(topicPartition: PartitionRef, batches: number, isDeleting: () => boolean): Promise<void> {
    const { topic, topicId } = topicPartition
    // Batches that were sent by name may be spread over both topics, which would leave gaps in the sequence.
    if ((this.#topicIds.get(topic) ?? topicId) !== topicId) this.#id = null
    this.#topicIds.set(topic, topicId)
    if (this.#options.idempotent) await this.#ensureId()
    let pending = Array.from({ length: batches }, () => this.#batch(topicPartition))
    const { clock } = this.#client.world
    let deadline = clock.monotonic() + DELIVERY_TIMEOUT_MS
    while (pending.length > 0) {
      // A broker that does not know the producer accepts any sequence number. If the first batch were refused, the
      // second would take its place. So send the first batch alone.
      const sent =
        this.#options.idempotent && !this.#acknowledgedPartitions.has(keyOf(topicPartition))
          ? pending.slice(0, 1)
          : pending
      const rest = [...(await this.#sendAll(topicPartition, sent, isDeleting)), ...pending.slice(sent.length)]
      if (!this.#options.idempotent) return
      // The broker expects every sequence number. If a batch is given up, the producer needs a new id.
      const givenUp = pending.some(
        ({ op }) => op.outcome === 'refused' || (op.outcome === 'unknown' && op.completed < Infinity),
      )
      if (rest.length < pending.length) deadline = clock.monotonic() + DELIVERY_TIMEOUT_MS
      if (rest.length > 0 && !isDeleting() && clock.monotonic() > deadline) {
        throw new UnreachableError(
          `timed out waiting for ${topicPartition.topic}-${topicPartition.partition} to accept a batch from ${this.#client.name}`,
        )
      }
      if (givenUp || (rest.length > 0 && isDeleting())) {
        for (const { op } of rest) this.#history.end(op, 'unknown', 'given up')
        this.#id = null
        return
      }
      pending = rest
      if (pending.length > 0) await this.#client.pause(100)
    }
  }

  async #ensureId(): Promise<void> {
    while (this.#id === null) {
      const op = this.#history.begin(this.#client.name, {
        kind: 'producer-id',
        producer: this.#client.name,
        producerId: -1,
        producerEpoch: -1,
      })
      try {
        const types = { request: InitProducerIdRequestType, response: InitProducerIdResponseType }
        const { response } = await this.#client.call(types, 0, () =>
          createInitProducerIdRequest({ transactionalId: null, transactionTimeoutMs: 60_000 }),
        )
        op.producerId = response.producerId
        op.producerEpoch = response.producerEpoch
        const ok = response.errorCode === ErrorCode.NONE
        this.#history.end(op, ok ? 'ok' : 'refused', ok ? null : errorInfo(response.errorCode).name)
        if (ok) {
          this.#id = response
          this.#sequences = new Map()
          this.#acknowledgedPartitions = new Set()
        } else {
          await this.#client.pause(200)
        }
      } catch (error) {
        this.#history.end(op, 'unknown', networkErrorName(error))
        await this.#client.pause(200)
      }
    }
  }

  #batch(topicPartition: PartitionRef): Batch {
    const { random, name } = this.#client
    const { idempotent, acks, withoutSequences = false } = this.#options
    const records = Array.from({ length: 1 + random.below(5) }, () => this.#record())
    const baseSequence = this.#sequences.get(nameOf(topicPartition)) ?? 0
    const codec = random.chance(0.5) ? CompressionCodec.NONE : random.pick(CODECS)
    const sequence = idempotent && !withoutSequences ? { ...this.#id!, baseSequence } : {}
    const builder = new BatchBuilder({ ...sequence, codec })
    for (const { timestamp, key, value, headers } of records) builder.append(timestamp, key, value, headers)
    this.#sequences.set(nameOf(topicPartition), baseSequence + records.length)
    const op = this.#history.begin(name, {
      kind: 'produce',
      topicPartition,
      producer: name,
      records,
      acks,
      idempotent,
      byName: false,
      attempts: 0,
      baseOffset: -1,
    })
    return { op, codec, bytes: builder.build() }
  }

  /** Values are small or large, and some cannot be compressed. */
  #record(): SentRecord {
    const { random, world, name } = this.#client
    const id = `${name}:${this.#recordCount++}`
    const length = random.chance(0.05) ? random.below(20_000) : random.below(200)
    const padding = random.chance(0.5) ? Buffer.alloc(length, 'pad ') : random.bytes(length)
    return {
      id,
      key: random.chance(0.3) ? null : Buffer.from(`key ${random.below(10)}`),
      value: Buffer.concat([Buffer.from(`${id} `), padding]),
      headers: random.chance(0.2)
        ? [
            { key: 'trace', value: random.bytes(8) },
            { key: 'none', value: null },
          ]
        : [],
      timestamp: world.clock.now() - random.below(1_000),
    }
  }

  /** Sends all batches without waiting in between. Returns the batches to send again. */
  async #sendAll(topicPartition: PartitionRef, batches: readonly Batch[], isDeleting: () => boolean): Promise<Batch[]> {
    const peer = await this.#client.leader(topicPartition)
    const minVersion = batches.some(({ codec }) => codec === CompressionCodec.ZSTD) ? FIRST_VERSION_WITH_ZSTD : 3
    const version = this.#client.versionFor(peer, ProduceRequestType as MessageType<unknown>, minVersion)
    const requestOf = (bytes: Buffer): ReturnType<typeof createProduceRequest> =>
      createProduceRequest({
        acks: this.#options.acks,
        timeoutMs: 10_000,
        topicData: [
          createProduceRequestTopicProduceData({
            name: topicPartition.topic,
            topicId: topicPartition.topicId,
            partitionData: [
              createProduceRequestPartitionProduceData({ index: topicPartition.partition, records: bytes }),
            ],
          }),
        ],
      })
    const responses = await Promise.all(
      batches.map(async ({ op, bytes }) => {
        op.attempts++
        op.broker = peer.address.host
        if (version < FIRST_VERSION_WITH_IDS) op.byName = true
        try {
          if (this.#options.acks === 0) {
            peer.send(ProduceRequestType, version, requestOf(bytes))
            return 'sent'
          }
          const response = await peer.request(ProduceRequestType, ProduceResponseType, version, requestOf(bytes))
          const { errorCode, baseOffset } = response.responses[0]!.partitionResponses[0]!
          this.#client.onErrorCode(errorCode)
          if (errorCode !== ErrorCode.NONE) return errorCode
          op.baseOffset = baseOffset
          this.#acknowledgedPartitions.add(keyOf(topicPartition))
          // If only the leader has the batch, the next leader may lack it.
          const isSafe = this.#options.acks === -1 || this.#client.world.replicationFactor === 1
          if (!isSafe) {
            op.baseOffset = -1
            this.#history.exemptions.use('leader-only')
          }
          this.#history.end(op, isSafe ? 'ok' : 'unknown', isSafe ? null : 'only the leader has it')
          return errorCode
        } catch (error) {
          return networkErrorName(error)
        }
      }),
    )
    return this.#settle(batches, responses, isDeleting)
  }

  /** Ends the batches that failed for good. Returns the batches to send again. */
  #settle(batches: readonly Batch[], responses: readonly (number | string)[], isDeleting: () => boolean): Batch[] {
    const retries: Batch[] = []
    for (const [index, batch] of batches.entries()) {
      const response = responses[index]!
      if (response === ErrorCode.NONE) continue
      const { op } = batch
      if (this.#options.idempotent && this.#shouldRetry(response, retries.length > 0) && !isDeleting()) {
        retries.push(batch)
        continue
      }
      if (typeof response === 'string') {
        this.#history.end(op, 'unknown', response)
      }
      // If a retry is refused, an earlier attempt may still have succeeded.
      else {
        const refused = DEFINITE_ERRORS.has(response) && op.attempts === 1
        this.#history.end(op, refused ? 'refused' : 'unknown', errorInfo(response).name)
      }
    }
    return retries
  }

  /**
   * `followsRetry` is true if an earlier batch is sent again: then this batch was refused only because of its order.
   */
  #shouldRetry(response: number | string, followsRetry: boolean): boolean {
    if (typeof response === 'string') return true
    return errorInfo(response).retriable || (followsRetry && response === ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER)
  }
}
