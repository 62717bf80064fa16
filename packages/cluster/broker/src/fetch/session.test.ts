import { MetricRegistry } from '@ottla/base'
import { SimClock, SimRandom } from '@ottla/io-sim'
import { ErrorCode } from '@ottla/protocol'
import { describe, expect, it } from 'vitest'
import type { FetchContext, FetchResult } from './context.ts'
import { Purgatory } from './purgatory.ts'
import type { FetchTarget, PartitionOutcome } from './read.ts'
import { FetchSessionCache, nextEpoch, type SessionRequest } from './session.ts'

const ME = 'User:me'
const IDLE: PartitionOutcome = {
  errorCode: 0,
  highWatermark: 10,
  logStartOffset: 0,
  hasRecords: false,
  hasNotice: false,
  partition: null,
  lastStableOffset: 10,
  diverging: null,
  preferredReplica: null,
  abortedTransactions: null,
  records: null,
}

function target(partition: number, changes: Partial<FetchTarget> = {}): FetchTarget {
  return {
    topicId: 'topic-id',
    topic: 'orders',
    partition,
    currentLeaderEpoch: -1,
    fetchOffset: 0,
    lastFetchedEpoch: -1,
    logStartOffset: -1,
    maxBytes: 1000,
    ...changes,
  }
}

function request(sessionId: number, sessionEpoch: number, changes: Partial<SessionRequest> = {}): SessionRequest {
  return {
    sessionId,
    sessionEpoch,
    usesTopicIds: true,
    isFollower: false,
    principal: ME,
    targets: [],
    forgotten: [],
    maxPartitions: Infinity,
    assumptions: [],
    nameOf: () => null,
    ...changes,
  }
}

function makeCache(maxSessions = 10, metrics = new MetricRegistry()): FetchSessionCache {
  return new FetchSessionCache(maxSessions, new Purgatory(new SimClock(), metrics, 'Fetch'), new SimRandom(1), metrics)
}

function open(cache: FetchSessionCache, ...args: Parameters<typeof request>): FetchContext {
  const context = cache.open(request(...args), 0)
  if ('errorCode' in context) throw new Error(`refused: ${context.errorCode}`)
  context.beginRead()
  return context
}

const included = ({ partitions }: FetchResult): number[] => partitions.map(({ target }) => target.partition)
const partitionsOf = (context: FetchContext): number[] => context.beginRead().map(({ partition }) => partition)

/** Opens a session for the partitions and returns its id. */
function begin(
  cache: FetchSessionCache,
  partitions: readonly number[],
  changes: Partial<SessionRequest> = {},
  now = 0,
): number {
  const targets = partitions.map((partition) => target(partition))
  const context = cache.open(request(0, 0, { targets, ...changes }), now)
  if ('errorCode' in context) throw new Error(`refused: ${context.errorCode}`)
  const response = context.complete(
    context.beginRead().map(() => IDLE),
    now,
  )
  expect(included(response)).toEqual(partitions)
  return response.sessionId
}

