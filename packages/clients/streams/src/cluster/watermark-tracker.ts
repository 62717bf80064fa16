/**
 * Carries watermarks across repartition topics without writing to them. Each task commits the watermarks of its inputs
 * with its offsets. The tracker reads those commits first and the end offsets second, so whatever the upstream tasks
 * had processed lies before these ends. A task that reaches such an end adopts the slowest upstream watermark.
 *
 * Idleness is derived from the same offsets, so a partition with a backlog is never idle, however slow or dead the
 * process that reads it.
 */
import { sleep } from '@ottla/base'
import { type Kafka, KafkaError, type PartitionOffset } from '@ottla/client'
import { Idleness, type PartitionActivity } from '../watermarks/idleness.ts'
import { type Commits, type GroupProgress, partitionKey, upstreamWatermark } from './group-progress.ts'
import type { RecordQueue } from './record-queue.ts'

const POLL_INTERVAL_MS = 250

export class WatermarkTracker {
  readonly #kafka: Kafka
  readonly #idleTimeoutMs: number
  readonly #progress: GroupProgress
  readonly #inputs: ReadonlyMap<string, RecordQueue>
  readonly #sources: readonly { readonly topic: string; readonly peers: string[]; readonly idleness: Idleness }[]
  /** For each fully processed partition, its end offset and when that was first seen. */
  readonly #quiet = new Map<string, { readonly offset: number; readonly sinceMs: number }>()

  /** `inputs` is a live view of the thread's partitions. */
  constructor(kafka: Kafka, progress: GroupProgress, inputs: ReadonlyMap<string, RecordQueue>, idleTimeoutMs: number) {
    const { lineage } = progress
    this.#kafka = kafka
    this.#idleTimeoutMs = idleTimeoutMs
    this.#progress = progress
    this.#inputs = inputs
    this.#sources = lineage.topics
      .filter((topic) => !lineage.isRepartitionTopic(topic))
      .map((topic) => ({ topic, peers: lineage.peersOf(topic), idleness: new Idleness(idleTimeoutMs) }))
  }

  async run(signal: AbortSignal): Promise<void> {
    const { clock, logger } = this.#kafka.engine.world
    while (!signal.aborted) {
      try {
        if (this.#inputs.size > 0) await this.#poll(signal)
      } catch (error) {
        if (!(error instanceof KafkaError)) throw error
        // Producers were probably cut off too, so the outage must not count as idle time.
        this.#quiet.clear()
        if (!signal.aborted) logger.log('info', 'the watermarks cannot advance', { reason: error.message })
      }
      await sleep(clock, POLL_INTERVAL_MS, signal)
    }
  }

  async #poll(signal: AbortSignal): Promise<void> {
    const { lineage } = this.#progress
    const nowMs = this.#kafka.engine.world.clock.monotonic()
    const commits = await this.#progress.commits(signal)
    const ends = await this.#kafka.admin().offsets.list(lineage.topics, 'end', { isolation: 'uncommitted', signal })
    const partitions = ends.map((end) => ({ ...end, ...this.#activityOf(end, commits, nowMs) }))
    const partitionsOf = (topic: string): typeof partitions => partitions.filter((one) => one.topic === topic)
    const idleTopics = new Set<string>()
    for (const { topic, peers, idleness } of this.#sources) {
      const watermark = idleness.update(peers.flatMap(partitionsOf), nowMs)
      const idle = partitionsOf(topic).filter((one) => idleness.isIdle(one))
      for (const end of idle) this.#inputs.get(partitionKey(end))?.addWatermark(end.offset, watermark)
      if (idle.length === partitionsOf(topic).length) idleTopics.add(topic)
    }
    for (const topic of lineage.topics.filter((one) => lineage.isRepartitionTopic(one))) {
      const watermark = upstreamWatermark(lineage, topic, ends, commits)
      for (const end of partitionsOf(topic)) this.#inputs.get(partitionKey(end))?.addWatermark(end.offset, watermark)
      const isUpstreamIdle = [...lineage.ofTopic(topic).keys()].every((upstream) => idleTopics.has(upstream))
      if (isUpstreamIdle && partitionsOf(topic).every(({ quietMs }) => quietMs > 0)) idleTopics.add(topic)
    }
    for (const input of this.#inputs.values())
      input.idleAt = idleTopics.has(input.topic) ? nowMs / this.#idleTimeoutMs : null
  }

  #activityOf(end: PartitionOffset, commits: Commits, nowMs: number): PartitionActivity {
    const key = partitionKey(end)
    const { offset, watermark } = commits(end)
    if (offset < end.offset) this.#quiet.delete(key)
    else if (this.#quiet.get(key)?.offset !== end.offset)
      this.#quiet.set(key, { offset: end.offset, sinceMs: this.#kafka.engine.world.clock.monotonic() })
    return { time: watermark, quietMs: nowMs - (this.#quiet.get(key)?.sinceMs ?? nowMs) }
  }
}
