import { SimRandom } from '@ottla/io-sim'
import { describe, expect, it } from 'vitest'
import type { LogBatch } from './acquire.ts'
import type { OffsetRange } from './in-flight-records.ts'
import { AcknowledgeType, isTerminal } from './record-state.ts'
import { type Change, type ShareLimits, SharePartitionState, type StateBatch } from './share-partition-state.ts'

/**
 * A slow and obvious model of a share partition: one object for each record. Random members fetch, acknowledge and
 * leave. Locks end, the coordinator answers late or refuses, and the leader moves.
 */
const MEMBERS = ['a', 'b', 'c']
const RECORDS = 120
const STEPS = 600
const SEEDS = 30
const LIMITS: ShareLimits = {
  lockDurationMs: 30,
  maxDeliveryCount: 4,
  maxRecordLocks: 50,
  allowsRenewal: true,
  usesDeadLetters: false,
}

class ModelRecord {
  owner: string | null = null
  lockedUntil = 0
  deliveries = 0
  /** The member has answered, but the coordinator has not stored it. */
  isAnswered = false
  isFinished = false
  stored: StateBatch | null = null

  get isFree(): boolean {
    return this.owner === null && !this.isFinished
  }

  release(): void {
    this.owner = null
    this.isAnswered = false
    if (this.deliveries >= LIMITS.maxDeliveryCount) this.isFinished = true
  }
}

class Model {
  readonly records: ModelRecord[] = Array.from({ length: RECORDS }, () => new ModelRecord())
  readonly batches: LogBatch[] = []
  now = 0
  state = new SharePartitionState(0, [], () => LIMITS)
  readonly #random: SimRandom
  /** Changes that the coordinator has not answered. */
  #open: Change[] = []

