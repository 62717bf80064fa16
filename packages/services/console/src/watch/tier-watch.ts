/** Tracks the remote storage of tiered topics, and detects stalled uploads. */
import type { Kafka } from '@ottla/client'
import { type RemotePartition, RemoteUsage } from '@ottla/platform'
import type { ClusterProblem } from './problems.ts'
import { CALL, type Round, type TopicState } from './round.ts'

export const UPLOAD_MS = 600_000

export class TierWatch {
  readonly #usage: RemoteUsage
  /** null before the first response. Denials are audited, so a denied request is not repeated. */
  #isAllowed: boolean | null = null
  #isAsking = false

  constructor(kafka: Kafka) {
    this.#usage = new RemoteUsage(kafka)
  }

  /** Never rejects. After a failure, the previous values remain. */
  async ask({ slow }: Round): Promise<void> {
    if (this.#isAsking || this.#isAllowed === false) return
    if (![...slow.configs.values()].some(({ isTiered }) => isTiered)) return
    this.#isAsking = true
    this.#isAllowed = await this.#usage.refresh(CALL).catch(() => this.#isAllowed)
    this.#isAsking = false
  }

  /** null if the topic is not tiered, or if the values are unknown. */
  of({ info, starts, ends }: TopicState, partition: number, { slow }: Round): RemotePartition | null {
    const [start, end] = [starts.get(partition), ends.get(partition)]
    if (this.#isAllowed !== true || slow.configs.get(info.name)?.isTiered !== true) return null
    return start === undefined || end === undefined ? null : this.#usage.of(info.id, partition, start, end)
  }

  problemOf(topic: TopicState, round: Round): ClusterProblem | null {
    const times = topic.info.partitions.flatMap(({ index }) => this.of(topic, index, round)?.uploadingSinceMs ?? [])
    const since = times.reduce((first, one) => Math.min(first, one), Infinity)
    if (round.time - since < UPLOAD_MS) return null
    const text =
      "cannot upload its segments to the object store, so they fill the disk. The leader's log has the reason."
    return { kind: 'uploads', isBad: false, subject: topic.info.name, text, since }
  }
}
