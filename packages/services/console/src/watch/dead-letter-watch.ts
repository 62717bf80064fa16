/** Detects dead letter topics and counts their pending records, in the background. */

import { isRedriveHelper } from '@ottla/base/system-topics'
import type { Kafka, OffsetRange } from '@ottla/client'
import { isDeadLetterTopic, ledgerTopicOf } from '@ottla/client/dead-letter-headers'
import { beginsWithDeadLetter, countWaiting, Ledger } from '@ottla/client/internal'
import { type CheckResult, OK, problem, unknownFor } from './checks.ts'
import { type ClusterSnapshot, lacksOffsets, POLL_OPTIONS, type TopicState } from './snapshot.ts'

/** Topics without a dead letter name are sampled once each, this many per poll. */
const SAMPLES_PER_POLL = 20
const CALL_OPTIONS = { ...POLL_OPTIONS, lane: 'console-dead-letters' }

export class DeadLetterWatch {
  /** By topic id: whether its records are dead letters. */
  readonly #sampled = new Map<string, boolean>()
  /** By topic id. `offsets` are those of the topic and of its ledger when the records were counted. */
  readonly #counts = new Map<string, { readonly offsets: string; readonly waiting: number | null }>()
  #isBusy = false

  isDeadLetter({ info }: TopicState): boolean {
    return isDeadLetterTopic(info.name) || this.#sampled.get(info.id) === true
  }

  check({ topics }: ClusterSnapshot): CheckResult[] {
    const uncounted: string[] = []
    const results = Array.from(topics.values(), (topic) => {
      if (!this.isDeadLetter(topic)) return OK
      const { id, name: subject } = topic.info
      const count = this.#counts.get(id)?.waiting ?? null
      if (count === null || lacksOffsets(topic)) uncounted.push(subject)
      if (count === null || count === 0) return OK
      const text = `has ${count} ${count === 1 ? 'dead letter' : 'dead letters'} awaiting redrive.`
      return problem({ kind: 'failed-records', isBad: false, subject, text })
    })
    return [...results, unknownFor(['failed-records'], uncounted, 'the dead letters in % (no response, or no READ)')]
  }

  /** Never rejects. After a retriable error, the next poll retries. */
  async refresh(kafka: Kafka, snapshot: ClusterSnapshot): Promise<void> {
    if (this.#isBusy) return
    this.#isBusy = true
    const topics = [...snapshot.topics.values()]
    const ids = new Set(topics.map(({ info }) => info.id))
    for (const known of [this.#sampled, this.#counts]) {
      for (const id of known.keys()) {
        if (!ids.has(id)) known.delete(id)
      }
    }
    const read = new Set([...snapshot.groups.values()].flatMap((group) => group.topics))
    const isUnknown = ({ info: { id, name, isInternal } }: TopicState): boolean =>
      !this.#sampled.has(id) && !isInternal && !read.has(name) && !isDeadLetterTopic(name) && !isRedriveHelper(name)
    const unknown = topics.filter((topic) => isUnknown(topic) && rangesOf(topic).length > 0)
    for (const topic of unknown.slice(0, SAMPLES_PER_POLL)) await this.#sample(kafka, topic)
    for (const topic of topics) {
      if (this.isDeadLetter(topic)) await this.#count(kafka, topic, snapshot)
    }
    this.#isBusy = false
  }

  async #sample({ engine }: Kafka, topic: TopicState): Promise<void> {
    const [range] = rangesOf(topic)
    try {
      this.#sampled.set(topic.info.id, await beginsWithDeadLetter(engine, range!, range!.from, CALL_OPTIONS))
    } catch (error) {
      if (!isRetriable(error)) this.#sampled.set(topic.info.id, false)
    }
  }

  async #count({ engine }: Kafka, topic: TopicState, snapshot: ClusterSnapshot): Promise<void> {
    const { id, name } = topic.info
    const ranges = rangesOf(topic)
    const offsets = JSON.stringify([ranges, snapshot.topics.get(ledgerTopicOf(name))?.ends.get(0)])
    if (this.#counts.get(id)?.offsets === offsets) return
    let waiting: number | null = 0
    try {
      const ledger = new Ledger(engine, topic.info, CALL_OPTIONS)
      if (ranges.length > 0) await ledger.refresh()
      for (const range of ranges) waiting += await countWaiting(engine, ledger, range, CALL_OPTIONS)
    } catch (error) {
      if (isRetriable(error)) return
      // This user may not read the topic or its ledger.
      waiting = null
    }
    this.#counts.set(id, { offsets, waiting })
  }
}

/** The partitions that have records. */
function rangesOf({ info, starts, ends }: TopicState): OffsetRange[] {
  const all = Array.from(ends, ([partition, to]) => ({
    topic: info.name,
    partition,
    from: starts.get(partition) ?? to,
    to,
  }))
  return all.filter(({ from, to }) => from < to)
}

function isRetriable(error: unknown): boolean {
  return (error as { readonly retriable?: boolean }).retriable === true
}
