import { minOf } from '@ottla/base/arrays'
import { BACKDATED, type Origin, type StreamRecord } from '../record.ts'
import type { OffsetMetadata } from '../runtime/offset-metadata.ts'
import type { ProcessorContext } from '../runtime/processor.ts'
import type { StoreBuilder } from '../state/store.ts'
import type { Topology, TopologyNode } from '../topology/topology.ts'
import { PARTITION_TIME_HEADER, readTimeHeader, withTimeHeader } from './headers.ts'
import { Idleness } from './idleness.ts'
import { combineWatermarks, type Inputs, type Lineage } from './lineage.ts'
import { MAX_TIMESTAMP_AHEAD_MS, PartitionClock } from './partition-clock.ts'
import { type Emission, Watermark } from './watermark.ts'

/** The name of an input's watermark in the task's offset metadata. */
export const watermarkKey = (topic: string): string => `watermark:${topic}`

/** Marks the commits of a member with watermarks. The colon keeps earlier releases from committing it again. */
export const WATERMARKS_MARKER = 'watermarks:'

/** How long, on the wall clock, a window without a grace period stays open. It covers clock skew and retries. */
const STRAGGLER_WAIT_MS = 5000

/** True if a task's results depend on how event time advances. */
export function usesEventTime(topology: Topology): boolean {
  return topology.outputDelays.size > 0 || [...topology.stores.values()].some(expiresByEventTime)
}

export function expiresByEventTime(store: StoreBuilder): boolean {
  return store.isVersioned === true || 'retention.ms' in store.topicConfigs
}

/** The `PartitionClock.idleTime` in one input's committed metadata, or -1. In a self-join, that of the slower side. */
export function committedPartitionTime(metadata: ReadonlyMap<string, number>): number {
  const times = [...metadata].filter(([name]) => name.startsWith('idleTime:')).map(([, time]) => time)
  return times.length === 0 ? -1 : minOf(times)
}

const CLOCK_FIELDS = ['time', 'candidate', 'idleTime'] as const

/** Returns null for a record that it has dropped. */
type Observer = (record: StreamRecord) => StreamRecord | null
type ObserverContext = Pick<ProcessorContext, 'now' | 'drop'>

export interface WatermarkSettings {
  readonly lineage: Lineage
  /** True if the owner tracks the source partitions, and passes their times as a repartition topic does. */
  readonly isManual?: boolean
  /** True if the owner, as SQL does, validates timestamps and reports skipped records itself. */
  readonly accountsForLoss?: boolean
}

/** The watermarks of one task's inputs and stores. They are committed with its offsets. */
export class TaskWatermarks {
  /** The inputs for which all upstream partitions are idle, with their `RecordQueue.idlePeriod`. */
  readonly idleTopics: Map<string, number> = new Map()
  /** For inputs that other applications interleave: the time that neither lateness nor the watermark may exceed. */
  readonly ceilings: Map<string, number> = new Map()
  readonly #pendingExpiry = new Map<string, { topics: string; idlePeriod: number; time: number }>()
  readonly #topology: Topology
  readonly #settings: WatermarkSettings
  readonly #metadata: OffsetMetadata
  /** In topological order. */
  readonly #stores = new Map<string, Watermark>()
  /** By source topic, the names of its partition clocks. In a self-join, each side has its own. */
  readonly #partitionTimeKeys = new Map<string, string[]>()
  readonly #clocks = new Map<string, PartitionClock>()
  /** By input, the watermarks whose results may not all be emitted yet. Downstream tasks must not see them. */
  readonly #targets = new Map<string, number>()
  /** By input, the time that it has reached. It becomes the target at once, or after the wait for stragglers. */
  readonly #reached = new Map<string, number>()
  #stragglerWaits: ReadonlyMap<string, Idleness> | undefined
  #isActive = false

