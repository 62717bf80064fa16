/**
 * Copies the records of a run. The cluster deletes and compacts meanwhile, so the time between the cut and its copy
 * must be short: first the bulk is copied, then the cut is taken, and then the rest is copied.
 */

import { forEachConcurrently, sleep } from '@ottla/base'
import { topicPolicy } from '@ottla/base/system-topics'
import { partial, type TopicPartition } from '@ottla/client'
import type { Run, SavedGroup, SavedPartition, SavedTopic } from '../format.ts'
import { isRecreated } from '../history.ts'
import { deletedTopicIds, isCompacted, LogTruncatedError, listSourceTopics, type SourceTopic } from '../source.ts'
import { CONCURRENCY, type ProgressObserver, partitionName, startStep, sum } from '../work.ts'
import { Availability } from './availability.ts'
import { cutOrder } from './cut-order.ts'
import { type Attempt, PartitionBackup } from './partition-backup.ts'

/** A partition with fewer new offsets is copied only after the cut, which saves an object. */
const MIN_BULK_COPY_OFFSETS = 10_000
const MAX_CUT_ATTEMPTS = 5
/** The time in which a coordinator usually writes all markers of a transaction. */
const MARKER_DELAY_MS = 200

const EMPTY_PARTITION: SavedPartition = { base: 'new', start: 0, cut: 0, end: 0, lastBatch: null, open: [], chunks: [] }

/** Keeps an unreadable partition restorable as of the previous run, and lets the next run continue from there. */
function carryForward(previous: SavedPartition | undefined, unavailable: string): SavedPartition {
  return previous === undefined
    ? { ...EMPTY_PARTITION, unavailable }
    : { ...previous, base: 'continued', chunks: [], unavailable }
}

export class RecordsBackup {
  readonly #attempt: Attempt
  readonly #previous: Run | null
  readonly #isIncluded: (name: string, isInternal: boolean) => boolean
  readonly #observer: ProgressObserver
  readonly #availability: Availability
  readonly #previousTopics: ReadonlyMap<string, SavedTopic>
  /** Keyed by topic id and partition name. */
  readonly #copies = new Map<string, PartitionBackup>()

  constructor(
    attempt: Attempt,
    previous: Run | null,
    isIncluded: (name: string, isInternal: boolean) => boolean,
    observer: ProgressObserver,
  ) {
    this.#attempt = attempt
    this.#previous = previous
    this.#isIncluded = isIncluded
    this.#observer = observer
    this.#availability = new Availability(attempt.kafka)
    this.#previousTopics = new Map(previous?.topics.map((topic) => [topic.name, topic]))
  }

