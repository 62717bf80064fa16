import type { Timer } from '@ottla/base'
import type { Engine } from '../engine/engine.ts'
import type { TopicInfo } from '../engine/metadata.ts'
import { KafkaError, toError } from '../errors.ts'
import type { Encoded } from '../topic.ts'
import type { Accumulator } from './accumulator.ts'
import type { EncodedRecord } from './batch.ts'
import { customPartition } from './custom-partitioner.ts'
import { deliveryTimeoutError } from './delivery-timeout.ts'
import type { ProducerSettings } from './options.ts'
import { PartitionQueue } from './partition-queue.ts'
import { Partitioner } from './partitioner.ts'
import type { PendingSend } from './pending-send.ts'
import { MAX_REQUESTS_IN_FLIGHT } from './sender.ts'

const NEW_PARTITION_TIMEOUT_MS = 500

/** The records of one call. They are null until the serializer has finished. */
export interface QueuedSend {
  records: readonly QueuedRecord[] | null
  readonly pendingSend: PendingSend
}

export interface QueuedRecord extends EncodedRecord {
  /** -1 if the partitioner chooses it. */
  partition: number
}

/** One topic's sends that are not yet partitioned, in call order. */
export class TopicQueue {
  readonly name: string
  readonly #engine: Engine
  readonly #settings: ProducerSettings
  readonly #accumulator: Accumulator
  readonly #partitioner: Partitioner
  readonly #queues: PartitionQueue[] = []
  #waiting: QueuedSend[] = []
  #isFetchingMetadata = false
  /** Sends that have already waited for new partitions. They fail if they still name an unknown one. */
  readonly #checkedSends = new WeakSet<QueuedSend>()
  #isAwaitingMemory = false
  #isPartitioning = false
  /** Active while sends are waiting. Fires no later than the oldest one's deadline. */
  #timer: Timer | null = null

  constructor(name: string, engine: Engine, settings: ProducerSettings, accumulator: Accumulator) {
    this.name = name
    this.#engine = engine
    this.#settings = settings
    this.#accumulator = accumulator
    this.#partitioner = new Partitioner(engine.world.random, settings.batchBytes)
  }

  /** The results of the calls whose records are not in batches yet. A failing serializer settles one out of order. */
  get waitingSends(): Promise<unknown>[] {
    return this.#waiting.map(({ pendingSend }) => pendingSend.promise)
  }

  add(pending: QueuedSend): void {
    this.#waiting.push(pending)
    this.pump()
  }

