/**
 * A group can include members that use stream time: Java instances, earlier releases, and those with
 * `watermarks: false`. They commit no watermarks, and never declare a partition idle.
 */
import type { Logger } from '@ottla/base'
import type { TopicPartition } from '@ottla/client'
import { StreamsError } from '../errors.ts'
import type { Lineage } from './lineage.ts'
import { type Commits, partitionKey } from './progress.ts'

/** Long enough for a rolling deployment. */
const MAX_STALL_MS = 10 * 60_000

export class StreamTimeMembers {
  readonly #lineage: Lineage
  readonly #logger: Logger
  /** For each partition of such a member: when its time last changed, and when its offset first did after that. */
  readonly #stalls = new Map<string, { watermark: number; offset: number; sinceMs: number; busySinceMs?: number }>()
  #hasWarned = false

  constructor(lineage: Lineage, logger: Logger) {
    this.#lineage = lineage
    this.#logger = logger
  }

  /** Throws StreamsError if such a member has held back final results for too long. */
  update(partitions: readonly TopicPartition[], commits: Commits, nowMs: number): void {
    for (const partition of partitions) {
      const key = partitionKey(partition)
      const { offset, watermark, usesStreamTime } = commits(partition)
      const stall = this.#stalls.get(key)
      if (usesStreamTime !== true) {
        this.#stalls.delete(key)
      } else if (stall?.watermark !== watermark) {
        this.#stalls.set(key, { watermark, offset, sinceMs: nowMs })
      } else if (offset !== stall.offset) {
        stall.offset = offset
        stall.busySinceMs ??= nowMs
        if (nowMs - stall.busySinceMs >= MAX_STALL_MS) this.#report(partition)
      }
    }
  }

  /** For how long such a member has not advanced the time of a partition. 0 for those of other members. */
  stalledMs(partition: TopicPartition, nowMs: number): number {
    return nowMs - (this.#stalls.get(partitionKey(partition))?.sinceMs ?? nowMs)
  }

  #report({ topic, partition }: TopicPartition): void {
    const lineage = this.#lineage
    if (!lineage.topics.some((downstream) => lineage.ofTopic(downstream).has(topic))) return
    const message =
      `event time has stood still for ${MAX_STALL_MS / 60_000} minutes, because the instance that reads partition ` +
      `${partition} of "${topic}" uses no watermarks. Upgrade it, or set \`watermarks: false\` on all instances`
    if (lineage.outputDelayMs > 0) throw new StreamsError('INCOMPATIBLE_GROUP', message)
    // No result waits, but old state is retained.
    if (!this.#hasWarned) this.#logger.log('warn', message)
    this.#hasWarned = true
  }
}