  /** `readGroups` is called directly before the cut. */
  async run(readGroups: () => Promise<SavedGroup[]>): Promise<Pick<Run, 'atMs' | 'topics' | 'groups'>> {
    const { kafka, clock, warn } = this.#attempt
    await this.#copy('records', await this.#prepareTopics(), MIN_BULK_COPY_OFFSETS)
    await this.#copy('newer records', await this.#prepareTopics(), MIN_BULK_COPY_OFFSETS)
    for (let tries = 1; ; tries++) {
      const topics = await this.#prepareTopics()
      const phases = await cutOrder(kafka, topics, this.#availability)
      const all = topics.flatMap(({ partitions }) => partitions)
      const starts = await this.#availability.listOffsets(all, 'start')
      const groups = await readGroups()
      const atMs = Math.max(Math.floor(clock.now()), (this.#previous?.atMs ?? 0) + 1)
      const cuts = new Map<string, number>()
      for (const due of phases) {
        for (const [name, end] of await this.#availability.listOffsets(due, 'end')) cuts.set(name, end)
      }
      await sleep(clock, MARKER_DELAY_MS)
      await this.#copy('newest records', topics, 1)
      const overtaken = this.#copiesOf(topics).filter(
        ({ copy }) => copy.start > (starts.get(partitionName(copy.topicPartition)) ?? Infinity),
      )
      // Fetch requests address topics by name, so only the ids reveal that a topic was recreated under the copy.
      const current = await kafka.admin().topics.list({ internal: true })
      const ids = new Map(current.map(({ name, id }) => [name, id]))
      const deleted = new Set(topics.filter(({ name, id }) => ids.get(name) !== id))
      const hasRecreated = [...deleted].some(({ name }) => ids.has(name))
      if (tries < MAX_CUT_ATTEMPTS && (this.#availability.recover(current) || hasRecreated || overtaken.length > 0)) {
        continue
      }
      for (const { name } of deleted) warn(`topic ${name} was deleted during the run, and is not part of it`)
      for (const { copy } of overtaken) {
        warn(
          `partition ${partitionName(copy.topicPartition)} is losing records to retention faster than they are copied. A group may miss records after a restore`,
        )
      }
      const saved = topics.filter((topic) => !deleted.has(topic)).map((topic) => this.#save(topic, starts, cuts))
      return { atMs, topics: [...saved, ...(await this.#hiddenTopics(saved))], groups }
    }
  }

  #save(topic: SourceTopic, starts: ReadonlyMap<string, number>, cuts: ReadonlyMap<string, number>): SavedTopic {
    const partitions = topic.partitions.map((partition) => {
      const failure = this.#availability.failureOf(partition)
      if (failure !== undefined) return carryForward(this.#previousPartition(topic, partition), failure)
      const name = partitionName(partition)
      return this.#copies.get(topic.id + name)!.saved(starts.get(name)!, cuts.get(name)!)
    })
    return { ...topic, partitions }
  }

  /** The topics of the previous run that ACLs now hide. In a listing, they look deleted. */
  async #hiddenTopics(saved: readonly SavedTopic[]): Promise<SavedTopic[]> {
    const names = new Set(saved.map(({ name }) => name))
    const absent = [...this.#previousTopics.values()].filter(
      ({ name }) => !names.has(name) && this.#isIncluded(name, false),
    )
    const { failed } = await partial(this.#attempt.kafka.admin().topics.describe(absent.map(({ name }) => name)))
    const code = 'TOPIC_AUTHORIZATION_FAILED'
    const refused = absent.filter(({ name }) => failed.get(name)?.code === code)
    const deletedIds = await deletedTopicIds(this.#attempt.kafka, refused)
    for (const { name } of refused.filter(({ id }) => deletedIds.has(id))) {
      this.#attempt.warn(`topic ${name} was deleted. ACLs would hide a new topic of that name from the backup`)
    }
    return refused
      .filter(({ id }) => !deletedIds.has(id))
      .map((topic) => ({ ...topic, partitions: topic.partitions.map((previous) => carryForward(previous, code)) }))
  }

  #previousPartition(topic: SourceTopic, { partition }: TopicPartition): SavedPartition | undefined {
    const previous = this.#previousTopics.get(topic.name)
    return previous === undefined || isRecreated(previous, topic) ? undefined : previous.partitions[partition]
  }

  /** Lists the topics, and prepares the copy of new partitions. */
  async #prepareTopics(): Promise<SourceTopic[]> {
    const topics = await listSourceTopics(this.#attempt.kafka, this.#isIncluded)
    const added = topics.flatMap((topic) =>
      topic.partitions.flatMap((partition) =>
        this.#copies.has(topic.id + partitionName(partition)) ? [] : { topic, at: partition },
      ),
    )
    const partitions = added.map(({ at }) => at)
    const starts = await this.#availability.listOffsets(partitions, 'start')
    const ends = await this.#availability.listOffsets(partitions, 'end')
    await forEachConcurrently(added, CONCURRENCY, ({ topic, at }) =>
      this.#availability.attempt(at, async () => {
        const name = partitionName(at)
        const copy = new PartitionBackup(this.#attempt, at, starts.get(name)!, isCompacted(topic))
        const previous = this.#previousPartition(topic, at)
        if (previous !== undefined) await copy.continueAfter(previous, ends.get(name)!)
        this.#copies.set(topic.id + name, copy)
      }),
    )
    return topics
  }

  /** Omits unavailable partitions. */
  #copiesOf(topics: readonly SourceTopic[]): { key: string; copy: PartitionBackup }[] {
    return topics
      .flatMap(({ id, partitions }) =>
        partitions
          .filter((partition) => this.#availability.failureOf(partition) === undefined)
          .map((partition) => id + partitionName(partition)),
      )
      .map((key) => ({ key, copy: this.#copies.get(key)! }))
  }

  /** Copies the partitions that have at least `minimum` new offsets. */
  async #copy(step: string, topics: readonly SourceTopic[], minimum: number): Promise<void> {
    const ends = await this.#availability.listOffsets(
      topics.flatMap(({ partitions }) => partitions),
      'end',
    )
    const endOf = (copy: PartitionBackup): number => ends.get(partitionName(copy.topicPartition))!
    const isPurged = ({ topicPartition }: PartitionBackup): number => Number(topicPolicy(topicPartition.topic).isPurged)
    const due = this.#copiesOf(topics)
      .filter(({ copy }) => endOf(copy) - copy.end >= minimum)
      .sort((a, b) => isPurged(b.copy) - isPurged(a.copy))
    if (due.length === 0) return
    const advance = startStep(this.#observer, step, sum(due.map(({ copy }) => endOf(copy) - copy.end)))
    await forEachConcurrently(due, CONCURRENCY, ({ key, copy }) =>
      this.#availability.attempt(copy.topicPartition, async () => {
        try {
          await copy.copyTo(endOf(copy), advance)
        } catch (error) {
          if (error instanceof LogTruncatedError) this.#copies.delete(key)
          throw error
        }
      }),
    )
  }
}
