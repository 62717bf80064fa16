import { ErrorCode } from '@ottla/protocol'
import { expect, it } from 'vitest'
import { type BatchSummary, ProducerState } from './producer-state.ts'
import { MAX_SEQUENCE } from './recent-batches.ts'

/** A batch with one record, whose sequence number equals its offset. */
function batchAt(offset: number, changes: Partial<BatchSummary> = {}): BatchSummary {
  const position = { firstSequence: offset, lastSequence: offset, firstOffset: offset, lastOffset: offset }
  return { producerId: 1, producerEpoch: 5, timestamp: 0, isTransactional: false, ...position, ...changes }
}

const transactional = (offset: number, producerId = 1) => batchAt(offset, { producerId, isTransactional: true })

function stateAfter(...batches: BatchSummary[]): ProducerState {
  const state = new ProducerState()
  for (const batch of batches) state.update(batch)
  return state
}

it('does not mistake a batch of a new epoch for a duplicate', () => {
  const state = stateAfter(batchAt(0), batchAt(1))
  expect(state.findDuplicate(batchAt(0, { producerEpoch: 6 }))).toBeNull()
  state.update(batchAt(0, { producerEpoch: 6 }))
  expect(state.findDuplicate(batchAt(1, { producerEpoch: 6 }))).toBeNull()
})

it('accepts only sequence 0 after the largest sequence', () => {
  const state = stateAfter(batchAt(MAX_SEQUENCE))
  expect(state.check(batchAt(0), 'client', 't-0')).toBeNull()
  expect(state.check(batchAt(1), 'client', 't-0')?.errorCode).toBe(ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER)
})

it('accepts whatever the leader has replicated', () => {
  expect(stateAfter(batchAt(0)).check(batchAt(9, { producerEpoch: 4 }), 'replication', 't-0')).toBeNull()
})

it('reports an open transaction only for its own producer and epoch', () => {
  const state = stateAfter(transactional(0), batchAt(1, { producerId: 2 }))
  expect([1, 2, 3].map((id) => state.hasOpenTransaction(id, 5))).toEqual([true, false, false])
  expect(state.hasOpenTransaction(1, 6)).toBe(false)
})

it('does not let a late marker end the next transaction, but accepts a retried one (KIP-890)', () => {
  const state = stateAfter(transactional(0))
  expect(state.checkMarker(1, 5, 0, 2, 't-0')?.errorCode).toBe(ErrorCode.INVALID_PRODUCER_EPOCH)
  expect(state.checkMarker(1, 6, 0, 2, 't-0')).toBeNull()
  state.endTransaction(1, 6, 0, 1, 0, false)
  expect(state.checkMarker(1, 6, 0, 2, 't-0')).toBeNull()
  expect(state.endTransaction(1, 6, 0, 2, 0, false)).toBeNull()
})

it('accepts a marker for a transaction in the last epoch, which cannot be bumped (KAFKA-20090)', () => {
  const state = stateAfter(batchAt(0, { isTransactional: true, producerEpoch: 0x7fff }))
  expect(state.checkMarker(1, 0x7fff, 0, 2, 't-0')).toBeNull()
})

it('keeps a transaction unstable from its first batch until its marker is replicated', () => {
  const state = stateAfter(transactional(0), transactional(1), transactional(2, 2))
  expect(state.endTransaction(1, 5, 0, 3, 0, true)).toMatchObject({ firstOffset: 0 })
  state.endTransaction(2, 5, 0, 4, 0, false)
  const unstable = [3, 4, 5].map((highWatermark) => {
    state.onHighWatermark(highWatermark)
    return state.firstUnstableOffset
  })
  expect(unstable).toEqual([0, 2, -1])
})

it('keeps recent producers and open transactions through expiration and through a snapshot', () => {
  const state = stateAfter(batchAt(0), transactional(1, 2), batchAt(2, { producerId: 3, timestamp: 1 }))
  const loaded = new ProducerState()
  loaded.load(state.snapshot(), 1000, 1000)
  state.expire(1000, 1000)
  for (const result of [state, loaded]) {
    expect([1, 2, 3].filter((id) => result.has(id))).toEqual([2, 3])
    expect(result.firstUnstableOffset).toBe(1)
  }
})

it('forgets a mirrored producer unless it has later batches or an open transaction', () => {
  const state = stateAfter(batchAt(0), transactional(1, 2), batchAt(2, { producerId: 3 }))
  for (const id of [1, 2, 3, 4]) state.forgetBelow(id, 2)
  expect([1, 2, 3].filter((id) => state.has(id))).toEqual([2, 3])
})

it('does not mistake a batch for a duplicate from a transaction that has ended', () => {
  const state = stateAfter(transactional(0))
  expect(state.findDuplicate(transactional(0))).not.toBeNull()
  state.endTransaction(1, 5, 0, 1, 0, false)
  expect(state.findDuplicate(transactional(0))).toBeNull()
  state.update(transactional(2))
  expect(state.findDuplicate(transactional(0))).toBeNull()
  expect(state.check(transactional(0), 'client', 't-0')?.errorCode).toBe(ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER)
})

it('fences only the earlier epochs of a known producer', () => {
  const state = stateAfter(batchAt(0))
  expect([4, 5, 6].map((epoch) => state.isFenced(1, epoch))).toEqual([true, false, false])
  expect(state.isFenced(2, 0)).toBe(false)
})

it('reports the oldest open transaction until its marker is written', () => {
  const state = stateAfter(transactional(0, 2), transactional(1))
  expect(state.oldestOpenTransaction).toEqual({ producerId: 2, firstOffset: 0 })
  state.endTransaction(2, 5, 0, 2, 0, false)
  expect(state.oldestOpenTransaction).toEqual({ producerId: 1, firstOffset: 1 })
  state.endTransaction(1, 5, 0, 3, 0, true)
  expect(state.oldestOpenTransaction).toBeNull()
})

it('accepts a marker and a new transactional batch that it has no earlier record of', () => {
  const state = stateAfter(transactional(0))
  expect(state.checkMarker(2, 0, 0, 2, 't-0')).toBeNull()
  expect(state.findDuplicate(transactional(1))).toBeNull()
})
