/** One share group's state for a partition, during one leader epoch. Persists changes and expires locks. */
import type { Clock, Logger, Timer } from '@ottla/base'
import { ErrorCode } from '@ottla/protocol'
import { RequestBatcher } from '../cluster/request-batcher.ts'
import type { Partition } from '../replication/partition.ts'
import type { AcquireRequest } from './acquire.ts'
import type { DeadLetterQueue } from './dead-letter-queue.ts'
import type { Deliveries } from './deliveries.ts'
import { type Acknowledgement, type Change, SharePartitionState, type StateBatch } from './share-partition-state.ts'
import type { ShareSettings } from './share-settings.ts'
import type { ShareStatePersister } from './share-state-persister.ts'
import { resolveFirstOffset } from './start-offset.ts'
import { StateStore } from './stored-state.ts'

export interface SharePartitionOptions {
  readonly groupId: string
  readonly partition: Partition
  readonly persister: ShareStatePersister
  readonly deadLetters: DeadLetterQueue
  readonly settings: () => ShareSettings
  readonly clock: Clock
  readonly logger: Logger
  /** Called when more records may be available, and on close. */
  readonly onChanged: (partition: SharePartition) => void
}

/** These errors invalidate the in-memory state. The next fetch reloads it. */
const FATAL_ERRORS: ReadonlySet<number> = new Set([
  ErrorCode.NOT_LEADER_OR_FOLLOWER,
  ErrorCode.GROUP_ID_NOT_FOUND,
  ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
])

const NO_CHANGE: Change = { batches: [] }

export class SharePartition {
  readonly groupId: string
  readonly partition: Partition
  readonly #options: SharePartitionOptions
  readonly #store: StateStore
  readonly #writes: RequestBatcher<readonly StateBatch[], number>
  #stateEpoch = 0
  /** null before the stored state is read. */
  #state: SharePartitionState | null = null
  #timer: Timer | null = null
  #skippedMs = 0
  #errorCode: number = ErrorCode.NONE

  constructor(options: SharePartitionOptions) {
    const { groupId, partition, persister } = options
    this.groupId = groupId
    this.partition = partition
    this.#options = options
    const { topicId, index, leaderEpoch } = partition
    this.#store = new StateStore(persister, { groupId, topicId, partition: index, leaderEpoch })
    this.#writes = new RequestBatcher((changes) => this.#write(changes))
    this.#load().catch((error: unknown) => {
      options.logger.log('error', 'failed to read a partition for a share group', { group: groupId, error })
      this.end(ErrorCode.KAFKA_STORAGE_ERROR)
    })
  }

  /** The error with which this share partition was closed, or NONE. */
  get errorCode(): number {
    return this.#errorCode
  }

  get inFlightRecords(): number {
    return this.#state?.inFlightRecords ?? 0
  }

  get deliveries(): Deliveries[] {
    return this.#state?.deliveries ?? []
  }

  get inFlightBatches(): number {
    return this.#state?.inFlightBatches ?? 0
  }

  /** The offset at which the next share fetch reads. null if no records are available. */
  nextFetchOffset(): number | null {
    const log = this.partition.log!
    if (this.#state === null) return null
    if (log.logStartOffset > this.#state.startOffset) this.#state.logStartMoved(log.logStartOffset)
    const offset = this.#state.nextFetchOffset
    return offset !== null && offset < log.highWatermark ? offset : null
  }

  acquire(request: AcquireRequest): StateBatch[] {
    if (this.#state === null) return []
    const acquired = this.#state.acquire(request, this.#nowMs())
    this.#scheduleLockExpiry()
    return acquired
  }

  /** Resolves to NONE when the acknowledgements are stored, or to an error code. */
  async acknowledge(memberId: string, acknowledgements: readonly Acknowledgement[]): Promise<number> {
    if (this.#state === null) return ErrorCode.UNKNOWN_TOPIC_OR_PARTITION
    const change = this.#state.acknowledge(memberId, acknowledgements, this.#nowMs())
    return typeof change === 'number' ? change : await this.#persistAndSettle(this.#state, change)
  }

  /** Releases the records of a member that has left. Resolves once others can acquire them. */
  async release(memberId: string): Promise<void> {
    if (this.#state !== null) await this.#persistAndSettle(this.#state, this.#state.release(memberId))
  }

  /** Call this when the broker loses leadership, or the group no longer reads the partition. */
  end(errorCode: number): void {
    if (this.#errorCode !== ErrorCode.NONE) return
    this.#errorCode = errorCode
    this.#state = null
    this.#timer?.cancel()
    this.#options.onChanged(this)
  }

  /** For a test that has advanced the clock by `ms`. Locks end that much earlier. */
  skipTime(ms: number): void {
    this.#skippedMs += ms
    if (this.#state !== null) this.#expire()
  }

  #nowMs(): number {
    return this.#options.clock.monotonic() + this.#skippedMs
  }

  async #load(): Promise<void> {
    const { partition, settings, clock, onChanged } = this.#options
    const stored = await this.#store.read()
    if (typeof stored === 'number') return this.end(stored)
    const isNew = stored.startOffset < 0
    const start = isNew
      ? await resolveFirstOffset(partition.log!, settings().autoOffsetReset, clock.now())
      : stored.startOffset
    if (this.#errorCode !== ErrorCode.NONE) return
    this.#stateEpoch = stored.stateEpoch
    this.#state = new SharePartitionState(start, stored.batches, settings)
    // Persist the start offset, or the next leader would choose another one and the group would skip records.
    if (isNew) void this.#writes.add([])
    this.#archiveDeadLetters()
    onChanged(this)
  }

  async #persistAndSettle(state: SharePartitionState, change: Change): Promise<number> {
    const errorCode = change.batches.length === 0 ? ErrorCode.NONE : await this.#writes.add(change.batches)
    state.settle(change, errorCode === ErrorCode.NONE)
    this.#archiveDeadLetters()
    this.#scheduleLockExpiry()
    this.#options.onChanged(this)
    return errorCode
  }

  /** Records are archived only after they are copied, so that the next leader resumes after a crash. */
  #archiveDeadLetters(): void {
    const state = this.#state
    const change = state?.archiveDeadLetters() ?? NO_CHANGE
    if (state === null || change.batches.length === 0) return
    const { groupId, partition, deadLetters, settings, onChanged } = this.#options
    void deadLetters.add(groupId, partition, change.batches, settings()).then(async () => {
      await this.#writes.add(change.batches)
      state.settle(change, true)
      onChanged(this)
    })
  }

  async #write(changes: readonly (readonly StateBatch[])[]): Promise<number[]> {
    const state = this.#state
    if (state === null) return changes.map(() => this.#errorCode)
    const { startOffset, deliveryCompleteCount } = state
    const errorCode = await this.#store.write(this.#stateEpoch, startOffset, deliveryCompleteCount, changes.flat())
    if (FATAL_ERRORS.has(errorCode)) this.end(errorCode)
    return changes.map(() => errorCode)
  }

  #scheduleLockExpiry(): void {
    this.#timer?.cancel()
    this.#timer = null
    const next = this.#state?.nextExpiry ?? null
    if (next === null) return
    const { clock } = this.#options
    this.#timer = clock.schedule(Math.max(0, next - this.#nowMs()), () => this.#expire())
  }

  #expire(): void {
    const { onChanged } = this.#options
    const expired = this.#state!.expire(this.#nowMs())
    // If this is not stored, a later leader counts one delivery less. That is harmless.
    if (expired.length > 0) void this.#writes.add(expired)
    this.#archiveDeadLetters()
    this.#scheduleLockExpiry()
    onChanged(this)
  }
}
