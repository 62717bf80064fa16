/** Tracks the remote storage of tiered topics, and detects stalled uploads. */
import type { Kafka } from '@ottla/client'
import { type RemotePartition, RemoteUsage } from '@ottla/platform'
import { type CheckResult, OK, problem, unknownFor } from './checks.ts'
import { type ClusterSnapshot, lacksOffsets, POLL_OPTIONS, type TopicState } from './snapshot.ts'

export const STALLED_UPLOAD_MS = 600_000

export class TierWatch {
  readonly #usage: RemoteUsage
  /** null before the first response. Denials are audited, so a denied request is not repeated. */
  #isAllowed: boolean | null = null
  #isRefreshing = false

  constructor(kafka: Kafka) {
    this.#usage = new RemoteUsage(kafka)
  }

  /** Never rejects. After a failure, the previous values remain. */
  async refresh({ storage }: ClusterSnapshot): Promise<void> {
    if (this.#isRefreshing || this.#isAllowed === false) return
    if (![...storage.configs.values()].some(({ isTiered }) => isTiered)) return
    this.#isRefreshing = true
    this.#isAllowed = await this.#usage.refresh(POLL_OPTIONS).catch(() => this.#isAllowed)
    this.#isRefreshing = false
  }

  /** null if the topic is not tiered, or if the values are unknown. */
  of({ info, starts, ends }: TopicState, partition: number, { storage }: ClusterSnapshot): RemotePartition | null {
    const start = starts.get(partition)
    const end = ends.get(partition)
    if (this.#isAllowed !== true || storage.configs.get(info.name)?.isTiered !== true) return null
    return start === undefined || end === undefined ? null : this.#usage.of(info.id, partition, start, end)
  }

  check(snapshot: ClusterSnapshot): CheckResult[] {
    const tiered = [...snapshot.topics.values()].filter(({ info }) => snapshot.storage.configs.get(info.name)?.isTiered)
    const unseen = tiered.filter((topic) => !this.#isAllowed || lacksOffsets(topic)).map(({ info }) => info.name)
    const reason = this.#isAllowed === false ? 'needs READ on __remote_log_metadata' : 'no response'
    const results = tiered.map((topic) => this.#checkUploads(topic, snapshot))
    return [...results, unknownFor(['uploads'], unseen, `the uploads of % (${reason})`)]
  }

  #checkUploads(topic: TopicState, snapshot: ClusterSnapshot): CheckResult {
    const times = topic.info.partitions.flatMap(({ index }) => this.of(topic, index, snapshot)?.uploadingSinceMs ?? [])
    const since = times.reduce((first, time) => Math.min(first, time), Infinity)
    if (snapshot.time - since < STALLED_UPLOAD_MS) return OK
    const text =
      "cannot upload its segments to the object store, so they are filling the disk. See the leader's log for the cause."
    return problem({ kind: 'uploads', isBad: false, subject: topic.info.name, text, since })
  }
}