describe('a fetch session', () => {
  it('is opened with epoch 0; a request with epoch 1 and no topics fetches all its partitions', () => {
    const cache = makeCache()
    const id = begin(cache, [0, 1, 2])
    expect(id).toBeGreaterThan(0)
    expect(partitionsOf(open(cache, id, 1))).toEqual([0, 1, 2])
  })

  it.each([true, false])('repeats the log start until a follower has it (follower: %s)', (isFollower) => {
    const cache = makeCache()
    const id = begin(cache, [0], { isFollower })
    const counts = [0, 0, 5].map((logStartOffset, n) => {
      const context = open(cache, id, n + 1, { isFollower, targets: [target(0, { logStartOffset })] })
      return context.complete([{ ...IDLE, logStartOffset: 5 }], 0).partitions.length
    })
    expect(counts).toEqual([1, isFollower ? 1 : 0, 0])
  })

  it('an id outside the ranges of Kafka fails the whole fetch, with any epoch', () => {
    const cache = makeCache()
    for (const id of [2_147_483_647, 2_147_483_640, -268_435_455, -2_147_483_648]) {
      for (const epoch of [-1, 0, 1]) {
        expect(cache.open(request(id, epoch), 0)).toEqual({ errorCode: ErrorCode.UNKNOWN_SERVER_ERROR })
      }
    }
    for (const id of [2_147_483_639, -268_435_454]) {
      expect(cache.open(request(id, 1), 0)).toEqual({ errorCode: ErrorCode.FETCH_SESSION_ID_NOT_FOUND })
    }
  })

  it('may be opened without partitions, but ends if the next request adds none', () => {
    const cache = makeCache()
    const id = begin(cache, [])
    expect(id).toBeGreaterThan(0)
    expect(open(cache, id, 1, { targets: [target(4)] }).beginRead()).toHaveLength(1)
    const other = begin(cache, [])
    expect(open(cache, other, 1).complete([], 0)).toEqual({ errorCode: 0, sessionId: 0, partitions: [] })
    expect(cache.open(request(other, 2), 0)).toEqual({ errorCode: ErrorCode.FETCH_SESSION_ID_NOT_FOUND })
  })

  it('returns only partitions with data, an error, or a new high watermark or log start', () => {
    const cache = makeCache()
    const id = begin(cache, [0, 1, 2, 3, 4, 5])
    const outcomes = [
      IDLE,
      { ...IDLE, hasRecords: true },
      { ...IDLE, highWatermark: 11 },
      { ...IDLE, logStartOffset: 1 },
      { ...IDLE, errorCode: 3, highWatermark: -1, logStartOffset: -1 },
      { ...IDLE, hasNotice: true },
    ]
    expect(open(cache, id, 1).complete(outcomes, 0)).toMatchObject({
      errorCode: 0,
      sessionId: id,
      partitions: [1, 2, 3, 4, 5].map((partition) => ({ target: { partition } })),
    })
    const next = open(cache, id, 2)
    // An error is repeated until it is gone. After a notice, the client gets the high watermark again. Other values are
    // sent only once.
    const later = new Map(outcomes.map((outcome, at) => [at, { ...outcome, hasRecords: false, hasNotice: false }]))
    const response = next.complete(
      next.beginRead().map(({ partition }) => later.get(partition)!),
      0,
    )
    expect(included(response)).toEqual([4, 5])
    const idle = open(cache, id, 3)
    const back = idle.complete(
      idle.beginRead().map(({ partition }) => (partition === 4 ? IDLE : later.get(partition)!)),
      0,
    )
    expect(included(back)).toEqual([4])
  })

  it('of another epoch or an unknown id is rejected', () => {
    const cache = makeCache()
    const id = begin(cache, [0])
    for (const epoch of [2, 5, -2]) {
      expect(cache.open(request(id, epoch), 0)).toEqual({ errorCode: ErrorCode.INVALID_FETCH_SESSION_EPOCH })
    }
    expect(cache.open(request(id + 1, 1), 0)).toEqual({ errorCode: ErrorCode.FETCH_SESSION_ID_NOT_FOUND })
    expect(cache.open(request(0, -2), 0)).toEqual({ errorCode: ErrorCode.FETCH_SESSION_ID_NOT_FOUND })
    // A refused request does not change the session.
    expect(partitionsOf(open(cache, id, 1))).toEqual([0])
    expect(cache.open(request(id, 1), 0)).toEqual({ errorCode: ErrorCode.INVALID_FETCH_SESSION_EPOCH })
  })

  it('of another user is treated as unknown', () => {
    const cache = makeCache()
    const id = begin(cache, [0])
    const stranger = { principal: 'User:other' }
    expect(cache.open(request(id, 1, stranger), 0)).toEqual({ errorCode: ErrorCode.FETCH_SESSION_ID_NOT_FOUND })
    open(cache, id, -1, stranger)
    open(cache, id, 0, stranger)
    expect(partitionsOf(open(cache, id, 1))).toEqual([0])
  })

  it('is not created if the cache is full, and the client gets all partitions', () => {
    const cache = makeCache(1)
    expect(begin(cache, [0])).toBeGreaterThan(0)
    const targets = [target(0), target(1)]
    for (let round = 0; round < 3; round++) {
      const context = open(cache, 0, 0, { targets })
      expect(context.complete([IDLE, IDLE], 0)).toMatchObject({
        errorCode: 0,
        sessionId: 0,
        partitions: [0, 1].map((partition) => ({ target: { partition } })),
      })
    }
  })

  it('removes partitions by topic id or by name, depending on its version', () => {
    for (const usesTopicIds of [true, false]) {
      const cache = makeCache()
      const id = begin(cache, [0, 1], { usesTopicIds })
      const other = usesTopicIds ? { topicId: 'other-id', topic: 'orders' } : { topicId: 'topic-id', topic: 'other' }
      const mine = usesTopicIds ? { topicId: 'topic-id', topic: null } : { topicId: 'any-id', topic: 'orders' }
      const kept = open(cache, id, 1, { usesTopicIds, forgotten: [{ ...other, partition: 0 }] })
      expect(partitionsOf(kept)).toEqual([0, 1])
      const left = open(cache, id, 2, { usesTopicIds, forgotten: [{ ...mine, partition: 0 }] })
      expect(partitionsOf(left)).toEqual([1])
    }
  })

  it('is rejected if it mixes ids and names', () => {
    for (const usesTopicIds of [true, false]) {
      const cache = makeCache()
      const id = begin(cache, [0], { usesTopicIds })
      expect(cache.open(request(id, 1, { usesTopicIds: !usesTopicIds }), 0)).toEqual({
        errorCode: ErrorCode.FETCH_SESSION_TOPIC_ID_ERROR,
      })
    }
  })

  it('keeps the name for a topic id, and adds it when the id becomes known', () => {
    const cache = makeCache()
    const targets = [target(0), target(1, { topicId: 'new-id', topic: null })]
    const context = open(cache, 0, 0, { targets })
    const id = context.complete([IDLE, { ...IDLE, errorCode: 100 }], 0).sessionId
    const names = (of: FetchContext) => of.beginRead().map(({ topic }) => topic)
    expect(names(open(cache, id, 1))).toEqual(['orders', null])
    expect(names(open(cache, id, 2, { nameOf: (topicId) => (topicId === 'new-id' ? 'new' : null) }))).toEqual([
      'orders',
      'new',
    ])
    // Both topics are deleted. The session still uses their old names.
    const gone = [target(0, { topic: null, fetchOffset: 7 })]
    const after = open(cache, id, 3, { targets: gone })
    expect(after.beginRead().map(({ topic, fetchOffset }) => [topic, fetchOffset])).toEqual([
      ['orders', 7],
      ['new', 0],
    ])
  })

  it('moves partitions with data to the end, so that none is starved', () => {
    const cache = makeCache()
    const id = begin(cache, [0, 1, 2])
    open(cache, id, 1).complete([{ ...IDLE, hasRecords: true }, IDLE, { ...IDLE, highWatermark: 11 }], 0)
    expect(partitionsOf(open(cache, id, 2))).toEqual([1, 2, 0])
  })

  it('ends with epoch -1, and with its last partition', () => {
    const cache = makeCache()
    const id = begin(cache, [0])
    const last = open(cache, id, -1, { targets: [target(5)] })
    expect(partitionsOf(last)).toEqual([5])
    expect(last.complete([IDLE], 0).sessionId).toBe(0)
    expect(cache.open(request(id, 1), 0)).toEqual({ errorCode: ErrorCode.FETCH_SESSION_ID_NOT_FOUND })
    const other = begin(cache, [0])
    const empty = open(cache, other, 1, { forgotten: [{ topicId: 'topic-id', topic: 'orders', partition: 0 }] })
    expect(empty.beginRead()).toEqual([])
    expect(empty.complete([], 0)).toEqual({ errorCode: 0, sessionId: 0, partitions: [] })
    expect(cache.open(request(other, 2), 0)).toEqual({ errorCode: ErrorCode.FETCH_SESSION_ID_NOT_FOUND })
  })

  it('is replaced by epoch 0', () => {
    const cache = makeCache(1)
    const id = begin(cache, [0])
    const context = open(cache, id, 0, { targets: [target(3)] })
    const { sessionId } = context.complete([IDLE], 0)
    expect(sessionId).not.toBe(0)
    expect(cache.open(request(id, 1), 0)).toEqual({ errorCode: ErrorCode.FETCH_SESSION_ID_NOT_FOUND })
    expect(partitionsOf(open(cache, sessionId, 1))).toEqual([3])
  })

  it('that is used again while a fetch is waiting makes the waiting fetch fail', () => {
    const cache = makeCache()
    const id = begin(cache, [0])
    const waiting = open(cache, id, 1)
    const newer = open(cache, id, 2)
    expect(waiting.complete([{ ...IDLE, hasRecords: true }], 0)).toEqual({
      errorCode: ErrorCode.INVALID_FETCH_SESSION_EPOCH,
      sessionId: id,
      partitions: [],
    })
    expect(included(newer.complete([{ ...IDLE, hasRecords: true }], 0))).toEqual([0])
  })

  it('counts epochs from 1 to 2^31-1, and then starts at 1 again', () => {
    expect(nextEpoch(1)).toBe(2)
    expect(nextEpoch(0x7fffffff)).toBe(1)
  })
})

