/** Responses that a healthy leader rarely sends, and responses that arrive after its successor was elected. */
import type { QuarantinedLog, RemoteLog } from '@ottla/log'
import { DIRECTORY_INCOMPLETE, type TopicsDelta } from '@ottla/metadata'
import { Channel } from '@ottla/net'
import {
  createFetchResponsePartitionData,
  ErrorCode,
  encodePurgeState,
  type FetchResponsePartitionData,
} from '@ottla/protocol'
import { afterEach, describe, expect, it, vi } from 'vitest'
import { TestCluster } from '../cluster.test-support.ts'
import { batch, TOPIC } from './partition.test-support.ts'

afterEach(() => void vi.restoreAllMocks())

/** Broker 2 follows broker 1 and has the offsets 0 and 1. From then on, the test responds in place of the leader. */
async function setUp() {
  const cluster = await TestCluster.start(3)
  await cluster.createTopic(TOPIC, [1, 2])
  for (const value of ['a', 'b']) await cluster.produced(1, TOPIC, value, { timeoutMs: 5000 })
  const pending: ((response: unknown) => void)[] = []
  vi.spyOn(Channel.prototype, 'request').mockImplementation(() => new Promise((resolve) => void pending.push(resolve)))
  await cluster.clock.runFor(1000)
  const { topicId, registration } = cluster.partition(2, TOPIC)
  const log = cluster.log(2, TOPIC)
  const respond = async (response: unknown): Promise<void> => {
    pending.shift()!(response)
    await cluster.clock.runFor(1)
  }
  return {
    cluster,
    log,
    logs: cluster.broker(2).replicas.logs,
    offsets: () => [log.localStartOffset, log.endOffset],
    respondToFetch(data: Partial<FetchResponsePartitionData>): Promise<void> {
      const responses = [{ topicId, partitions: [createFetchResponsePartitionData(data)] }]
      return respond({ errorCode: ErrorCode.NONE, sessionId: 0, responses })
    },
    /** Responds to ListOffsets or OffsetForLeaderEpoch. */
    respondToQuery: (data: object) => respond({ topics: [{ partitions: [{ errorCode: ErrorCode.NONE, ...data }] }] }),
    async electSuccessor(): Promise<void> {
      const elected = { ...registration, replicas: [1, 2, 3], leader: 3, leaderEpoch: 1, partitionEpoch: 100 }
      const followers = [{ topic: TOPIC, topicId, partition: 0, registration: elected }]
      const delta: Partial<TopicsDelta> = { localChanges: () => ({ deletes: [], leaders: [], followers }) }
      await cluster.broker(2).replicas.apply(delta as TopicsDelta)
    },
    hasPendingRequest: () => pending.length > 0,
  }
}

/** The object store has one segment, which ends at offset 10 in leader epoch 0. */
async function movedToRemoteLog(localStartOffset = 10) {
  const t = await setUp()
  const load = async () => ({ epochs: [{ epoch: 0, startOffset: 0 }], producers: [] })
  const remote: Partial<RemoteLog> = { startsFrom: () => [{ offset: 10, epoch: 0, load }] }
  t.log.remote = remote as RemoteLog
  await t.respondToFetch({ errorCode: ErrorCode.OFFSET_MOVED_TO_TIERED_STORAGE })
  for (const offset of [0, localStartOffset]) await t.respondToQuery({ offset })
  return t
}

describe.for([
  ['the current leader can', false],
  ['a deposed leader cannot', true],
] as const)('%s', ([, isDeposed]) => {
  it.for([
    ['append records', { records: batch(['c'], { baseOffset: 2, leaderEpoch: 0 }) }, [0, 3]],
    ['truncate the log', { divergingEpoch: { epoch: 0, endOffset: 1, unknownTags: null } }, [0, 1]],
  ] as const)('%s', async ([, data, expected]) => {
    const t = await setUp()
    if (isDeposed) await t.electSuccessor()
    await t.respondToFetch(data)
    expect(t.offsets()).toEqual(isDeposed ? [0, 2] : expected)
  })

  it.for([
    ['start', 5, 9, [5, 5]],
    ['end', 0, 1, [0, 1]],
  ] as const)('reset the log to its own %s', async ([, start, end, expected]) => {
    const t = await setUp()
    await t.respondToFetch({ errorCode: ErrorCode.OFFSET_OUT_OF_RANGE })
    await t.respondToQuery({ offset: end })
    if (isDeposed) await t.electSuccessor()
    await t.respondToQuery({ offset: start })
    expect(t.offsets()).toEqual(isDeposed ? [0, 2] : expected)
  })

  it('append a batch that first requires a full truncation', async () => {
    const t = await setUp()
    t.cluster.slowFlushes(2, 10)
    await t.respondToFetch({ records: batch(['b', 'c'], { baseOffset: 1, leaderEpoch: 0 }), logStartOffset: 2 })
    if (isDeposed) await t.electSuccessor()
    await t.cluster.clock.runFor(500)
    expect(t.log.endOffset).toBe(isDeposed ? 1 : 3)
  })

  it('restart the log after the remote records', async () => {
    const t = await movedToRemoteLog()
    if (isDeposed) await t.electSuccessor()
    await t.respondToQuery({ leaderEpoch: 0, endOffset: 20 })
    expect(t.offsets()).toEqual(isDeposed ? [0, 2] : [10, 10])
  })
})