  /**
   * Moves waiting records to batches. It stops when metadata or memory is missing, or when a serializer has not
   * finished.
   */
  pump(): void {
    // A partitioner has called `send`. Later calls must not overtake the one that is being partitioned.
    if (this.#isPartitioning) return
    this.#drainToBatches()
    this.#scheduleExpiry()
  }

  #drainToBatches(): void {
    for (let next = this.#waiting[0]; next !== undefined; next = this.#waiting[0]) {
      if (next.records === null) return
      if (this.#accumulator.isFull) {
        if (!this.#isAwaitingMemory) this.#accumulator.onceMemoryAvailable(this.#unblock)
        this.#isAwaitingMemory = true
        return
      }
      const info = this.#engine.metadata.topic(this.name)
      if (info === null || (namesUnknownPartition(next.records, info) && !this.#checkedSends.has(next))) {
        if (!this.#isFetchingMetadata) void this.#fetchMetadata()
        return
      }
      this.#waiting.shift()
      const { pendingSend } = next
      const records = this.#withCustomPartitions(info, next.records, pendingSend)
      for (let index = 0; index < records.length; index++) {
        this.#appendToPartition(info, records[index]!, pendingSend, index)
      }
    }
  }

  /** If the application's partitioner fails, this fails the whole call and returns no records. */
  #withCustomPartitions(
    info: TopicInfo,
    records: readonly QueuedRecord[],
    pendingSend: PendingSend,
  ): readonly QueuedRecord[] {
    const { partitioner } = this.#settings
    if (partitioner === null) return records
    this.#isPartitioning = true
    try {
      for (const record of records) {
        if (record.partition < 0) record.partition = customPartition(partitioner, info, record)
      }
      return records
    } catch (error) {
      pendingSend.failAll(toError(error))
      return []
    } finally {
      this.#isPartitioning = false
    }
  }

  /** Fails a call, because its serializer has failed. */
  withdraw(pending: QueuedSend, error: Error): void {
    const at = this.#waiting.indexOf(pending)
    if (at < 0) return
    this.#waiting.splice(at, 1)
    pending.pendingSend.failAll(error)
    this.pump()
  }

  /** Fails the oldest `count` calls. */
  fail(error: Error, count: number = this.#waiting.length): void {
    for (const { pendingSend } of this.#waiting.splice(0, count)) pendingSend.failAll(error)
    this.#scheduleExpiry()
  }

  #scheduleExpiry(): void {
    const oldest = this.#waiting[0]
    if (oldest === undefined) {
      this.#timer?.cancel()
      this.#timer = null
    } else if (this.#timer === null) {
      const { clock } = this.#engine.world
      const leftMs = oldest.pendingSend.calledAt + this.#settings.deliveryTimeoutMs - clock.monotonic()
      this.#timer = clock.schedule(Math.max(0, leftMs), () => this.#expire())
    }
  }

  #expire(): void {
    this.#timer = null
    const { deliveryTimeoutMs } = this.#settings
    const now = this.#engine.world.clock.monotonic()
    const firstUnexpired = this.#waiting.findIndex(({ pendingSend }) => pendingSend.calledAt + deliveryTimeoutMs > now)
    const error = deliveryTimeoutError(deliveryTimeoutMs, `${this.#blockedReason()} It was not sent.`, {
      topic: this.name,
    })
    this.fail(error, firstUnexpired < 0 ? this.#waiting.length : firstUnexpired)
    this.pump()
  }

  #blockedReason(): string {
    if (this.#waiting[0]?.records === null) return 'a serializer has not finished.'
    if (this.#accumulator.isFull) return 'the buffer (`bufferBytes`) is full of unacknowledged records.'
    return this.#engine.problem('Metadata')?.message ?? 'the topic is missing, or no broker has sent its metadata.'
  }

  readonly #unblock = (): void => {
    this.#isAwaitingMemory = false
    this.pump()
  }

  async #fetchMetadata(): Promise<void> {
    this.#isFetchingMetadata = true
    try {
      if (this.#engine.metadata.topic(this.name) === null) {
        await this.#engine.topics([this.name], { create: this.#settings.allowAutoTopicCreation })
      } else {
        await this.#awaitNewPartitions()
      }
      this.#isFetchingMetadata = false
    } catch (error) {
      this.#isFetchingMetadata = false
      this.fail(error as Error)
    }
    this.pump()
  }

  /** Tries for a short time, because the broker that is asked may not have learned of a new partition yet. */
  async #awaitNewPartitions(): Promise<void> {
    const sends = [...this.#waiting]
    const deadline = this.#engine.deadline(NEW_PARTITION_TIMEOUT_MS)
    do {
      await this.#engine.refresh([this.name])
      const info = this.#engine.metadata.topic(this.name)
      if (info === null || !sends.some(({ records }) => namesUnknownPartition(records ?? [], info))) return
    } while (await deadline.backOff())
    for (const send of sends) this.#checkedSends.add(send)
  }

  #appendToPartition(info: TopicInfo, record: QueuedRecord, pendingSend: PendingSend, index: number): void {
    const size = lengthOf(record.key) + lengthOf(record.value)
    const chosen = record.partition
    const partition = chosen >= 0 ? chosen : this.#partitioner.choose(info, this.#queues, record.key, size)
    if (partition >= info.partitions.length) {
      const message = `topic "${this.name}" has no partition ${partition}: its partitions are 0 to ${info.partitions.length - 1}`
      pendingSend.failed(index, new KafkaError('INVALID_ARGUMENT', message, { topic: this.name, partition }))
      return
    }
    // Without sequence numbers, send only one batch at a time to keep the order.
    const { idempotent, transactionalId, atomicSends } = this.#settings
    // A transaction cannot bump its epoch, so a rejected batch would also fail those in flight behind it.
    const maxInFlight = idempotent && !(atomicSends && transactionalId !== null) ? MAX_REQUESTS_IN_FLIGHT : 1
    this.#queues[partition] ??= new PartitionQueue(this.name, partition, maxInFlight, transactionalId !== null)
    this.#accumulator.append(this.#queues[partition], record, pendingSend, index)
  }
}

function namesUnknownPartition(records: readonly QueuedRecord[], { partitions }: TopicInfo): boolean {
  for (const { partition } of records) {
    if (partition >= partitions.length) return true
  }
  return false
}

function lengthOf(value: Encoded | null): number {
  return value === null ? 0 : value.length
}
