/** A consumer instance of the REST Proxy. It lives in one gateway. */

import { type Clock, Mutex, settledWithin } from '@ottla/base'
import { Pattern } from '@ottla/base/pattern'
import { type ControlResources, isControlTopic } from '@ottla/base/system-topics'
import type { Consumer, ConsumerRecord, OffsetAndMetadata, StartOffset, TopicPartition } from '@ottla/client'
import type { Quota } from '@ottla/http/light'
import { sizeOfRecord, sizeOfRecords } from '@ottla/platform'
import type { Caller } from '@ottla/service-kit'
import { GatewayError, gatewayError } from '../errors.ts'
import { detach } from '../records/detach.ts'
import { requirePartition } from '../records/read.ts'
import type { EmbeddedFormat } from './media-types.ts'

const MIB = 1024 * 1024
/** The memory limit for prefetched records. */
const MAX_PREFETCH_BYTES = 4 * MIB
/** How long `subscribe` waits for the first assignment, so that the first read is not empty. */
const JOIN_TIMEOUT_MS = 10_000

export interface InstanceSettings {
  readonly format: EmbeddedFormat
  readonly autoOffsetReset: 'earliest' | 'latest' | 'none'
  readonly autoCommit: boolean
  /** A read waits for this many bytes of keys and values. */
  readonly minBytes: number
  /** The default read timeout. */
  readonly timeoutMs: number
}

export type Subscription = { readonly topics: readonly string[] } | { readonly pattern: string }

export class Instance {
  readonly settings: InstanceSettings
  readonly caller: Caller
  readonly #groupId: string
  readonly #clock: Clock
  #consumer: Consumer | null = null
  #subscription: Subscription | null = null
  #failure: Error | null = null
  /** Reports skipped batches to the next read. */
  #skipNotice: GatewayError | null = null
  /** At most one prefetched batch per partition. The partition stays paused until its batch is consumed. */
  readonly #prefetched = new Map<string, { readonly records: readonly ConsumerRecord[]; at: number; size: number }>()
  /** Offsets that have been delivered but not committed. */
  readonly #delivered = new Map<string, OffsetAndMetadata>()
  #wake: (() => void) | null = null
  readonly #mutex = new Mutex()
  readonly #prefetchQuota: Quota
  #isReading = false

  constructor(caller: Caller, groupId: string, settings: InstanceSettings, prefetchQuota: Quota) {
    this.#prefetchQuota = prefetchQuota
    this.caller = caller
    this.settings = settings
    this.#groupId = groupId
    this.#clock = caller.clock
  }

  runExclusive<T>(work: () => Promise<T>): Promise<T> {
    return this.#mutex.runExclusive(work)
  }

  get assignment(): TopicPartition[] {
    return this.#consumer?.assignment ?? []
  }

  async topics(): Promise<readonly string[]> {
    const subscription = this.#subscription
    if (subscription === null || 'topics' in subscription) return subscription?.topics ?? []
    const pattern = new Pattern(subscription.pattern)
    const all = await this.caller.kafka.engine.allTopics()
    const control = await this.caller.kafka.admin().cluster.controlResources()
    return all
      .filter(({ name, isInternal }) => !isInternal && !isControlTopic(name, control) && pattern.matches(name))
      .map(({ name }) => name)
  }

