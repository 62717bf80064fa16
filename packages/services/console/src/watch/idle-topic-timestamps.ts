/** Finds the latest timestamp of topics that have been idle since monitoring began. */
import { type Kafka, partial } from '@ottla/client'
import { type ClusterSnapshot, POLL_OPTIONS } from './snapshot.ts'

/** The broker reads one batch per partition, so large clusters are spread over several polls. */
const PARTITIONS_PER_POLL = 500

export class IdleTopicTimestamps {
  /** By topic id. null if the brokers cannot report it. */
  readonly #times = new Map<string, number | null>()
  #isBusy = false

  /** In ms since 1970. null if it is unknown, or if the topic has no records. */
  of(topicId: string): number | null {
    return this.#times.get(topicId) ?? null
  }

  /** Never rejects. After a retriable error, the next poll retries. */
  async refresh(kafka: Kafka, snapshot: ClusterSnapshot): Promise<void> {
    if (this.#isBusy) return
    const ids = new Set(Array.from(snapshot.topics.values(), ({ info }) => info.id))
    for (const id of this.#times.keys()) {
      if (!ids.has(id)) this.#times.delete(id)
    }
    const requested: { topic: string; partition: number }[] = []
    for (const [topic, { info, starts, ends }] of snapshot.topics) {
      if (this.#times.has(info.id) || ends.size < info.partitions.length) continue
      for (const [partition, end] of ends) {
        if (end > (starts.get(partition) ?? 0)) requested.push({ topic, partition })
      }
      if (requested.length >= PARTITIONS_PER_POLL) break
    }
    if (requested.length === 0) return
    this.#isBusy = true
    const options = { ...POLL_OPTIONS, lane: 'console-earlier-writes' }
    const result = await partial(kafka.admin().offsets.list(requested, 'max-timestamp', options)).catch(() => null)
    this.#isBusy = false
    if (result === null || [...result.failed.values()].some(({ retriable }) => retriable)) return
    const found = Map.groupBy(result.succeeded, ({ topic }) => topic)
    for (const topic of new Set(requested.map((partition) => partition.topic))) {
      const newest = (found.get(topic) ?? []).reduce((most, { timestamp }) => Math.max(most, timestamp ?? -1), -1)
      // A producer can choose a timestamp in the future.
      this.#times.set(snapshot.topics.get(topic)!.info.id, newest < 0 ? null : Math.min(newest, snapshot.time))
    }
  }
}
