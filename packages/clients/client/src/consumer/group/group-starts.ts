import { ZERO_UUID } from '@ottla/base'
import type { TopicPartition } from '../../engine/call-leaders.ts'
import type { Engine } from '../../engine/engine.ts'
import type { TopicInfo } from '../../engine/metadata.ts'
import { AssignedPartition, keyOf } from '../assigned-partition.ts'
import { type FetchSettings, resetPolicyOf } from '../options.ts'
import type { OffsetAndMetadata } from './group-offsets.ts'

/** Chooses the offset at which a member of a group begins to read a partition. */
export class GroupStarts {
  readonly #engine: Engine
  readonly #settings: FetchSettings
  /** Each topic as it was when the consumer first joined, or when the application subscribed to it later. */
  readonly #initialTopics = new Map<string, TopicInfo | null>()
  #hasJoined = false
  /** Partitions lost before their progress was committed. `expiresAt` is a monotonic expiry time. */
  readonly #lost = new Map<string, { readonly assigned: AssignedPartition; readonly expiresAt: number }>()

  constructor(engine: Engine, settings: FetchSettings) {
    this.#engine = engine
    this.#settings = settings
  }

  /** Call before the consumer joins. */
  async recordInitialTopics(topics: readonly string[]): Promise<void> {
    if (this.#hasJoined) return
    await this.#engine.refresh(topics)
    this.#hasJoined = true
    this.recordTopics(topics)
  }

  /** The metadata of the topics must be fresh. */
  recordTopics(topics: readonly string[]): void {
    for (const name of topics) this.#initialTopics.set(name, this.#engine.metadata.topic(name))
  }

  /** Keeps the progress in these partitions for `keepMs`, in case this member gets them back. */
  rememberLost(partitions: readonly AssignedPartition[], keepMs: number): void {
    const expiresAt = this.#engine.world.clock.monotonic() + keepMs
    for (const assigned of partitions) this.#lost.set(assigned.key, { assigned, expiresAt })
  }

  /** Removes and returns the saved state of recently lost partitions. */
  takeLost(partitions: readonly TopicPartition[]): Map<string, AssignedPartition> {
    const now = this.#engine.world.clock.monotonic()
    const keys = new Set(partitions.map(({ topic, partition }) => keyOf(topic, partition)))
    const found = new Map<string, AssignedPartition>()
    for (const [key, { assigned, expiresAt }] of this.#lost) {
      if (expiresAt > now && keys.has(key)) found.set(key, assigned)
      if (expiresAt <= now || keys.has(key)) this.#lost.delete(key)
    }
    return found
  }

  /** The metadata of the topic must be fresh. `former` is from `takeLost`. */
  open(
    { topic, partition }: TopicPartition,
    committed: OffsetAndMetadata | null,
    former: AssignedPartition | undefined,
  ): AssignedPartition {
    const { checkCrcs, maxHeaders, onOversizedBatch } = this.#settings
    const assigned = new AssignedPartition(topic, partition, 'reset', checkCrcs, maxHeaders, onOversizedBatch)
    assigned.topicId = this.#engine.metadata.topic(topic)?.id ?? ZERO_UUID
    assigned.progress.markCommitted(committed?.offset ?? -1)
    const lost = former?.topicId === assigned.topicId ? former.progress : null
    // Nobody has committed since this member lost the partition, so it continues after what it has processed. Otherwise
    // a record that always outlasts the session would be delivered forever.
    if (lost?.committed === assigned.progress.committed && lost.processed >= 0) {
      assigned.seek(lost.processed, lost.processedEpoch)
    } else if (committed !== null) {
      assigned.seek(committed.offset, committed.leaderEpoch)
    } else if (this.#isNew(assigned) && resetPolicyOf(this.#settings, topic) === 'latest') {
      assigned.seek('earliest')
    }
    return assigned
  }

  /** True if the partition was created after this consumer joined. */
  #isNew({ topic, partition, topicId }: AssignedPartition): boolean {
    if (!this.#hasJoined) return false
    const first = this.#initialTopics.get(topic) ?? null
    return first === null || partition >= first.partitions.length || (topicId !== ZERO_UUID && topicId !== first.id)
  }
}
