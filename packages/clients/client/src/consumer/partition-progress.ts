import { assert } from '@ottla/base'
import type { AddressedRecord } from '../producer/record.ts'
import type { ConsumerRecord } from './record.ts'

type RecordPosition = Pick<ConsumerRecord, 'offset' | 'leaderEpoch' | 'timestamp'>

/** The number of records in flight, over all partitions of a consumer. */
export interface InFlightCount {
  records: number
}

/** What an exactly-once consumer writes for the record at `offset`, in the transaction that commits that record. */
export interface StagedOutput {
  readonly offset: number
  readonly records: readonly AddressedRecord[]
  /** Returns the dead letter that replaces rejected records, or throws. null if `records` already park the input. */
  readonly park: ((error: Error) => Promise<AddressedRecord>) | null
}

interface InFlightRecord {
  readonly record: ConsumerRecord
  readonly nextOffset: number
  isProcessed: boolean
}

/**
 * How far the application has got in one partition, from its assignment to its revocation. Invariants:
 *
 * - Between two seeks, `processed` only advances, and never passes a record that is undelivered or in flight.
 * - At most one batch is being processed.
 * - A seek invalidates all earlier deliveries, so their acknowledgements have no effect.
 * - The output of a record can be committed exactly when the record can.
 * - After `revoke`, nothing is delivered or repositioned. Acknowledgements still count, because a member that gets a
 *   lost partition back continues after them. See `GroupStarts`.
 */
export class PartitionProgress {
  readonly #onDeliverableChange: () => void
  #version = 0
  #isRevoked = false
  #processed = -1
  #processedEpoch = -1
  #processedTimestamp = -1
  #committed = -1
  /** The offset after everything that was delivered since the last seek. */
  #deliveredEnd = -1
  #latestBatch = { startOffset: -1, lastOffset: -1, endOffset: -1 }
  #hasActiveBatch = false
  #retainCount = 0
  #holdCount = 0
  #activity = 0
  /** Records that can finish in any order, in the order of delivery. The first one is unprocessed. */
  #inFlight: InFlightRecord[] = []
  #inFlightCount: InFlightCount = { records: 0 }
  /** The output of unprocessed records, by offset. */
  readonly #staged = new Map<number, StagedOutput>()
  #outputs: StagedOutput[] = []

  constructor(onDeliverableChange: () => void) {
    this.#onDeliverableChange = onDeliverableChange
  }

  /** Identifies the deliveries since the last seek. */
  get version(): number {
    return this.#version
  }

  get isRevoked(): boolean {
    return this.#isRevoked
  }

  /** All records before this offset are processed, so it can be committed. -1 while the start is unknown. */
  get processed(): number {
    return this.#processed
  }

  /** The leader epoch of the last processed record. */
  get processedEpoch(): number {
    return this.#processedEpoch
  }

  /** The timestamp of the last processed record, in ms since the epoch. */
  get processedTimestamp(): number {
    return this.#processedTimestamp
  }

  /** The group's offset, as far as this member knows. -1 if there is none. */
  get committed(): number {
    return this.#committed
  }

  get needsCommit(): boolean {
    return !this.#isRevoked && this.#processed >= 0 && this.#processed !== this.#committed
  }

  /** The uncommitted output of processed records, in order. A seek keeps it. */
  get outputs(): readonly StagedOutput[] {
    return this.#outputs
  }

  /** The offsets that were in progress after the latest delivery. `endOffset` follows the last record. */
  get latestBatch(): { readonly startOffset: number; readonly lastOffset: number; readonly endOffset: number } {
    return this.#latestBatch
  }

  get hasActiveBatch(): boolean {
    return this.#hasActiveBatch
  }

  get canDeliver(): boolean {
    return !this.#hasActiveBatch && this.#holdCount === 0 && !this.#isRevoked
  }

  /** True while a revocation must wait. */
  get isInUse(): boolean {
    return this.#hasActiveBatch || this.#retainCount > 0 || this.#holdCount > 0
  }

  /** Changes whenever the application receives or acknowledges records, or calls `touch`. */
  get activity(): number {
    return this.#activity
  }

  /** The first unprocessed record in flight. */
  get oldestInFlight(): ConsumerRecord | null {
    return this.#inFlight[0]?.record ?? null
  }

  /** False once the deliveries of this `version` were invalidated by a seek or the revocation. */
  isCurrent(version: number): boolean {
    return version === this.#version && !this.#isRevoked
  }

