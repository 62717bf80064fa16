import { DIRECTORY_INCOMPLETE, DIRECTORY_LOST, DIRECTORY_UNASSIGNED } from '@ottla/metadata'
import { createFetchResponsePartitionData, ErrorCode } from '@ottla/protocol'
import { describe, expect, it } from 'vitest'
import {
  checkRemoteStart,
  decideFetchAction,
  decideOffsetReset,
  type FetchCandidate,
  isStaleResponse,
  type LeaderOffset,
  leaderLacksBatch,
  mayFetch,
} from './fetcher-decisions.ts'

const { NONE, FENCED_LEADER_EPOCH, OFFSET_OUT_OF_RANGE, OFFSET_MOVED_TO_TIERED_STORAGE } = ErrorCode
const found = (offset: number): LeaderOffset => ({ errorCode: NONE, offset })
const FENCED: LeaderOffset = { errorCode: FENCED_LEADER_EPOCH, offset: -1 }

describe('mayFetch', () => {
  const directory = 'ZuH1bTDpQdGRAxe4S5-sdw'
  const log = { state: 'online', damage: null, storedOffset: 10, endOffset: 10 } as const
  const ready = {
    brokerEpoch: 7,
    broker: { epoch: 7, directories: [directory] },
    directory,
    isDemoted: false,
    log,
    notBeforeMs: 0,
  }

  it.each<[string, Partial<FetchCandidate>]>([
    ['is in a registered directory', {}],
    ['has no assigned directory yet', { directory: DIRECTORY_UNASSIGNED }],
    ['the controller knows to be incomplete', { directory: DIRECTORY_INCOMPLETE }],
    ['is offline only because its disk is slow', { directory: DIRECTORY_LOST, isDemoted: true }],
    ['is offline only because its disk is full', { directory: DIRECTORY_LOST, log: { ...log, state: 'full' } }],
    ['has just finished its backoff', { notBeforeMs: 100 }],
  ])('allows a replica that %s', (_, changes) => {
    expect(mayFetch({ ...ready, ...changes }, 100)).toBe(true)
  })

  it.each<[string, Partial<FetchCandidate>]>([
    ['the metadata lacks this broker', { broker: undefined }],
    ['this process has not registered', { brokerEpoch: -1 }],
    ['the metadata shows the registration from before a restart', { brokerEpoch: 8 }],
    ['the controller places the replica on a replaced disk', { directory: 'b3RoZXItZGlyZWN0b3J5IQ' }],
    ['the replica is reported as lost', { directory: DIRECTORY_LOST }],
    ['a backoff lasts', { notBeforeMs: 101 }],
    ['a new log waits for space', { log: { ...log, state: 'full', storedOffset: 0, endOffset: 0 } }],
    ['a full log is damaged', { directory: DIRECTORY_LOST, log: { ...log, state: 'full', damage: 'a bad batch' } }],
    ['records are not flushed', { log: { ...log, storedOffset: 9 } }],
  ])('waits while %s', (_, changes) => {
    expect(mayFetch({ ...ready, ...changes }, 100)).toBe(false)
  })
})

describe('isStaleResponse', () => {
  const current = { requestedEpoch: 3, leaderEpoch: 3, hasRoleEnded: false, isFollowed: true }

  it('accepts a response from the current leader epoch', () => {
    expect(isStaleResponse(current)).toBe(false)
  })

  it.each([
    ['a new leader epoch began', { leaderEpoch: 4 }],
    ['the follower role ended', { hasRoleEnded: true }],
    ['the partition left the fetcher', { isFollowed: false }],
  ])('rejects a response that arrives after %s', (_, changes) => {
    expect(isStaleResponse({ ...current, ...changes })).toBe(true)
  })
})

describe('decideFetchAction', () => {
  const records = Buffer.from('batches')
  const response = createFetchResponsePartitionData({ records })
  const diverging = { ...response, divergingEpoch: { ...response.divergingEpoch, epoch: 0, endOffset: 5 } }

  it('appends the records', () => {
    expect(decideFetchAction(response)).toEqual({ kind: 'append', records })
  })

  it('applies a response without records, which still carries the high watermark', () => {
    expect(decideFetchAction({ ...response, records: null })).toEqual({ kind: 'append', records: Buffer.alloc(0) })
  })

  it('truncates instead of appending if the logs diverge, even in epoch 0', () => {
    expect(decideFetchAction(diverging)).toEqual({ kind: 'truncate', diverging: { epoch: 0, endOffset: 5 } })
  })

  it.each([
    [OFFSET_OUT_OF_RANGE, { kind: 'reset-offset' }],
    [OFFSET_MOVED_TO_TIERED_STORAGE, { kind: 'start-from-remote' }],
    [FENCED_LEADER_EPOCH, { kind: 'retry', errorCode: FENCED_LEADER_EPOCH }],
  ])('ignores the other fields of a response with error %i', (errorCode, action) => {
    expect(decideFetchAction({ ...diverging, errorCode })).toEqual(action)
  })
})

describe('decideOffsetReset', () => {
  it("restarts at the leader's log start if the next record was deleted", () => {
    expect(decideOffsetReset(9, found(10), found(20))).toEqual({ kind: 'start-at', offset: 10 })
  })

  it('truncates to the end of a shorter leader', () => {
    expect(decideOffsetReset(21, found(10), found(20))).toEqual({ kind: 'truncate-to', offset: 20 })
  })

  it.each([10, 20])('keeps the log if offset %i is in range after all', (offset) => {
    expect(decideOffsetReset(offset, found(10), found(20))).toEqual({ kind: 'retry', errorCode: OFFSET_OUT_OF_RANGE })
  })

  it('keeps the log if either lookup failed', () => {
    const retry = { kind: 'retry', errorCode: FENCED_LEADER_EPOCH }
    expect(decideOffsetReset(15, found(10), FENCED)).toEqual(retry)
    expect(decideOffsetReset(21, FENCED, found(20))).toEqual(retry)
  })
})

describe('checkRemoteStart', () => {
  it.each([
    ['accepts if the next record is only in the object store', found(0), found(11), NONE],
    ['refuses if the leader has the next record locally', found(0), found(10), OFFSET_OUT_OF_RANGE],
    ['refuses if retention has deleted all remote records', found(20), found(20), OFFSET_OUT_OF_RANGE],
    ['refuses if the log start is unknown', FENCED, found(11), FENCED_LEADER_EPOCH],
    ['refuses if the local log start is unknown', found(0), FENCED, FENCED_LEADER_EPOCH],
  ])('%s', (_, start, localStart, errorCode) => {
    expect(checkRemoteStart(10, start, localStart)).toBe(errorCode)
  })
})

it.for([
  ['CORRUPT_MESSAGE', true],
  ['KAFKA_STORAGE_ERROR', true],
  ['FENCED_LEADER_EPOCH', false],
] as const)('%s means that the leader lacks the next batch: %s', ([error, expected]) => {
  expect(leaderLacksBatch({ kind: 'retry', errorCode: ErrorCode[error] })).toBe(expected)
})
