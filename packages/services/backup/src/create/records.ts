/**
 * Copies the records of a run. The cluster deletes and compacts meanwhile, so the time between the cut and its copy
 * must be short: first the bulk is copied, then the cut is taken, and then the rest is copied.
 */

import { forEachConcurrently, sleep } from '@ottla/base'
import { topicPolicy } from '@ottla/base/system-topics'
import { BackupError, type Run, type SavedGroup, type SavedTopic } from '../format.ts'
import { isCompacted, offsetsOf, type SourceTopic, sourceTopics } from '../source.ts'
import { CONCURRENCY, nameOf, type Observer, stepOf, sum } from '../work.ts'
import { cutOrder } from './cut-order.ts'
import { type Attempt, PartitionBackup } from './partition-backup.ts'

/** A partition with fewer new offsets is copied only after the cut, which saves an object. */
const BULK_OFFSETS = 10_000
const CUT_TRIES = 5
/** The time in which a coordinator usually writes all markers of a transaction. */
const MARKERS_MS = 200

export class RecordsBackup {
  readonly #attempt: Attempt
  readonly #previous: Run | null
  readonly #isWanted: (name: string, isInternal: boolean) => boolean
  readonly #observer: Observer
  /** Keyed by topic id and partition name. */
  readonly #copies = new Map<string, PartitionBackup>()

  constructor(
    attempt: Attempt,
    previous: Run | null,
    isWanted: (name: string, isInternal: boolean) => boolean,
    observer: Observer,
  ) {
    this.#attempt = attempt
    this.#previous = previous
    this.#isWanted = isWanted
    this.#observer = observer
  }

  /** `readGroups` is called directly before the cut. */
  async run(readGroups: () => Promise<SavedGroup[]>): Promise<Pick<Run, 'atMs' | 'topics' | 'groups'>> {
    const { kafka, warn } = this.#attempt
    const { clock } = kafka.engine.world
    await this.#copy('records', await this.#topics(), BULK_OFFSETS)
    await this.#copy('newer records', await this.#topics(), BULK_OFFSETS)
    for (let tries = 1; ; tries++) {
      const topics = await this.#topics()
      const phases = await cutOrder(kafka, topics)
      const all = topics.flatMap(({ partitions }) => partitions)
      const starts = await offsetsOf(kafka, all, 'start')
      const groups = await readGroups()
      const atMs = Math.max(Math.floor(clock.now()), (this.#previous?.atMs ?? 0) + 1)
      const cuts = new Map<string, number>()
      for (const due of phases) {
        for (const [name, end] of await offsetsOf(kafka, due, 'end')) cuts.set(name, end)
      }
      await sleep(clock, MARKERS_MS)
      await this.#copy('newest records', topics, 1)
      const cutOff = this.#copiesOf(topics).find(({ at, start }) => start > starts.get(nameOf(at))!)
      if (cutOff !== undefined && tries < CUT_TRIES) continue
      if (cutOff !== undefined)
        warn(
          `partition ${nameOf(cutOff.at)} is deleted faster than it is copied. A group may miss records after a restore`,
        )
      await this.#checkSame(topics)
      const saved = topics.map(
        (topic): SavedTopic => ({
          ...topic,
          partitions: this.#copiesOf([topic]).map((copy) =>
            copy.saved(starts.get(nameOf(copy.at))!, cuts.get(nameOf(copy.at))!),
          ),
        }),
      )
      return { atMs, topics: saved, groups }
    }
  }

  /** Lists the topics, and prepares the copy of new partitions. */
  async #topics(): Promise<SourceTopic[]> {
    const { kafka } = this.#attempt
    const topics = await sourceTopics(kafka, this.#isWanted)
    const added = topics.flatMap((topic) =>
      topic.partitions.flatMap((at) => (this.#copies.has(topic.id + nameOf(at)) ? [] : { topic, at })),
    )
    const partitions = added.map(({ at }) => at)
    const [starts, ends] = [await offsetsOf(kafka, partitions, 'start'), await offsetsOf(kafka, partitions, 'end')]
    const known = new Map(this.#previous?.topics.map((topic) => [topic.id + topic.name, topic]))
    const ageMs = kafka.engine.world.clock.now() - (this.#previous?.atMs ?? 0)
    await forEachConcurrently(added, CONCURRENCY, async ({ topic, at }) => {
      const copy = new PartitionBackup(this.#attempt, at, starts.get(nameOf(at))!, isCompacted(topic))
      const before = known.get(topic.id + topic.name)?.partitions[at.partition]
      const mayLackTombstones = isCompacted(topic) && !(ageMs < Number(topic.configs['delete.retention.ms']))
      if (before !== undefined) await copy.continueAfter(before, ends.get(nameOf(at))!, mayLackTombstones)
      this.#copies.set(topic.id + nameOf(at), copy)
    })
    return topics
  }

  #copiesOf(topics: readonly SourceTopic[]): PartitionBackup[] {
    return topics.flatMap(({ id, partitions }) => partitions.map((at) => this.#copies.get(id + nameOf(at))!))
  }

  /** Copies the partitions that have at least `minimum` new offsets. */
  async #copy(step: string, topics: readonly SourceTopic[], minimum: number): Promise<void> {
    const ends = await offsetsOf(
      this.#attempt.kafka,
      topics.flatMap(({ partitions }) => partitions),
      'end',
    )
    const lagOf = (copy: PartitionBackup): number => ends.get(nameOf(copy.at))! - copy.end
    const isPurged = ({ at }: PartitionBackup): number => Number(topicPolicy(at.topic).isPurged)
    const due = this.#copiesOf(topics)
      .filter((copy) => lagOf(copy) >= minimum)
      .sort((a, b) => isPurged(b) - isPurged(a))
    if (due.length === 0) return
    const advance = stepOf(this.#observer, step, sum(due.map(lagOf)))
    await forEachConcurrently(due, CONCURRENCY, (copy) => copy.copyTo(ends.get(nameOf(copy.at))!, advance))
  }

  /** Fetch requests address topics by name, so they would not notice a recreated topic. */
  async #checkSame(topics: readonly SourceTopic[]): Promise<void> {
    const ids = new Map((await this.#attempt.kafka.admin().topics.list()).map(({ name, id }) => [name, id]))
    const other = topics.find(({ name, id }) => (ids.get(name) ?? id) !== id)
    if (other !== undefined)
      throw new BackupError(`topic ${other.name} was created again during the backup. Run it again`)
  }
}
