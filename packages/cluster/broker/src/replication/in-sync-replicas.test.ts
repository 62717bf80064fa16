import { DIRECTORY_LOST } from '@ottla/metadata'
import { describe, expect, it } from 'vitest'
import { InSyncReplicas } from './in-sync-replicas.ts'
import { registration } from './partition.test-support.ts'

const LAG_MS = 1000

/** The partition has replicas on the brokers 1, 2 and 3. Broker 1 is the leader. */
function leading(isr: readonly number[]) {
  const world = { nowMs: 0, ineligible: new Set<number>() }
  const rules = {
    now: () => world.nowMs,
    lagTimeMaxMs: LAG_MS,
    isEligible: (id: number) => !world.ineligible.has(id),
  }
  const known = { replicas: [1, 2, 3], isr: [...isr] }
  return { world, known, isr: new InSyncReplicas(1, rules, registration(known)) }
}

describe('the ISR of a leader', () => {
  it('does not keep a follower that has been behind for too long', () => {
    const { world, isr } = leading([1, 2, 3])
    isr.fetched(2, 10, 5, 10)
    isr.fetched(3, 4, 5, 10)
    world.nowMs = LAG_MS
    expect(isr.maybeShrinkIsr(10)).toBe(false)
    world.nowMs = LAG_MS + 1
    expect(isr.maybeShrinkIsr(10)).toBe(true)
    // Broker 2 has all records. So it stays in the ISR, although it has sent no further request.
    expect(isr.proposed).toEqual([1, 2])
  })

  it('keeps a follower that is always slightly behind because new records arrive all the time', () => {
    const { world, isr } = leading([1, 2])
    for (let end = 10; end < 200; end += 10) {
      world.nowMs += LAG_MS / 2
      isr.fetched(2, end - 10, 5, end)
    }
    expect(isr.maybeShrinkIsr(200)).toBe(false)
  })

  it('a record must be on the old and the new ISR until the metadata shows which one is valid', () => {
    const { world, isr, known } = leading([1, 2])
    isr.fetched(2, 10, 5, 10)
    isr.fetched(3, 8, 5, 10)
    expect(isr.maybeExpandIsr(3, 8, false)).toBe(true)
    expect(isr.highWatermarkCandidate(10, 10)).toBe(8)
    // A follower that falls behind still counts while the controller decides about the proposal.
    world.nowMs = 10 * LAG_MS
    expect([isr.maybeShrinkIsr(20), isr.highWatermarkCandidate(10, 20)]).toEqual([false, 8])
    isr.update(registration({ ...known, partitionEpoch: 0 }))
    expect(isr.proposed).toEqual([1, 2, 3])
    isr.update(registration({ ...known, partitionEpoch: 1 }))
    expect([isr.proposed, isr.highWatermarkCandidate(10, 20)]).toEqual([null, 10])
  })

  it('a follower that should leave the ISR counts until the controller has agreed', () => {
    const { world, isr } = leading([1, 2])
    world.nowMs = LAG_MS + 1
    expect(isr.maybeShrinkIsr(10)).toBe(true)
    expect(isr.highWatermarkCandidate(10, 10)).toBe(-1)
  })

  it('accepts a follower only if it has enough records and its broker is eligible', () => {
    const { world, isr } = leading([1])
    expect(isr.maybeExpandIsr(2, 0, false)).toBe(false)
    isr.fetched(2, 7, 5, 10)
    expect([isr.maybeExpandIsr(2, 8, false), isr.maybeExpandIsr(2, 7, true)]).toEqual([false, false])
    world.ineligible.add(2)
    expect(isr.maybeExpandIsr(2, 7, false)).toBe(false)
    world.ineligible.clear()
    expect([isr.maybeExpandIsr(2, 7, false), isr.proposed]).toEqual([true, [1, 2]])
  })

  it('ignores a late request that a broker sent before its restart', () => {
    const { isr } = leading([1, 2])
    isr.fetched(2, 6, 9, 10)
    isr.fetched(2, 10, 8, 10)
    expect(isr.highWatermarkCandidate(10, 10)).toBe(6)
  })

  it('forgets the offsets of followers when a new leader epoch begins', () => {
    const { isr, known } = leading([1, 2])
    isr.fetched(2, 10, 5, 10)
    isr.update(registration({ ...known, isr: [1, 2], leaderEpoch: 9, partitionEpoch: 1 }))
    expect(isr.highWatermarkCandidate(10, 10)).toBe(-1)
  })

  it('admits neither a broker that is not a replica nor a replica whose directory is lost', () => {
    const { isr, known } = leading([1])
    isr.update(registration({ ...known, directories: ['a', DIRECTORY_LOST, 'c'] }))
    for (const id of [2, 4]) {
      isr.fetched(id, 10, 5, 10)
      expect(isr.maybeExpandIsr(id, 10, false)).toBe(false)
    }
    expect(isr.highWatermarkCandidate(12, 12)).toBe(12)
  })

  it('does not replace an open proposal', () => {
    const { isr } = leading([1])
    for (const id of [2, 3]) isr.fetched(id, 10, 5, 10)
    expect([2, 3].map((id) => isr.maybeExpandIsr(id, 10, false))).toEqual([true, false])
    expect(isr.proposed).toEqual([1, 2])
  })

  it('holds the high watermark for a follower that is about to join, unless it is fenced', () => {
    const { world, isr } = leading([1])
    isr.fetched(2, 10, 5, 10)
    expect(isr.highWatermarkCandidate(12, 12)).toBe(10)
    world.ineligible.add(2)
    expect(isr.highWatermarkCandidate(12, 12)).toBe(12)
  })

  it('removes a follower that fetches without making progress', () => {
    const { world, isr } = leading([1, 2])
    for (; world.nowMs < 2 * LAG_MS; world.nowMs += 100) isr.fetched(2, 4, 5, 10)
    expect([isr.maybeShrinkIsr(10), isr.proposed]).toEqual([true, [1]])
  })

  it('commits only what the slowest replica has stored, which may be the leader', () => {
    const { isr } = leading([1, 2, 3])
    isr.fetched(2, 6, 5, 10)
    isr.fetched(3, 10, 5, 10)
    expect(isr.highWatermarkCandidate(10, 10)).toBe(6)
    expect(isr.highWatermarkCandidate(4, 10)).toBe(4)
  })
})
