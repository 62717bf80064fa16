import { sleep } from '@ottla/base'
import { maxOf, pushAll } from '@ottla/base/arrays'
import { type Kafka, KafkaError, type PartitionOffset } from '@ottla/client'
import type { Lineage } from '../watermarks/lineage.ts'
import {
  type Commits,
  type Progress,
  partitionKey,
  type SourceWriters,
  upstreamWatermark,
} from '../watermarks/progress.ts'
import { committedPartitionTime, WATERMARKS_MARKER, watermarkKey } from '../watermarks/task-watermarks.ts'
import { decodeMetadata, decodePartitionTime } from './offset-metadata.ts'

const MIN_POLL_MS = 20
const MAX_POLL_MS = 500
const NO_COMMIT = { offset: 0, watermark: -1, time: -1, usesStreamTime: true }

/** Follows the progress of all members of an application through their committed offsets. */
export class GroupProgress implements Progress {
  readonly lineage: Lineage
  readonly writers: SourceWriters
  readonly #kafka: Kafka
  readonly #applicationId: string

  constructor(kafka: Kafka, applicationId: string, lineage: Lineage, writers: SourceWriters) {
    this.writers = writers
    this.#kafka = kafka
    this.#applicationId = applicationId
    this.lineage = lineage
  }

  endOffsets(topics: readonly string[], signal: AbortSignal): Promise<PartitionOffset[]> {
    return this.#kafka.admin().offsets.list(topics, 'end', { isolation: 'uncommitted', signal })
  }

  async commits(signal: AbortSignal): Promise<Commits> {
    const committed = await this.#kafka.admin().groups.committed(this.#applicationId, { signal, isShareGroup: false })
    const byPartition = new Map(
      committed.map((commit) => {
        const metadata = decodeMetadata([commit])
        const javaTime = decodePartitionTime(commit)
        const watermark = Math.max(javaTime, metadata.get(watermarkKey(commit.topic)) ?? -1)
        const usesStreamTime = javaTime >= 0 || !metadata.has(WATERMARKS_MARKER)
        const time = Math.max(watermark, committedPartitionTime(metadata))
        return [partitionKey(commit), { offset: commit.offset, watermark, time, usesStreamTime }]
      }),
    )
    return (partition) => byPartition.get(partitionKey(partition)) ?? NO_COMMIT
  }

  /**
   * Resolves when the records that now exist in these topics and upstream of them are processed and committed. With
   * `watermarks`, it also waits for the results that they close, which can take the idle timeout. Rejects on abort.
   */
  async untilProcessed(
    topics: readonly string[],
    signal: AbortSignal,
    extent: 'records' | 'watermarks' = 'records',
  ): Promise<void> {
    const { lineage } = this
    const path = lineage.withUpstream(topics)
    const sources = path.filter((topic) => !lineage.isRepartitionTopic(topic))
    const partitions = await this.#untilRead(sources, signal)
    if (extent === 'watermarks') {
      // The target is fixed, because watermarks that follow the wall clock never stand still.
      const initial = await this.#poll(() => this.commits(signal), signal)
      await this.#until((commits) => this.#isLevel(partitions, initial, commits), signal)
    }
    for (const topic of path.filter((name) => lineage.isRepartitionTopic(name))) {
      const ends = await this.#untilRead([topic], signal)
      pushAll(partitions, ends)
      if (extent === 'records') continue
      const expected = upstreamWatermark(
        lineage,
        topic,
        partitions,
        await this.#poll(() => this.commits(signal), signal),
      )
      await this.#until((commits) => ends.every((end) => commits(end).watermark >= expected), signal)
    }
  }

  /** Like `untilProcessed`, for one partition of source topics. */
  async untilPartitionProcessed(topics: readonly string[], partition: number, signal: AbortSignal): Promise<void> {
    await this.#untilRead(topics, signal, partition)
  }

  /** True if idleness has brought all peers to the same time, or if it never will because records keep arriving. */
  #isLevel(ends: readonly PartitionOffset[], initial: Commits, commits: Commits): boolean {
    if (ends.some((end) => commits(end).offset > end.offset)) return true
    return [...new Set(ends.map(({ topic }) => topic))].every((topic) => {
      const peers = this.lineage.peersOf(topic)
      const newest = maxOf(ends.filter((end) => peers.includes(end.topic)).map((end) => initial(end).time))
      const expected = newest - this.writers.delayMs(topic)
      return ends.every((end) => end.topic !== topic || commits(end).watermark >= expected)
    })
  }

  async #untilRead(topics: readonly string[], signal: AbortSignal, partition?: number): Promise<PartitionOffset[]> {
    // A commit returns before its markers are written, so the last stable offset could still exclude its records.
    const followsCommit = topics.some(
      (topic) => this.lineage.isRepartitionTopic(topic) || this.writers.isTransactional(topic),
    )
    const isolation = followsCommit ? 'uncommitted' : 'committed'
    let targets: Map<string, number> | undefined
    return await this.#poll(async () => {
      const all = await this.#kafka.admin().offsets.list(topics, 'end', { isolation, signal })
      const current = partition === undefined ? all : all.filter((end) => end.partition === partition)
      const initial = (targets ??= new Map(current.map((end) => [partitionKey(end), end.offset])))
      // A recreated or truncated topic may never reach its earlier end.
      const ends = current.map((end) => ({ ...end, offset: Math.min(end.offset, initial.get(partitionKey(end)) ?? 0) }))
      const commits = await this.commits(signal)
      return ends.every((end) => commits(end).offset >= end.offset) ? ends : null
    }, signal)
  }

  async #until(condition: (commits: Commits) => boolean, signal: AbortSignal): Promise<void> {
    await this.#poll(async () => condition(await this.commits(signal)) || null, signal)
  }

  async #poll<T>(attempt: () => Promise<T | null>, signal: AbortSignal): Promise<T> {
    for (let waitMs = MIN_POLL_MS; ; waitMs = Math.min(MAX_POLL_MS, waitMs + 10)) {
      signal.throwIfAborted()
      try {
        const result = await attempt()
        if (result !== null) return result
      } catch (error) {
        // The consumer uses the same group and topics, and reports persistent failures.
        if (!(error instanceof KafkaError)) throw error
      }
      await sleep(this.#kafka.engine.world.clock, waitMs, signal)
    }
  }
}