it('does not report records to a new leader while it is about to truncate them for the previous one', async () => {
  const t = await setUp()
  const copy = Promise.withResolvers<string>()
  vi.spyOn(t.log, 'preserveFrom').mockReturnValue(copy.promise)
  await t.respondToFetch({ divergingEpoch: { epoch: 0, endOffset: 0, unknownTags: null } })
  await t.electSuccessor()
  await t.cluster.clock.runFor(500)
  expect([t.log.endOffset, t.hasPendingRequest()]).toEqual([2, false])
  copy.resolve('/copy')
  await t.cluster.clock.runFor(500)
  expect([t.log.endOffset, t.hasPendingRequest()]).toEqual([0, true])
})

describe('a follower keeps its log', () => {
  it.for([
    ['diverged within the remote segment', { leaderEpoch: 0, endOffset: 9 }],
    ['never had the epoch of the remote segment', { leaderEpoch: -1, endOffset: 20 }],
    ['cannot confirm the remote segment', { leaderEpoch: 0, endOffset: 20, errorCode: ErrorCode.FENCED_LEADER_EPOCH }],
  ] as const)('if the leader %s', async ([, epochEnd]) => {
    const t = await movedToRemoteLog()
    await t.respondToQuery(epochEnd)
    expect(t.offsets()).toEqual([0, 2])
  })

  it('if the leader cannot confirm that the offset is out of range', async () => {
    const t = await setUp()
    const truncateTo = vi.spyOn(t.log, 'truncateTo')
    await t.respondToFetch({ errorCode: ErrorCode.OFFSET_OUT_OF_RANGE })
    for (const offset of [5, 0]) await t.respondToQuery({ offset })
    expect(truncateTo).not.toHaveBeenCalled()
  })

  it('if the leader has the next records locally after all', async () => {
    const t = await movedToRemoteLog(2)
    expect([t.offsets(), t.hasPendingRequest()]).toEqual([[0, 2], false])
  })

  it("if the leader's purge state is malformed", async () => {
    const t = await setUp()
    const { tag, data } = encodePurgeState({ purgeOffset: 5, cleanedOffset: 5, missedCompactions: 0 })
    const records = batch(['c'], { baseOffset: 2, leaderEpoch: 0 })
    await t.respondToFetch({ records, unknownTags: [{ tag, data: data.subarray(1) }] })
    expect(t.offsets()).toEqual([0, 2])
  })

  it("if the leader's records are rejected, despite the log start in that response", async () => {
    const t = await setUp()
    await t.respondToFetch({ records: batch(['b'], { baseOffset: 1, leaderEpoch: 0 }), logStartOffset: 1 })
    expect(t.offsets()).toEqual([0, 2])
  })
})

it('reports the truncation of committed records as a loss', async () => {
  const t = await setUp()
  await t.respondToFetch({ divergingEpoch: { epoch: 0, endOffset: 1, unknownTags: null } })
  expect(t.logs.losses.all()).toMatchObject([{ status: 'reported', ranges: [{ from: 1, to: 2 }] }])
})

it.for<[string, number, { isRebuilt?: boolean; isDeposed?: boolean; errorCode?: number; offsets?: number[] }]>([
  ['the batches that the leader cannot read', 4, {}],
  ['nothing after the rebuild', 2, { isRebuilt: true }],
  ['nothing after another error', 2, { errorCode: ErrorCode.FENCED_LEADER_EPOCH }],
  ['nothing after an election', 2, { isDeposed: true }],
  ['nothing after a rejected batch, which would leave a gap', 2, { offsets: [1, 3] }],
])('quarantined files supply %s', async ([, endOffset, scenario]) => {
  const { isRebuilt = false, isDeposed = false, errorCode = ErrorCode.CORRUPT_MESSAGE, offsets = [2, 3] } = scenario
  const t = await setUp()
  const partition = t.cluster.partition(2, TOPIC)
  const directories = partition.registration.directories.with(1, DIRECTORY_INCOMPLETE)
  if (!isRebuilt) partition.becomeFollower({ ...partition.registration, directories })
  const quarantined: Partial<QuarantinedLog> = {
    canExtend: () => true,
    async *readFrom() {
      if (isDeposed) await t.electSuccessor()
      for (const baseOffset of offsets) yield batch(['x'], { baseOffset, leaderEpoch: 0 })
    },
  }
  vi.spyOn(t.logs, 'quarantinedFor').mockReturnValue(quarantined as QuarantinedLog)
  await t.respondToFetch({ errorCode })
  expect(t.log.endOffset).toBe(endOffset)
})