  constructor(seed: number) {
    this.#random = new SimRandom(seed)
    for (let first = 0; first < RECORDS;) {
      const last = Math.min(RECORDS - 1, first + this.#random.below(8))
      this.batches.push({ first, last, isHidden: false })
      first = last + 1
    }
  }

  step(): void {
    const member = MEMBERS[this.#random.below(MEMBERS.length)]!
    const dice = this.#random.below(100)
    if (dice < 35) this.fetch(member, 1 + this.#random.below(20), this.#random.below(2) === 0)
    else if (dice < 70) this.#acknowledge(member)
    else if (dice < 85) this.answer(this.#random.below(5) > 0)
    else if (dice < 95) this.tick(this.#random.below(20))
    else if (dice < 98) this.#leave(member)
    else this.#move()
    this.#check()
  }

  /** Returns the number of records that the member got. */
  fetch(member: string, maxRecords: number, isExact: boolean): number {
    const fetchOffset = this.state.nextFetchOffset
    const firstFree = this.records.findIndex(({ isFree }) => isFree)
    if (fetchOffset === null) {
      expect(this.state.inFlightRecords).toBeGreaterThanOrEqual(LIMITS.maxRecordLocks)
      return 0
    }
    expect(fetchOffset).toBe(firstFree < 0 ? RECORDS : firstFree)
    const batches = this.batches.filter(({ last }) => last >= fetchOffset).slice(0, 1 + this.#random.below(4))
    const request = { memberId: member, fetchOffset, batches, maxRecords, batchSize: 5, isExact }
    let count = 0
    for (const { first, last, deliveryCount } of this.state.acquire(request, this.now)) {
      for (const record of this.records.slice(first, last + 1)) {
        expect(record.isFree).toBe(true)
        record.deliveries++
        record.owner = member
        record.lockedUntil = this.now + LIMITS.lockDurationMs
        expect(record.deliveries).toBe(deliveryCount)
        count++
      }
    }
    if (batches.length > 0) expect(count).toBeGreaterThan(0)
    if (isExact) expect(count).toBeLessThanOrEqual(maxRecords)
    return count
  }

  answer(isStored: boolean): void {
    const change = this.#open.shift()
    if (change === undefined) return
    for (const batch of isStored ? change.batches : []) {
      for (const record of this.records.slice(batch.first, batch.last + 1)) {
        record.stored = batch
        if (isTerminal(batch.state)) record.isFinished = true
        record.release()
      }
    }
    if (!isStored) {
      for (const { first, last } of change.batches) {
        for (const record of this.records.slice(first, last + 1)) record.isAnswered = false
      }
    }
    this.state.settle(change, isStored)
    this.tick(0)
  }

  tick(ms: number): void {
    this.now += ms
    for (const batch of this.state.expire(this.now)) {
      for (const record of this.records.slice(batch.first, batch.last + 1)) record.stored = batch
    }
    for (const record of this.records) {
      if (record.owner !== null && !record.isAnswered && record.lockedUntil <= this.now) record.release()
    }
  }

  /** Everybody who still has records accepts them. */
  acceptAll(): void {
    while (this.#open.length > 0) this.answer(true)
    this.records.forEach((record, offset) => {
      if (record.owner === null) return
      this.#send(record.owner, { first: offset, last: offset }, [AcknowledgeType.ACCEPT])
      this.answer(true)
    })
  }

  #acknowledge(member: string): void {
    const mine = this.records.findIndex(({ owner, isAnswered }) => owner === member && !isAnswered)
    const first = mine >= 0 && this.#random.below(10) > 0 ? mine : this.#random.below(RECORDS)
    const last = Math.min(RECORDS - 1, first + this.#random.below(6))
    const length = this.#random.below(2) === 0 ? 1 : last - first + 1
    this.#send(
      member,
      { first, last },
      Array.from({ length }, () => this.#random.below(5)),
    )
  }

  #send(member: string, { first, last }: OffsetRange, wanted: readonly number[]): void {
    const { startOffset } = this.state
    const answered = this.records.slice(Math.max(first, startOffset), last + 1)
    const isValid = answered.every(({ owner, isAnswered }) => owner === member && !isAnswered)
    // A refused request may have renewed some locks before its error. The model does not follow that.
    const types = isValid
      ? wanted
      : wanted.map((type) => (type === AcknowledgeType.RENEW ? AcknowledgeType.ACCEPT : type))
    const change = this.state.acknowledge(member, [{ first, last, types }], this.now)
    expect(typeof change === 'object').toBe(isValid)
    if (typeof change === 'number') return
    for (let offset = Math.max(first, startOffset); offset <= last; offset++) {
      const record = this.records[offset]!
      if (types[types.length === 1 ? 0 : offset - first] !== AcknowledgeType.RENEW) record.isAnswered = true
      else record.lockedUntil = this.now + LIMITS.lockDurationMs
    }
    this.#open.push(change)
  }

  #leave(member: string): void {
    for (const record of this.records) {
      if (record.owner === member) record.isAnswered = true
    }
    this.#open.push(this.state.release(member))
  }

  /** The next leader knows only the stored state. */
  #move(): void {
    const stored = this.records.flatMap(({ stored: batch }, offset) =>
      batch === null ? [] : [{ ...batch, first: offset, last: offset }],
    )
    this.#open = []
    for (const record of this.records) {
      record.owner = null
      record.isAnswered = false
      record.isFinished = record.stored !== null && isTerminal(record.stored.state)
      record.deliveries = record.stored?.deliveryCount ?? 0
    }
    this.state = new SharePartitionState(0, stored, () => LIMITS)
  }

  #check(): void {
    const unfinished = this.records.findIndex(({ isFinished }) => !isFinished)
    expect(this.state.startOffset).toBe(unfinished < 0 ? RECORDS : unfinished)
  }
}

describe('a share partition', () => {
  it('agrees with the model after random operations, and finishes every record', () => {
    for (let seed = 0; seed < SEEDS; seed++) {
      const model = new Model(seed)
      for (let step = 0; step < STEPS; step++) model.step()
      while (model.state.startOffset < RECORDS) {
        model.fetch('a', 500, false)
        model.acceptAll()
      }
      expect(model.state.inFlightRecords, `seed ${seed}`).toBe(0)
    }
  })
})
