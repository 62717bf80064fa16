import type { Clock } from '@ottla/base'
import { type Consumer, KafkaError, type OffsetAndMetadata } from '@ottla/client'
import type { Task } from '../runtime/task.ts'
import { WATERMARKS_MARKER } from '../watermarks/task-watermarks.ts'
import { encodeMetadata } from './offset-metadata.ts'
import type { RecordQueue } from './record-queue.ts'

/** The longest that a task waits for a lagging partition's records to be fetched, unless it is a joined table. */
const MAX_IDLE_MS = 1000
/** The time slice after which a task yields to other work, such as heartbeats. */
const TIME_SLICE_MS = 50

/**
 * A task with its input partitions. It processes the record with the lowest time first, so that joins and windows see
 * the right order.
 */
export class ActiveTask {
  /** The sub-topology and the partition, for example `0_2`. */
  readonly id: string
  readonly task: Task
  readonly inputs: readonly RecordQueue[]
  /** The redriven dead letters that are due. See `Redrives`. */
  readonly redrives: (() => void)[] = []
  readonly #committed = new Map<RecordQueue, OffsetAndMetadata>()
  /** The inputs found without lag during the current call of `process`, which no fetch can interrupt. */
  readonly #drained = new Set<RecordQueue>()
  #idleSince: number | null = null

  constructor(id: string, task: Task, inputs: readonly RecordQueue[]) {
    this.id = id
    this.task = task
    this.inputs = inputs
  }

  /** True if there are records that could be processed later. */
  get isWaiting(): boolean {
    return this.redrives.length > 0 || this.inputs.some(({ head }) => head !== null)
  }

  /** Processes up to `limit` records, and fewer if they are slow. Returns their number. */
  process(limit: number, consumer: Consumer, now: number, clock: Clock, mayProcess?: () => boolean): number {
    let count = 0
    this.#drained.clear()
    for (; count < limit && !this.task.isFull; count++) {
      if (count % 4 === 3 && clock.monotonic() > now + TIME_SLICE_MS) break
      if (mayProcess?.() === false) break
      if (this.redrives.length > 0) {
        this.redrives.shift()!()
        continue
      }
      const input = this.#nextInput(consumer, now)
      if (input === null) break
      this.task.process(input.take())
    }
    this.task.endBatch()
    return count
  }

  /** Returns the offsets changed since the last commit. Throws if the task has just been revoked. */
  uncommitted(consumer: Consumer): OffsetAndMetadata[] {
    const changed: OffsetAndMetadata[] = []
    for (const input of this.inputs) {
      const { topic, partition } = input
      const offset = this.#positionOf(input, consumer)
      const times = this.task.offsetMetadata.ofInput(topic)
      if (this.task.watermarks !== undefined) times.set(WATERMARKS_MARKER, 1)
      const metadata = encodeMetadata(times)
      const committed = this.#committed.get(input)
      // `isChanged` covers a recreated topic, which can reach the same offset after the group's commit was deleted.
      if (offset !== null && (input.isChanged || offset !== committed?.offset || metadata !== committed.metadata)) {
        changed.push({ topic, partition, offset, metadata })
      }
    }
    return changed
  }

  markCommitted(offsets: readonly OffsetAndMetadata[]): void {
    this.task.offsetMetadata.markCommitted()
    for (const input of this.inputs) {
      const committed = offsets.find(({ topic, partition }) => topic === input.topic && partition === input.partition)
      if (committed === undefined) continue
      this.#committed.set(input, committed)
      input.isChanged = false
    }
  }

  /** Holds back an input's event time until the tracker has assessed its new writers, which may bring a backlog. */
  resetCeiling(input: RecordQueue, writerIds: string): void {
    input.writerIds = writerIds
    input.ceilings.clear()
    this.task.watermarks!.ceilings.set(input.topic, -1)
  }

  /** Passes the watermarks that the inputs have reached to the task. Throws if the task has just been revoked. */
  collectWatermarks(consumer: Consumer): void {
    const watermarks = this.task.watermarks!
    watermarks.idleTopics.clear()
    for (const input of this.inputs) {
      const position = this.#positionOf(input, consumer) ?? -1
      const ceiling = input.ceilings.take(position)
      if (ceiling !== undefined) watermarks.ceilings.set(input.topic, ceiling)
      watermarks.raise(input.topic, input.watermarks.take(position) ?? -1)
      if (input.idlePeriod !== null) watermarks.idleTopics.set(input.topic, input.idlePeriod)
    }
    // A merged topic with fewer partitions sends this task nothing, so it must not hold the task back.
    const absent = this.task.topics.filter((topic) => !this.inputs.some((input) => input.topic === topic))
    for (const topic of absent) watermarks.raise(topic, Number.MAX_SAFE_INTEGER)
  }

  #positionOf(input: RecordQueue, consumer: Consumer): number | null {
    if (consumer.isAssigned(input)) return input.head?.offset ?? consumer.resolvedPosition(input)
    throw new KafkaError('UNKNOWN_MEMBER_ID', `the group has removed this member, so it cannot commit task ${this.id}`)
  }

  #nextInput(consumer: Consumer, now: number): RecordQueue | null {
    if (this.inputs.length === 1) {
      const only = this.inputs[0]!
      return only.head === null || only.isBlocked ? null : only
    }
    let next: RecordQueue | null = null
    const missing: RecordQueue[] = []
    for (const input of this.inputs) {
      const { head } = input
      if (head === null) {
        missing.push(input)
      } else if (!input.isBlocked) {
        input.time ??= this.task.timeOf(head)
        if (next === null || input.time < next.time!) next = input
      }
    }
    if (next === null || missing.length === 0 || !this.#hasLag(missing, consumer)) {
      this.#idleSince = null
      return next
    }
    this.#idleSince ??= now
    if (now - this.#idleSince < MAX_IDLE_MS) return null
    const { mergedTables } = next
    const tables = missing.filter(({ topic }) => mergedTables.includes(topic))
    return this.#hasLag(tables, consumer) ? null : next
  }

  /** True if the brokers have more records for one of these inputs, or if this is not currently known. */
  #hasLag(inputs: readonly RecordQueue[], consumer: Consumer): boolean {
    for (const input of inputs) {
      if (this.#drained.has(input)) continue
      const lag = consumer.lag().find(({ topic, partition }) => topic === input.topic && partition === input.partition)
      if (lag !== undefined && (lag.records !== 0 || lag.isStale)) return true
      this.#drained.add(input)
    }
    return false
  }
}
