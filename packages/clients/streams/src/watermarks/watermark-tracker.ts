/**
 * Carries watermarks across repartition topics without writing to them. Each task commits the watermarks of its inputs
 * with its offsets. The tracker reads those commits first and the end offsets second, so whatever the upstream tasks
 * had processed lies before these ends. A task that reaches such an end adopts the slowest upstream watermark.
 *
 * Idleness is derived from the same offsets, so a partition with a backlog is never idle, however slow or dead the
 * process that reads it.
 *
 * An upstream application interleaves the partitions of its backlog in any order, and may assign new timestamps, so
 * neither the times in its output nor its own watermarks can be trusted. Its output gets a ceiling instead: the newest
 * time seen one idle timeout ago, which applies once that application's existing input has been read from the topic.
 *
 * Brokers do not announce commits, so the tracker has to poll. It backs off while nothing changes, until its own thread
 * receives records or a poll reveals the progress of another member.
 */
import { type Clock, coalescedMs, idleBackoffMs, type Logger, sleep } from '@ottla/base'
import { maxOf } from '@ottla/base/arrays'
import { KafkaError, type PartitionOffset } from '@ottla/client'
import { Idleness, type PartitionActivity } from './idleness.ts'
import { type Commits, type Progress, partitionKey, upstreamWatermark } from './progress.ts'
import type { StreamTimeMembers } from './stream-time-members.ts'

const POLL_INTERVAL_MS = 250
/** While an idle timeout runs, polls must be frequent enough to end it on time, and to notice outages. */
const MIN_POLLS_PER_TIMEOUT = 40

interface Environment {
  readonly clock: Clock
  readonly logger: Logger
}

/** The part of a `RecordQueue` that the tracker sets. */
interface TrackedInput extends Record<'watermarks' | 'ceilings', { add(offset: number, time: number): void }> {
  readonly topic: string
  idlePeriod: number | null
}

export class WatermarkTracker {
  readonly #world: Environment
  readonly #idleTimeoutMs: number
  readonly #maxDelayMs: number
  /** When the brokers were last found unreachable or slow, or else when the tracker started. */
  #disruptedAtMs: number
  readonly #progress: Progress
  readonly #streamTimeMembers: StreamTimeMembers | undefined
  readonly #inputs: ReadonlyMap<string, TrackedInput>
  readonly #sources: readonly { readonly topic: string; readonly peers: string[]; readonly idleness: Idleness }[]
  /** For each fully processed partition, its end offset and when that was first seen. */
  readonly #quiet = new Map<string, { readonly offset: number; sinceMs: number }>()
  /** For topics that have had upstream writers: the time up to which those have processed their input. */
  readonly #writtenUpToMs = new Map<string, number>()
  /** The end offsets and commits that the last poll found. */
  #snapshot = ''
  #activeAtMs: number
  /** Ends the current backoff. */
  #backoff: AbortController | null = null

  /** `inputs` is a live view of the thread's partitions. */
  constructor(
    world: Environment,
    progress: Progress,
    inputs: ReadonlyMap<string, TrackedInput>,
    idleTimeoutMs: number,
    maxDelayMs: number = Infinity,
    streamTimeMembers?: StreamTimeMembers,
  ) {
    const { lineage } = progress
    this.#world = world
    this.#idleTimeoutMs = idleTimeoutMs
    this.#maxDelayMs = maxDelayMs
    this.#disruptedAtMs = world.clock.monotonic()
    this.#activeAtMs = this.#disruptedAtMs
    this.#progress = progress
    this.#streamTimeMembers = streamTimeMembers
    this.#inputs = inputs
    this.#sources = lineage.topics
      .filter((topic) => !lineage.isRepartitionTopic(topic))
      .map((topic) => ({ topic, peers: lineage.peersOf(topic), idleness: new Idleness(idleTimeoutMs) }))
  }