describe('the cache of fetch sessions', () => {
  const lives = (cache: FetchSessionCache, id: number, epoch: number, now: number): boolean =>
    !('errorCode' in cache.open(request(id, epoch), now))

  it('evicts the session that was idle for the longest time, if this was more than two minutes', () => {
    const cache = makeCache(2)
    const a = begin(cache, [0], {}, 0)
    const b = begin(cache, [0], {}, 1000)
    expect(begin(cache, [0], {}, 120_000)).toBe(0)
    expect(begin(cache, [0], {}, 120_001)).toBeGreaterThan(0)
    expect(lives(cache, a, 1, 120_001)).toBe(false)
    expect(lives(cache, b, 1, 120_001)).toBe(true)
  })

  it('drops abandoned sessions although the cache has room', () => {
    const cache = makeCache(1000)
    const abandoned = begin(cache, [0], {}, 0)
    const active = begin(cache, [0], {}, 0)
    expect(lives(cache, active, 1, 300_000)).toBe(true)
    begin(cache, [0], {}, 600_001)
    expect(lives(cache, abandoned, 1, 600_001)).toBe(false)
    expect(lives(cache, active, 2, 600_001)).toBe(true)
  })

  it('replaces a smaller session that is older than two minutes by a larger one', () => {
    const cache = makeCache(2)
    const small = begin(cache, [0], {}, 0)
    const large = begin(cache, [0, 1, 2], {}, 0)
    for (const [epoch, now] of [
      [1, 100_000],
      [2, 200_000],
    ] as const) {
      expect(lives(cache, small, epoch, now) && lives(cache, large, epoch, now)).toBe(true)
    }
    expect(begin(cache, [0], {}, 200_000)).toBe(0)
    expect(begin(cache, [0, 1], {}, 200_000)).toBeGreaterThan(0)
    expect(lives(cache, small, 3, 200_000)).toBe(false)
    expect(lives(cache, large, 3, 200_000)).toBe(true)
  })

  it('always evicts the session of a consumer for that of a follower', () => {
    const follower = { isFollower: true }
    const cache = makeCache(2)
    const first = begin(cache, [0, 1, 2], {}, 0)
    const second = begin(cache, [0, 1], {}, 0)
    expect(begin(cache, [0], follower, 1)).toBeGreaterThan(0)
    expect(lives(cache, second, 1, 1)).toBe(false)
    expect(begin(cache, [0], follower, 1)).toBeGreaterThan(0)
    expect(lives(cache, first, 1, 1)).toBe(false)
    // A consumer never replaces a follower's session.
    expect(begin(cache, [0, 1, 2, 3], {}, 2)).toBe(0)
    expect(begin(cache, [0, 1, 2, 3], follower, 2)).toBe(0)
  })

  it('has metrics', () => {
    const metrics = new MetricRegistry()
    const cache = makeCache(1, metrics)
    begin(cache, [0, 1], {}, 0)
    begin(cache, [0], {}, 120_001)
    const values = Object.fromEntries([...metrics.samples()].map(({ id, value }) => [id.name, value]))
    expect(values).toMatchObject({
      IncrementalFetchSessionEvictionsPerSec: 1,
      NumIncrementalFetchSessions: 1,
      NumIncrementalFetchPartitionsCached: 1,
    })
  })
})

