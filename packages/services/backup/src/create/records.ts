/**
 * Copies the records of a run. The cluster deletes and compacts meanwhile, so the time between the cut and its copy
 * must be short: first the bulk is copied, then the cut is taken, and then the rest is copied.
 */

import { forEachConcurrently, sleep } from '@ottla/base'
import { topicPolicy } from '@ottla/base/system-topics'
import { BackupError, type Run, type SavedGroup, type SavedTopic } from '../format.ts'
import { isCompacted, listOffsets, type SourceTopic, sourceTopics } from '../source.ts'
import { CONCURRENCY, type Observer, partitionName, startStep, sum } from '../work.ts'
import { cutOrder } from './cut-order.ts'
import { type Attempt, PartitionBackup } from './partition-backup.ts'

/** A partition with fewer new offsets is copied only after the cut, which saves an object. */
const MIN_BULK_COPY_OFFSETS = 10_000
const MAX_CUT_ATTEMPTS = 5
/** The time in which a coordinator usually writes all markers of a transaction. */
const MARKER_DELAY_MS = 200

export class RecordsBackup {
  readonly #attempt: Attempt
  readonly #previous: Run | null
  readonly #isIncluded: (name: string, isInternal: boolean) => boolean
  readonly #observer: Observer
  /** Keyed by topic id and partition name. */
  readonly #copies = new Map<string, PartitionBackup>()

  constructor(
    attempt: Attempt,
    previous: Run | null,
    isIncluded: (name: string, isInternal: boolean) => boolean,
    observer: Observer,
  ) {
    this.#attempt = attempt
    this.#previous = previous
    this.#isIncluded = isIncluded
    this.#observer = observer
  }

  /** `readGroups` is called directly before the cut. */
  async run(readGroups: () => Promise<SavedGroup[]>): Promise<Pick<Run, 'atMs' | 'topics' | 'groups'>> {
    const { kafka, warn } = this.#attempt
    const { clock } = kafka.engine.world
    await this.#copy('records', await this.#prepareTopics(), MIN_BULK_COPY_OFFSETS)
    await this.#copy('newer records', await this.#prepareTopics(), MIN_BULK_COPY_OFFSETS)
    for (let tries = 1; ; tries++) {
      const topics = await this.#prepareTopics()
      const phases = await cutOrder(kafka, topics)
      const all = topics.flatMap(({ partitions }) => partitions)
      const starts = await listOffsets(kafka, all, 'start')
      const groups = await readGroups()
      const atMs = Math.max(Math.floor(clock.now()), (this.#previous?.atMs ?? 0) + 1)
      const cuts = new Map<string, number>()
      for (const due of phases) {
        for (const [name, end] of await listOffsets(kafka, due, 'end')) cuts.set(name, end)
      }
      await sleep(clock, MARKER_DELAY_MS)
      await this.#copy('newest records', topics, 1)
      const truncated = this.#copiesOf(topics).find(
        ({ topicPartition, start }) => start > starts.get(partitionName(topicPartition))!,
      )
      if (truncated !== undefined && tries < MAX_CUT_ATTEMPTS) continue
      if (truncated !== undefined)
        warn(
          `partition ${partitionName(truncated.topicPartition)} is deleted faster than it is copied. A group may miss records after a restore`,
        )
      await this.#checkNotRecreated(topics)
      const saved = topics.map(
        (topic): SavedTopic => ({
          ...topic,
          partitions: this.#copiesOf([topic]).map((copy) =>
            copy.saved(starts.get(partitionName(copy.topicPartition))!, cuts.get(partitionName(copy.topicPartition))!),
          ),
        }),
      )
      return { atMs, topics: saved, groups }
    }
  }

  /** Lists the topics, and prepares the copy of new partitions. */
  async #prepareTopics(): Promise<SourceTopic[]> {
    const { kafka } = this.#attempt
    const topics = await sourceTopics(kafka, this.#isIncluded)
    const added = topics.flatMap((topic) =>
      topic.partitions.flatMap((topicPartition) =>
        this.#copies.has(topic.id + partitionName(topicPartition)) ? [] : { topic, topicPartition },
      ),
    )
    const partitions = added.map(({ topicPartition }) => topicPartition)
    const starts = await listOffsets(kafka, partitions, 'start')
    const ends = await listOffsets(kafka, partitions, 'end')
    const previousTopics = new Map(this.#previous?.topics.map((topic) => [topic.id + topic.name, topic]))
    const ageMs = kafka.engine.world.clock.now() - (this.#previous?.atMs ?? 0)
    await forEachConcurrently(added, CONCURRENCY, async ({ topic, topicPartition }) => {
      const copy = new PartitionBackup(
        this.#attempt,
        topicPartition,
        starts.get(partitionName(topicPartition))!,
        isCompacted(topic),
      )
      const before = previousTopics.get(topic.id + topic.name)?.partitions[topicPartition.partition]
      const mayLackTombstones = isCompacted(topic) && !(ageMs < Number(topic.configs['delete.retention.ms']))
      if (before !== undefined)
        await copy.continueAfter(before, ends.get(partitionName(topicPartition))!, mayLackTombstones)
      this.#copies.set(topic.id + partitionName(topicPartition), copy)
    })
    return topics
  }

  #copiesOf(topics: readonly SourceTopic[]): PartitionBackup[] {
    return topics.flatMap(({ id, partitions }) =>
      partitions.map((topicPartition) => this.#copies.get(id + partitionName(topicPartition))!),
    )
  }

  /** Copies the partitions that have at least `minimum` new offsets. */
  async #copy(step: string, topics: readonly SourceTopic[], minimum: number): Promise<void> {
    const ends = await listOffsets(
      this.#attempt.kafka,
      topics.flatMap(({ partitions }) => partitions),
      'end',
    )
    const lagOf = (copy: PartitionBackup): number => ends.get(partitionName(copy.topicPartition))! - copy.end
    const isPurged = ({ topicPartition }: PartitionBackup): number => Number(topicPolicy(topicPartition.topic).isPurged)
    const due = this.#copiesOf(topics)
      .filter((copy) => lagOf(copy) >= minimum)
      .sort((a, b) => isPurged(b) - isPurged(a))
    if (due.length === 0) return
    const advance = startStep(this.#observer, step, sum(due.map(lagOf)))
    await forEachConcurrently(due, CONCURRENCY, (copy) =>
      copy.copyTo(ends.get(partitionName(copy.topicPartition))!, advance),
    )
  }

  /** Fetch requests address topics by name, so they would not notice a recreated topic. */
  async #checkNotRecreated(topics: readonly SourceTopic[]): Promise<void> {
    const ids = new Map((await this.#attempt.kafka.admin().topics.list()).map(({ name, id }) => [name, id]))
    const recreated = topics.find(({ name, id }) => (ids.get(name) ?? id) !== id)
    if (recreated !== undefined)
      throw new BackupError(`topic ${recreated.name} was created again during the backup. Run it again`)
  }
}