  /** Calls `onUpdate` whenever it may have changed the inputs. */
  async run(signal: AbortSignal, onUpdate: () => void): Promise<void> {
    signal.addEventListener('abort', () => this.#backoff?.abort())
    const followers = this.#sources.map(({ topic, peers }) => {
      const idleness = new Idleness(this.#idleTimeoutMs)
      return this.#repeat(() => this.#followWriters(topic, peers, idleness, onUpdate, signal), signal)
    })
    await Promise.all([this.#repeat(() => this.#poll(signal).then(onUpdate), signal), ...followers])
  }

  /** Returns to the full polling rate. */
  markActive(): void {
    this.#activeAtMs = this.#world.clock.monotonic()
    this.#backoff?.abort()
    this.#backoff = null
  }

  #backoffMs(): number {
    // Watermarks that follow the wall clock never stand still.
    if (this.#maxDelayMs !== Infinity) return 0
    const idleMs = this.#world.clock.monotonic() - this.#activeAtMs
    const isTimeoutPending = idleMs < 2 * this.#idleTimeoutMs
    return Math.min(idleBackoffMs(idleMs), isTimeoutPending ? this.#idleTimeoutMs / MIN_POLLS_PER_TIMEOUT : Infinity)
  }

  async #repeat(poll: () => Promise<void>, signal: AbortSignal): Promise<void> {
    const { clock, logger } = this.#world
    while (!signal.aborted) {
      try {
        if (this.#inputs.size > 0) await poll()
      } catch (error) {
        if (!(error instanceof KafkaError)) throw error
        // Producers were probably cut off too, so the outage must not count as idle time.
        this.#quiet.clear()
        this.markActive()
        this.#disruptedAtMs = clock.monotonic()
        if (!signal.aborted) logger.log('info', 'failed to advance the watermarks', { reason: error.message })
      }
      const backoffMs = coalescedMs(clock, this.#backoffMs())
      if (backoffMs > POLL_INTERVAL_MS && !signal.aborted) {
        this.#backoff ??= new AbortController()
        await sleep(clock, backoffMs, this.#backoff.signal)
      } else {
        await sleep(clock, POLL_INTERVAL_MS, signal)
      }
    }
  }

  async #poll(signal: AbortSignal): Promise<void> {
    const { lineage } = this.#progress
    const nowMs = this.#world.clock.monotonic()
    // A partition is not quiet while its writers have a backlog. Like the clock, this must be read before the ends.
    const writtenUpToMs = new Map(this.#writtenUpToMs)
    const commits = await this.#progress.commits(signal)
    const ends = await this.#progress.endOffsets(lineage.topics, signal)
    const stalledMs = this.#world.clock.monotonic() - nowMs - POLL_INTERVAL_MS
    const snapshot = JSON.stringify(ends.map((end) => [end.offset, commits(end)]))
    if (snapshot !== this.#snapshot) this.markActive()
    this.#snapshot = snapshot
    const partitions = ends.map((end) => ({
      ...end,
      ...this.#activityOf(end, commits, writtenUpToMs.get(end.topic) ?? nowMs),
    }))
    // The client retries these requests, so most outages show as a slow response. Producers were probably stalled too.
    if (stalledMs > 0) {
      // The stall postpones the idle timeouts, and with them the backoff.
      if (this.#activeAtMs <= nowMs) this.#activeAtMs += stalledMs
      for (const quiet of this.#quiet.values()) {
        if (quiet.sinceMs <= nowMs) quiet.sinceMs += stalledMs
      }
    }
    if (stalledMs > this.#maxDelayMs / 2) this.#disruptedAtMs = this.#world.clock.monotonic()
    const partitionsOf = (topic: string): typeof partitions =>
      partitions.filter((partition) => partition.topic === topic)
    const idleTopics = new Set<string>()
    const members = this.#streamTimeMembers
    members?.update(ends, commits, nowMs)
    // What the members without watermarks would have committed for the partitions that they have read to the end.
    const inferred = new Map<string, number>()
    const advance = (end: PartitionOffset, watermark: number): void => {
      this.#inputs.get(partitionKey(end))?.watermarks.add(end.offset, watermark)
      const isStalled = members !== undefined && members.stalledMs(end, nowMs) >= this.#idleTimeoutMs
      if (isStalled && commits(end).offset >= end.offset) inferred.set(partitionKey(end), watermark)
    }
    const withInferred: Commits = (partition) => {
      const commit = commits(partition)
      return { ...commit, watermark: Math.max(commit.watermark, inferred.get(partitionKey(partition)) ?? -1) }
    }
    const reportsTime = (partition: (typeof partitions)[number]): boolean =>
      partition.time >= 0 || (members?.stalledMs(partition, nowMs) ?? 0) < this.#idleTimeoutMs
    for (const { topic, peers, idleness } of this.#sources) {
      const watermark = idleness.update(peers.flatMap(partitionsOf).filter(reportsTime), nowMs)
      const idle = partitionsOf(topic).filter((partition) => idleness.isIdle(partition))
      for (const end of idle) advance(end, watermark)
      if (!this.#progress.writers.has(topic)) this.#followClock(topic, partitionsOf(topic), nowMs)
      if (idle.length === partitionsOf(topic).length) idleTopics.add(topic)
    }
    for (const topic of lineage.topics.filter((topic) => lineage.isRepartitionTopic(topic))) {
      const watermark = upstreamWatermark(lineage, topic, ends, withInferred)
      for (const end of partitionsOf(topic)) advance(end, watermark)
      const isUpstreamIdle = [...lineage.ofTopic(topic).keys()].every((upstream) => idleTopics.has(upstream))
      if (isUpstreamIdle && partitionsOf(topic).every(({ quietMs }) => quietMs > 0)) idleTopics.add(topic)
    }
    for (const input of this.#inputs.values()) {
      input.idlePeriod = idleTopics.has(input.topic) ? nowMs / this.#idleTimeoutMs : null
    }
  }

  /** The time applies at the end offsets, so it cannot overtake a backlog. */
  #followClock(topic: string, ends: readonly PartitionOffset[], writtenUpToMs: number): void {
    const { writers } = this.#progress
    if (this.#maxDelayMs === Infinity) return
    const time = this.#clockTime(writtenUpToMs) - writers.delayMs(topic)
    for (const end of ends) this.#inputs.get(partitionKey(end))?.watermarks.add(end.offset, time)
  }

  /** The event time whose records had all arrived at a monotonic time, or -1. */
  #clockTime(monotonicMs: number): number {
    const { clock } = this.#world
    // After an outage, producers first have to deliver what they have buffered.
    if (monotonicMs - this.#disruptedAtMs < Math.min(this.#maxDelayMs, this.#idleTimeoutMs)) return -1
    return Math.max(-1, Math.floor(clock.now() - (clock.monotonic() - monotonicMs) - this.#maxDelayMs))
  }

  async #followWriters(
    topic: string,
    peers: readonly string[],
    idleness: Idleness,
    onUpdate: () => void,
    signal: AbortSignal,
  ): Promise<void> {
    const { writers } = this.#progress
    const startMs = this.#world.clock.monotonic()
    const writerIds = writers.idsOf(topic)
    const isInterleaved = await writers.isInterleaved(topic)
    if (!this.#writtenUpToMs.has(topic)) {
      if (!isInterleaved && !writers.has(topic)) {
        // A task may have seen a writer that came and went between two polls.
        for (const input of this.#inputs.values()) {
          if (input.topic === topic) input.ceilings.add(0, Infinity)
        }
        return
      }
      this.#writtenUpToMs.set(topic, startMs)
    }
    const commits = await this.#progress.commits(signal)
    await writers.untilWritten(topic, signal)
    const ends = await this.#progress.endOffsets(peers, signal)
    // These ends may include a part of a new writer's backlog.
    if (writers.idsOf(topic) !== writerIds) return
    const settledTime = idleness.settle(maxOf(ends.map((end) => commits(end).time)), startMs)
    const ceiling = isInterleaved ? Math.max(settledTime, this.#clockTime(startMs)) - writers.delayMs(topic) : Infinity
    for (const end of ends) {
      if (end.topic === topic) this.#inputs.get(partitionKey(end))?.ceilings.add(end.offset, ceiling)
    }
    this.#followClock(
      topic,
      ends.filter((end) => end.topic === topic),
      startMs,
    )
    this.#writtenUpToMs.set(topic, startMs)
    onUpdate()
  }

  #activityOf(end: PartitionOffset, commits: Commits, untilMs: number): PartitionActivity {
    const key = partitionKey(end)
    const { offset, time } = commits(end)
    if (offset < end.offset) {
      this.#quiet.delete(key)
    } else if (this.#quiet.get(key)?.offset !== end.offset) {
      this.#quiet.set(key, { offset: end.offset, sinceMs: this.#world.clock.monotonic() })
    }
    return { time, quietMs: untilMs - (this.#quiet.get(key)?.sinceMs ?? untilMs) }
  }
}