describe('a client that keeps sessions', () => {
  /** The state of the broker: by partition, an error or the high watermark. New records are reported once. */
  interface World {
    readonly error: number
    readonly highWatermark: number
    readonly logStartOffset: number
  }

  it('always has the same information as a client without sessions, in any order of events', () => {
    for (let seed = 1; seed <= 200; seed++) {
      const random = new SimRandom(seed)
      const cache = makeCache(2)
      const world = new Map<number, World>()
      const change = (partition: number): void => {
        world.set(partition, {
          error: random.below(6) === 0 ? 3 : 0,
          highWatermark: random.below(3),
          logStartOffset: random.below(2),
        })
      }
      for (let partition = 0; partition < 6; partition++) change(partition)
      let wanted = new Set<number>([0])
      let asked = new Set<number>()
      let known = new Map<number, World>()
      let session = { id: 0, epoch: 0 }
      for (let step = 0; step < 60; step++) {
        if (random.below(2) === 0) change(random.below(6))
        if (random.below(4) === 0) wanted = new Set([...wanted, random.below(6)])
        if (random.below(5) === 0 && wanted.size > 1) wanted = new Set([...wanted].slice(1))
        // Sessions of other clients may evict this session.
        if (random.below(15) === 0) begin(cache, [0, 1, 2, 3, 4, 5, 6, 7], {}, step * 30_000)
        const isFull = session.id === 0 || session.epoch === 0
        const targets = [...wanted].filter((partition) => isFull || !asked.has(partition)).map((p) => target(p))
        const forgotten = isFull
          ? []
          : [...asked]
              .filter((p) => !wanted.has(p))
              .map((p) => ({ topicId: 'topic-id', topic: 'orders', partition: p }))
        const context = cache.open(
          request(session.id, isFull ? 0 : session.epoch, { targets, forgotten }),
          step * 30_000,
        )
        if ('errorCode' in context) {
          expect(context.errorCode).toBe(ErrorCode.FETCH_SESSION_ID_NOT_FOUND)
          session = { id: 0, epoch: 0 }
          asked = new Set()
          known = new Map()
          continue
        }
        expect(new Set(context.beginRead().map(({ partition }) => partition))).toEqual(wanted)
        const read = context.beginRead()
        const outcomes = read.map(({ partition }): PartitionOutcome => {
          const { error, highWatermark, logStartOffset } = world.get(partition)!
          const failed = error !== 0
          return {
            ...IDLE,
            errorCode: error,
            highWatermark: failed ? -1 : highWatermark,
            logStartOffset: failed ? -1 : logStartOffset,
            hasRecords: !failed && random.below(4) === 0,
            hasNotice: false,
          }
        })
        const response = context.complete(outcomes, step * 30_000)
        expect(response.errorCode).toBe(0)
        if (isFull) known = new Map()
        for (const partition of known.keys()) {
          if (!wanted.has(partition)) known.delete(partition)
        }
        // An error ends when it is not repeated.
        for (const [partition, { error }] of known) {
          if (error !== 0) known.delete(partition)
        }
        for (const { target, outcome } of response.partitions) {
          const { errorCode, highWatermark, logStartOffset } = outcome
          known.set(target.partition, { error: errorCode, highWatermark, logStartOffset })
        }
        for (const [index, outcome] of outcomes.entries()) {
          if (outcome.hasRecords) expect(included(response)).toContain(read[index]!.partition)
          const { errorCode: error, highWatermark, logStartOffset } = outcome
          expect(known.get(read[index]!.partition)).toEqual({ error, highWatermark, logStartOffset })
        }
        asked = new Set(wanted)
        session = {
          id: response.sessionId,
          epoch: response.sessionId === 0 ? 0 : nextEpoch(isFull ? 0 : session.epoch),
        }
      }
    }
  })
})