  async subscribe(subscription: Subscription): Promise<void> {
    if (this.#subscription === null && this.assignment.length > 0) throw subscriptionConflictError()
    const control = await this.caller.kafka.admin().cluster.controlResources()
    const topics = 'topics' in subscription ? subscription.topics : [new LinearRegExp(subscription.pattern, control)]
    await this.stop()
    this.#subscription = subscription
    const joined = Promise.withResolvers<void>()
    const running = this.#start(topics, () => joined.resolve())
    await settledWithin(this.#clock, JOIN_TIMEOUT_MS, Promise.race([joined.promise, running]))
    const failure = this.#failure
    if (failure === null) return
    await this.stop()
    throw failure
  }

  async assign(partitions: readonly TopicPartition[]): Promise<void> {
    if (this.#subscription !== null) throw subscriptionConflictError()
    for (const { topic, partition } of partitions) await requirePartition(this.caller.kafka, topic, partition)
    await this.stop()
    void this.#start([], () => {})
    const consumer = this.#consumer!
    const { autoOffsetReset: reset, autoCommit } = this.settings
    // Like every automatic commit, this fails while the group has subscribed members, which must not prevent reading.
    if (autoCommit && reset === 'latest') await this.#commitStartOffsets(consumer, partitions).catch(() => {})
    const committed = await consumer.committed(partitions)
    // With a known start offset, a seek can follow immediately.
    const start = (partition: number): StartOffset | undefined =>
      committed[partition]?.offset ?? (reset === 'none' ? undefined : reset)
    consumer.assign(
      partitions.map((partition, index) =>
        start(index) === undefined ? partition : { ...partition, offset: start(index)! },
      ),
    )
  }

  /** Otherwise a successor would start at a later end. The consumer does this only if it chooses the offsets itself. */
  async #commitStartOffsets(consumer: Consumer, partitions: readonly TopicPartition[]): Promise<void> {
    const committed = await consumer.committed(partitions)
    const uncommitted = partitions.filter((_, index) => committed[index] === null)
    if (uncommitted.length === 0) return
    await consumer.commit(await this.caller.kafka.admin().offsets.list(uncommitted, 'end'))
  }

  seek(location: TopicPartition, to: StartOffset): void {
    if (!this.#isAssigned(location)) {
      throw new GatewayError(
        40_903,
        `This consumer is not assigned partition ${location.partition} of ${location.topic}`,
      )
    }
    this.#dropPrefetched(keyOf(location))
    this.#delivered.delete(keyOf(location))
    this.#consumer!.seek(location, to)
  }

  /**
   * Waits for records until the timeout, even during a rebalance. Pass the result to `settle`. `reserve` is told the
   * size of each record. If it throws, the next read returns the records.
   */
  async take(
    timeoutMs: number,
    maxBytes: number,
    isDisconnected: () => boolean,
    reserve: (bytes: number) => void,
  ): Promise<readonly ConsumerRecord[]> {
    try {
      return detach(await this.#take(timeoutMs, maxBytes, isDisconnected, reserve))
    } finally {
      this.#isReading = false
      this.#enforcePrefetchQuota()
    }
  }

  /** Beyond its user's quota, an instance holds records only during a read. The next read fetches the rest again. */
  #enforcePrefetchQuota(): void {
    for (const [key, { records, at }] of this.#prefetched) {
      if (this.#isReading || this.#prefetchQuota.violation(this.caller) === null) return
      const { topic, partition, offset } = records[at]!
      this.#dropPrefetched(key)
      if (this.#isAssigned({ topic, partition })) this.#consumer!.seek({ topic, partition }, offset)
    }
  }

  #dropPrefetched(key: string): void {
    this.#prefetchQuota.release(this.caller, this.#prefetched.get(key)?.size ?? 0)
    this.#prefetched.delete(key)
  }

  async #take(
    timeoutMs: number,
    maxBytes: number,
    isDisconnected: () => boolean,
    reserve: (bytes: number) => void,
  ): Promise<ConsumerRecord[]> {
    if (this.#consumer === null) {
      throw new GatewayError(40_903, 'Cannot fetch records: this consumer has no subscription or assignment')
    }
    const untilMs = this.#clock.monotonic() + timeoutMs
    // A later commit supersedes a failed one, unless the caller is not authorized.
    const onCommitError = (error: unknown): void => {
      if (gatewayError(error).status === 403) this.#failure ??= error as Error
    }
    // A new read implies that the caller has processed the previous records.
    if (this.settings.autoCommit) await settledWithin(this.#clock, timeoutMs, this.commit().catch(onCommitError))
    this.#isReading = true
    const taken: ConsumerRecord[] = []
    const add = (record: ConsumerRecord): void => {
      try {
        reserve(sizeOfRecord(record))
      } catch (error) {
        this.settle(taken, 0)
        throw error
      }
      taken.push(record)
    }
    let bytes = 0
    let memory = 0
    for (;;) {
      if (this.#skipNotice !== null) return this.#stopAtSkip(this.#skipNotice, taken, isDisconnected())
      for (const [key, batch] of this.#prefetched) {
        for (; batch.at < batch.records.length; batch.at++) {
          const record = batch.records[batch.at]!
          bytes += (record.key?.length ?? 0) + (record.value?.length ?? 0)
          memory += sizeOfRecord(record)
          if (taken.length > 0 && (bytes > maxBytes || memory > 2 * MAX_PREFETCH_BYTES)) return taken
          add(record)
        }
        this.#dropPrefetched(key)
      }
      if (this.#failure === null) this.#consumer.resume(this.assignment)
      else if (taken.length === 0) throw this.#failure
      const leftMs = untilMs - this.#clock.monotonic()
      if (leftMs <= 0 || isDisconnected() || (taken.length > 0 && bytes >= this.settings.minBytes)) return taken
      await settledWithin(this.#clock, Math.min(leftMs, 500), new Promise<void>((resolve) => (this.#wake = resolve)))
    }
  }

  /** The client must learn of a skip before it commits past it, so the notice waits for a read that can report it. */
  #stopAtSkip(notice: GatewayError, taken: ConsumerRecord[], isDisconnected: boolean): ConsumerRecord[] {
    if (taken.length > 0 || isDisconnected) return taken
    this.#skipNotice = null
    throw notice
  }

  /** The first `count` records have reached the caller. The others are read again. */
  settle(records: readonly ConsumerRecord[], count: number): void {
    const assigned = new Set(this.assignment.map(keyOf))
    for (const [index, { topic, partition, offset }] of records.entries()) {
      const key = keyOf({ topic, partition })
      if (!assigned.has(key)) continue
      if (index < count) {
        this.#delivered.set(key, { topic, partition, offset: offset + 1 })
      } else {
        assigned.delete(key)
        this.#dropPrefetched(key)
        this.#consumer!.seek({ topic, partition }, offset)
      }
    }
  }

  /** By default, commits the delivered offsets. */
  async commit(offsets: readonly OffsetAndMetadata[] | null = null): Promise<void> {
    const chosen = offsets ?? [...this.#delivered.values()]
    if (chosen.length === 0) return
    if (this.#consumer === null) await this.caller.kafka.admin().groups.commit(this.#groupId, chosen)
    else await this.#consumer.commit(chosen)
    if (offsets === null) {
      for (const target of chosen) {
        if (this.#delivered.get(keyOf(target)) === target) this.#delivered.delete(keyOf(target))
      }
    }
  }

  async committed(locations: readonly TopicPartition[]): Promise<OffsetAndMetadata[]> {
    const requested = new Set(locations.map(keyOf))
    return (await this.caller.kafka.admin().groups.committed(this.#groupId)).filter((commit) =>
      requested.has(keyOf(commit)),
    )
  }

  /** Leaves the group. `isGraceful` is false if the caller may have crashed before processing its last records. */
  async stop(isGraceful = true): Promise<void> {
    try {
      if (isGraceful && this.settings.autoCommit) await this.commit()
    } finally {
      const consumer = this.#consumer
      this.#consumer = null
      this.#subscription = null
      this.#failure = null
      this.#skipNotice = null
      for (const key of this.#prefetched.keys()) this.#dropPrefetched(key)
      this.#delivered.clear()
      await consumer?.close()
    }
  }

  #start(topics: readonly (string | RegExp)[], onPartitionsAssigned: () => void): Promise<void> {
    const forget = (locations: readonly TopicPartition[]): void => {
      for (const location of locations) {
        this.#dropPrefetched(keyOf(location))
        this.#delivered.delete(keyOf(location))
      }
    }
    const consumer = this.caller.kafka.consumer({
      groupId: this.#groupId,
      topics,
      autoCommit: false,
      commitStartOffsets: this.settings.autoCommit,
      autoOffsetReset: this.settings.autoOffsetReset,
      fetchMaxBytes: MIB,
      bufferBytes: 2 * MIB,
      responseBudget: this.caller.responseBudget,
      isTraced: false,
      onPartitionsAssigned,
      onPartitionsRevoked: forget,
      onPartitionsLost: forget,
      onOversizedBatch: ({ topic, partition, nextOffset }) => {
        const message = `Batches that are too large to read are skipped. The first ends before offset ${nextOffset} of ${topic}-${partition}`
        this.#skipNotice ??= new GatewayError(42_203, message)
        this.#wake?.()
      },
    })
    this.#consumer = consumer
    return consumer
      .run({
        eachBatch: (batch) => {
          if (this.#consumer !== consumer) return
          const { records } = batch
          const key = keyOf(batch)
          const prefetchedBytes = [...this.#prefetched.values()].reduce((sum, { size }) => sum + size, 0)
          batch.resolve(records.at(-1)!)
          consumer.pause([batch])
          if (prefetchedBytes > MAX_PREFETCH_BYTES || this.#prefetched.has(key)) {
            consumer.seek(batch, records[0]!.offset)
          } else {
            const size = sizeOfRecords(records)
            this.#prefetched.set(key, { records: detach(records), at: 0, size })
            this.#prefetchQuota.charge(this.caller, size)
            this.#enforcePrefetchQuota()
          }
          this.#wake?.()
        },
      })
      .catch((error: unknown) => {
        if (this.#consumer === consumer) this.#failure = error as Error
        // Otherwise its buffers would hold the user's response budget until the instance is deleted.
        consumer.pause()
        this.#wake?.()
      })
  }

  #isAssigned(location: TopicPartition): boolean {
    return this.assignment.some((assigned) => keyOf(assigned) === keyOf(location))
  }
}

/** The consumer takes a RegExp. But a caller's pattern must run in linear time, and match whole names as in Java. */
class LinearRegExp extends RegExp {
  readonly #pattern: Pattern
  readonly #control: ControlResources

  constructor(source: string, control: ControlResources) {
    super('')
    this.#control = control
    try {
      this.#pattern = Pattern.ofConfig(source)
    } catch (error) {
      throw new GatewayError(422, `\`topic_pattern\` is not valid: ${(error as Error).message}`)
    }
  }

  override [Symbol.search](name: string): number {
    return !isControlTopic(name, this.#control) && this.#pattern.matches(name) ? 0 : -1
  }
}

function keyOf({ topic, partition }: TopicPartition): string {
  return `${partition} ${topic}`
}

export function subscriptionConflictError(): GatewayError {
  return new GatewayError(
    40_903,
    'Topic subscription, pattern subscription and partition assignment are mutually exclusive',
  )
}