  /** Hands a batch to the application, until `release`. Offsets without records may precede `endOffset`. */
  deliver(records: readonly ConsumerRecord[], endOffset: number): void {
    const lastOffset = records.at(-1)!.offset
    assert(this.canDeliver, 'a batch was delivered from a partition that is busy or revoked')
    assert(this.#processed >= 0 && lastOffset < endOffset, 'a batch was delivered outside the position')
    this.#latestBatch = { startOffset: Math.min(this.#processed, records[0]!.offset), lastOffset, endOffset }
    this.#deliveredEnd = Math.max(this.#deliveredEnd, endOffset)
    this.#hasActiveBatch = true
    // New records are no progress while the handler of an earlier one hangs.
    if (this.#retainCount === 0) this.#activity++
    this.#onDeliverableChange()
  }

  release(): void {
    assert(this.#hasActiveBatch, 'a batch was released twice')
    this.#hasActiveBatch = false
    this.#onDeliverableChange()
  }

  /** Marks `record`, and everything else before `nextOffset`, as processed. `version` is that of its delivery. */
  acknowledge(version: number, record: RecordPosition, nextOffset: number): void {
    // Records in flight are only acknowledged one by one.
    if (version === this.#version && this.#inFlight.length === 0) this.#advance(record, nextOffset)
  }

  /**
   * Puts a delivered record in flight. Returns the idempotent function that acknowledges it. A commit covers all
   * earlier offsets, so the acknowledgement takes effect once the preceding records have theirs.
   */
  track(record: ConsumerRecord, nextOffset: number, count: InFlightCount): () => void {
    assert(!this.#isRevoked, 'a record of a revoked partition was put in flight')
    assert(record.offset > (this.#inFlight.at(-1)?.record.offset ?? -1), 'records were put in flight out of order')
    const entry = { record, nextOffset, isProcessed: false }
    this.#inFlight.push(entry)
    this.#inFlightCount = count
    count.records++
    return () => this.#finish(entry)
  }

  /** Acknowledges the record at `offset`, if it is in flight. */
  acknowledgeInFlight(offset: number): void {
    const entry = this.#inFlight.findLast(({ record }) => record.offset === offset)
    if (entry !== undefined) this.#finish(entry)
  }

  /** Call before the record is acknowledged. */
  stage(version: number, output: StagedOutput): void {
    if (!this.isCurrent(version)) return
    assert(output.offset >= this.#processed, 'output was staged for a record that may be committed without it')
    this.#staged.set(output.offset, output)
  }

  /** Passes offsets without records, such as transaction markers, unless an earlier record is unprocessed. */
  skip(fromOffset: number, toOffset: number): void {
    assert(fromOffset <= toOffset, 'a partition skipped backward')
    this.#deliveredEnd = Math.max(this.#deliveredEnd, toOffset)
    if (this.#processed === fromOffset) this.#processed = toOffset
  }

  /** `offset` is -1 while it is being looked up. */
  seek(offset: number, leaderEpoch: number): void {
    assert(!this.#isRevoked, 'a revoked partition was repositioned')
    this.#version++
    this.#processed = offset
    this.#processedEpoch = leaderEpoch
    this.#deliveredEnd = offset
    this.#inFlightCount.records -= this.#inFlight.length
    this.#inFlight = []
    this.#staged.clear()
  }

  revoke(): void {
    this.#isRevoked = true
    this.#inFlightCount.records -= this.#inFlight.length
    this.#inFlightCount = { records: this.#inFlight.length }
  }

  /** The commit has included the first `outputCount` of `outputs`. */
  markCommitted(offset: number, outputCount = 0): void {
    assert(outputCount <= this.#outputs.length, 'output was committed twice')
    this.#committed = offset
    if (outputCount > 0) this.#outputs = this.#outputs.slice(outputCount)
  }

  /** The caller must then seek back to the first of these records. */
  discardOutputs(): void {
    this.#outputs = []
  }

  touch(): void {
    this.#activity++
  }

  /** Marks work that outlasts a batch, until the returned function is called. */
  retain(): () => void {
    this.#retainCount++
    return () => assert(--this.#retainCount >= 0, 'a partition was released more often than it was retained')
  }

  /** Like `retain`, but also prevents deliveries. */
  hold(): () => void {
    this.#holdCount++
    this.#onDeliverableChange()
    return () => {
      assert(--this.#holdCount >= 0, 'a partition was released more often than it was held')
      this.#onDeliverableChange()
    }
  }

  #finish(entry: InFlightRecord): void {
    entry.isProcessed = true
    while (this.#inFlight[0]?.isProcessed === true) {
      const { record, nextOffset } = this.#inFlight.shift()!
      this.#inFlightCount.records--
      this.#advance(record, nextOffset)
    }
  }

  #advance(record: RecordPosition, nextOffset: number): void {
    assert(nextOffset <= this.#deliveredEnd, 'a record was acknowledged before it was delivered')
    this.#activity++
    if (nextOffset < this.#processed) return
    this.#processed = nextOffset
    this.#processedEpoch = record.leaderEpoch
    this.#processedTimestamp = record.timestamp
    const output = this.#staged.size === 0 ? undefined : this.#staged.get(record.offset)
    if (output === undefined) return
    this.#staged.delete(record.offset)
    this.#outputs.push(output)
  }
}
