/** Keeps a search from waiting for partitions whose leader is offline or unresponsive. */
import type { Uuid } from '@ottla/base'
import { pushAll } from '@ottla/base/arrays'
import { type Kafka, KafkaError, type OffsetPosition, partial } from '@ottla/client'
import { ErrorCode } from '@ottla/protocol'
import type { LivenessProbe } from '../brokers/liveness-probe.ts'
import { ApiError } from '../http/route.ts'
import type { FoundRecords, SkippedPartition } from '../record-types.ts'
import { describeSkipped } from './left-out.ts'

const METADATA_TIMEOUT_MS = 1000

export class UnreadableError extends ApiError {
  readonly leftOut: readonly SkippedPartition[]

  constructor(leftOut: readonly SkippedPartition[], advice = '') {
    super(503, 'PARTITIONS_UNAVAILABLE', `${describeSkipped(leftOut)} ${advice}`.trim())
    this.leftOut = leftOut
  }
}

export interface FoundOffsets {
  /** By partition. */
  readonly offsets: ReadonlyMap<number, number>
  readonly leftOut: readonly SkippedPartition[]
}

export class Leaders {
  readonly #kafka: Kafka
  readonly #probe: LivenessProbe

  constructor(kafka: Kafka, probe: LivenessProbe) {
    this.#kafka = kafka
    this.#probe = probe
  }

  /**
   * The offsets of one partition, or of all if `partition` is null. With `isCommitted`, the end is before the first
   * open transaction. Throws if the brokers refuse all of them.
   */
  async offsets(
    topic: string,
    partition: number | null,
    position: OffsetPosition,
    isCommitted = false,
  ): Promise<FoundOffsets> {
    const [info] = await this.#kafka.engine.topics([topic])
    if (partition !== null && partition >= info!.partitions.length) await this.#checkPartition(topic, partition)
    const requested = partition === null ? info!.partitions.map(({ index }) => index) : [partition]
    const isolation = isCommitted ? 'committed' : 'uncommitted'
    const leftOut: SkippedPartition[] = []
    for (;;) {
      const remaining = requested.filter((partition) => !leftOut.some((left) => left.partition === partition))
      const locations = remaining.map((partition) => ({ topic, partition }))
      const controller = new AbortController()
      try {
        const { succeeded, failed } = await this.guard(topic, remaining, () =>
          partial(this.#kafka.admin().offsets.list(locations, position, { isolation, signal: controller.signal })),
        )
        if (succeeded.length === 0 && failed.size > 0) throw [...failed.values()][0]!
        for (const partition of remaining) {
          const error = failed.get(`${topic}-${partition}`)
          if (error !== undefined) leftOut.push({ partition, reason: `the leader returned ${error.code}` })
        }
        return { offsets: new Map(succeeded.map((result) => [result.partition, result.offset])), leftOut }
      } catch (error) {
        controller.abort()
        if (!(error instanceof UnreadableError)) throw error
        pushAll(leftOut, error.leftOut)
      }
    }
  }

  /**
   * Waits for `work`. Throws `UnreadableError` as soon as one of the partitions has no leader that responds, and an
   * `ApiError` if the topic is deleted.
   */
  async guard<T>(topic: string, partitions: readonly number[], work: () => Promise<T>): Promise<T> {
    const isSuspect = (id: number | undefined): boolean => id !== undefined && (id < 0 || this.#probe.isSilent(id))
    if (this.#leadersOf(topic, partitions).some(isSuspect)) await this.#checkLeaders(topic, partitions)
    return await this.#probe.withPeriodicCheck(work(), () => this.#checkLeaders(topic, partitions))
  }

  /** Relays search results. Throws `ApiError` if the topic is recreated, which invalidates the offsets. */
  async *whileSameTopic(topic: string, found: AsyncIterable<FoundRecords>): AsyncGenerator<FoundRecords> {
    let first = await this.#idOf(topic)
    const check = async (): Promise<void> => {
      const id = await this.#idOf(topic)
      first ??= id
      if (id !== null && id !== first) {
        throw new ApiError(409, 'TOPIC_REPLACED', `topic "${topic}" has been deleted and recreated`)
      }
    }
    try {
      for await (const result of found) {
        await check()
        yield result
      }
    } catch (error) {
      // The new topic may not have the offset.
      if (error instanceof KafkaError && error.code === 'OFFSET_OUT_OF_RANGE') await check()
      throw error
    }
  }

  /** The partition may be new, so refresh the metadata before throwing. */
  async #checkPartition(topic: string, partition: number): Promise<void> {
    await this.#refresh(topic)
    const last = (this.#kafka.engine.metadata.topic(topic)?.partitions.length ?? Infinity) - 1
    if (partition > last) {
      throw new ApiError(
        404,
        'NOT_FOUND',
        `partition ${partition} does not exist. The partitions of "${topic}" are 0 to ${last}`,
      )
    }
  }

  /** null if the topic is unknown. */
  async #idOf(topic: string): Promise<Uuid | null> {
    await this.#refresh(topic)
    return this.#kafka.engine.metadata.topic(topic)?.id ?? null
  }

  async #refresh(topic: string): Promise<void> {
    const { engine } = this.#kafka
    await engine
      .deadline(METADATA_TIMEOUT_MS)
      .within(engine.refresh([topic]))
      .catch(() => {})
  }

  async #checkLeaders(topic: string, partitions: readonly number[]): Promise<void> {
    const { engine } = this.#kafka
    const ids = new Set(this.#leadersOf(topic, partitions).filter((id): id is number => id !== undefined && id >= 0))
    const silent = await this.#probe.findUnresponsive([...ids])
    // Leadership may have moved. If the refresh fails, the cached leaders are used.
    await this.#refresh(topic)
    // Otherwise the client would wait a minute for the topic, blocking other searches.
    if (engine.metadata.topicError(topic) === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION) {
      throw new ApiError(404, 'UNKNOWN_TOPIC_OR_PARTITION', `topic "${topic}" has been deleted`)
    }
    const leftOut = this.#leadersOf(topic, partitions).flatMap((id, index): SkippedPartition[] => {
      if (id === undefined || (id >= 0 && !silent.has(id))) return []
      return [
        { partition: partitions[index]!, reason: id < 0 ? 'there is no leader' : `broker ${id} is not responding` },
      ]
    })
    if (leftOut.length > 0) throw new UnreadableError(leftOut)
  }

  /** -1 for a partition without a leader, and undefined for an unknown partition. */
  #leadersOf(topic: string, partitions: readonly number[]): (number | undefined)[] {
    const info = this.#kafka.engine.metadata.topic(topic)
    return partitions.map((partition) => info?.partitions[partition]?.leader)
  }
}