  constructor(topology: Topology, settings: WatermarkSettings, metadata: OffsetMetadata) {
    this.#topology = topology
    this.#settings = settings
    this.#metadata = metadata
    // A restoring task or a standby follows the commits of others, who have emitted the results.
    metadata.onCommit(() => {
      if (!this.#isActive) {
        for (const [name, watermark] of this.#stores) watermark.time = this.#timeOfStore(name)
      }
    })
  }

  ofStore(name: string): Watermark {
    if (!this.#stores.has(name)) this.#stores.set(name, new Watermark())
    return this.#stores.get(name)!
  }

  ofTopic(topic: string): number {
    return this.#targets.get(topic) ?? this.#metadata.get(watermarkKey(topic)) ?? -1
  }

  /** Call before a restore, with the times of the task's last commit. */
  expectState(committed: ReadonlyMap<string, number>): void {
    const hasWatermarks = [...committed.keys()].some((name) => name.includes(':'))
    const followsStreamTime = !hasWatermarks && this.#settings.accountsForLoss !== true
    for (const watermark of this.#stores.values()) watermark.followsStreamTime = followsStreamTime
  }

  /** Call after the restore. Windows that stream time has closed stay closed, because their state is gone. */
  start(): void {
    for (const [name, watermark] of this.#stores) {
      if (!watermark.followsStreamTime) continue
      watermark.followsStreamTime = false
      if (this.#topology.storeOf(name).hasWindows === true) watermark.time = watermark.streamTime()
    }
  }

  /** Takes effect with the next `advance`. */
  raise(topic: string, time: number): void {
    const capped = this.#cap(topic, time)
    if (capped > (this.#reached.get(topic) ?? -1)) this.#reached.set(topic, capped)
  }

  backdate(origin: Origin): Origin {
    return this.#settings.accountsForLoss === true ? origin : { ...origin, partitionTime: BACKDATED }
  }

  #setTargets(nowMs: number): void {
    this.#stragglerWaits ??= new Map(
      [...this.#stores]
        .filter(([, { awaitsStragglers }]) => awaitsStragglers)
        .flatMap(([store]) => [...this.#settings.lineage.ofStore(store).keys()])
        .map((topic) => [topic, new Idleness(STRAGGLER_WAIT_MS)]),
    )
    for (const [topic, reached] of this.#reached) {
      const time = this.#stragglerWaits.get(topic)?.settle(reached, nowMs) ?? reached
      if (time > this.ofTopic(topic)) this.#targets.set(topic, time)
    }
  }

  #cap(topic: string, time: number): number {
    return Math.min(time, this.ceilings.get(topic) ?? Infinity)
  }

  /**
   * Yields the work of each store in turn. All earlier records must have reached a store before its work starts.
   * `nowMs` is the time of a monotonic clock.
   */
  *advance(nowMs: number): Iterable<Emission> {
    this.#isActive = true
    for (const [key, clock] of this.#clocks) {
      for (const field of CLOCK_FIELDS) this.#metadata.set(`${field}:${key}`, clock[field])
    }
    for (const [topic, keys] of this.#partitionTimeKeys) {
      this.raise(topic, minOf(keys.map((key) => this.#clockOf(key).time)))
    }
    this.#setTargets(nowMs)
    for (const [name, watermark] of this.#stores) yield watermark.advance(this.#timeOfStore(name))
    for (const [topic, time] of this.#targets) this.#metadata.set(watermarkKey(topic), time)
  }

  /** Returns a function that sets `Origin.partitionTime` for the output of a step, or null if the step leaves it. */
  observerFor(node: TopologyNode, context: ObserverContext): Observer | null {
    const { lineage, isManual = false } = this.#settings
    const { nodes, timestampAssigners } = this.#topology
    const topics = [...lineage.ofNode(node.name).keys()]
    if (isManual || topics.some((topic) => lineage.isRepartitionTopic(topic))) {
      return node.type === 'source' ? restorePartitionTime : null
    }
    const hasEventTime = timestampAssigners.get(node.name)
    if (hasEventTime !== undefined) return this.#trackPartitionTime(node.name, topics, hasEventTime, context)
    const isAssignedLater = [...timestampAssigners.keys()].some((name) => nodes.get(name)!.parents.includes(node.name))
    return node.type === 'source' && !isAssignedLater ? this.#trackPartitionTime('', topics, () => true, context) : null
  }

  #trackPartitionTime(
    assigner: string,
    topics: readonly string[],
    hasEventTime: (value: unknown) => boolean,
    { now, drop }: ObserverContext,
  ): Observer {
    const keys = new Map(topics.map((topic) => [topic, `${assigner}:${topic}`]))
    for (const [topic, key] of keys) {
      this.#partitionTimeKeys.set(topic, [...(this.#partitionTimeKeys.get(topic) ?? []), key])
    }
    return (record) => {
      const nowMs = now()
      if (record.timestamp > nowMs + MAX_TIMESTAMP_AHEAD_MS && this.#settings.accountsForLoss === true) {
        drop(record, 'its timestamp is too far in the future')
        return null
      }
      const clock = this.#clockOf(keys.get(record.origin.topic)!)
      if (hasEventTime(record.value)) clock.observe(record.timestamp, nowMs)
      const partitionTime = this.#cap(record.origin.topic, clock.time)
      return record.timestamp < partitionTime ? { ...record, origin: { ...record.origin, partitionTime } } : record
    }
  }

  /** Created on first use, because the committed metadata is loaded after the task. */
  #clockOf(key: string): PartitionClock {
    if (!this.#clocks.has(key)) {
      const committed = CLOCK_FIELDS.map((field) => [field, this.#metadata.get(`${field}:${key}`) ?? -1] as const)
      this.#clocks.set(key, new PartitionClock(Object.fromEntries(committed)))
    }
    return this.#clocks.get(key)!
  }

  #timeOfStore(name: string): number {
    const inputs = this.#settings.lineage.ofStore(name)
    const time = combineWatermarks(inputs, (topic) => this.ofTopic(topic))
    return this.#topology.storeOf(name).isVersioned === true
      ? Math.max(time, this.#timeWithoutIdle(name, inputs))
      : time
  }

  /**
   * Keeps a table from accumulating versions while the stream that reads it is silent. The time of the active inputs
   * applies only after the others have stayed idle for another timeout, because a load may reach the table first.
   */
  #timeWithoutIdle(name: string, inputs: Inputs): number {
    const idle = [...inputs.keys()].filter((topic) => this.idleTopics.has(topic))
    const idlePeriod = minOf(idle.map((topic) => this.idleTopics.get(topic)!))
    const pending = this.#pendingExpiry.get(name)
    const isStillIdle = idle.length > 0 && pending?.topics === idle.join()
    if (isStillIdle && idlePeriod < pending.idlePeriod + 1) return -1
    const active = new Map([...inputs].filter(([topic]) => !idle.includes(topic)))
    this.#pendingExpiry.set(name, {
      topics: idle.join(),
      idlePeriod,
      time: combineWatermarks(active, (topic) => this.ofTopic(topic)),
    })
    return isStillIdle ? pending.time : -1
  }
}

function restorePartitionTime(record: StreamRecord): StreamRecord {
  const partitionTime = readTimeHeader(record.headers, PARTITION_TIME_HEADER)
  if (partitionTime === undefined) return record
  const headers = withTimeHeader(record.headers, PARTITION_TIME_HEADER, undefined)
  return { ...record, headers, origin: { ...record.origin, partitionTime } }
}
