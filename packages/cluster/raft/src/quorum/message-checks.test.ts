/** Messages that a healthy quorum never sends, so that neither the scripts nor the random runs reach their checks. */
import { ZERO_UUID } from '@ottla/base'
import {
  createAddRaftVoterRequest,
  createApiVersionsResponse,
  createRemoveRaftVoterRequest,
  createUpdateRaftVoterRequest,
  ErrorCode,
  encodeOffsetTag,
  type FetchResponsePartitionData,
  type FetchSnapshotResponsePartitionSnapshot,
  LOG_END_OFFSET_TAG,
} from '@ottla/protocol'
import { describe, expect, it } from 'vitest'
import { Cluster, directoryOf, voterAt } from './cluster.test-support.ts'
import { controlBatch } from './control-batch.ts'
import type { QuorumInput, QuorumWork, RaftRequest, RaftResponse, StoredQuorum } from './interface.ts'
import { QuorumMachine } from './machine.ts'
import {
  beginQuorumEpochRequest,
  endQuorumEpochRequest,
  fetchRequest,
  fetchSnapshotRequest,
  voteRequest,
} from './messages.ts'
import { fetchResponse, fetchSnapshotResponse, voteResponse } from './responses.ts'

const LEADER = { leaderId: 2, leaderEpoch: 5, address: null }
const LOG = { endOffset: 10, lastEpoch: 3 }
const NO_TAGS = { unknownTags: null }
const voter = (id: number) => voterAt(id, 'dynamic')
const sender = (id: number, epoch: number) => ({ clusterId: 'cluster', replica: voter(id), epoch })
const batch = (baseOffset: number, leaderEpoch: number): Buffer =>
  controlBatch({ baseOffset, leaderEpoch, timestampMs: 0 }, [
    { type: 'leaderChange', leaderId: 2, voters: [], grantingVoters: [] },
  ])
const changed = (request: RaftRequest, fields: object) =>
  ({ ...request, body: { ...request.body, ...fields } }) as RaftRequest

/** Voter 1 of 3 follows node 2 in epoch 5. It has 10 records of epoch 3, of which 6 are committed. */
function follower(stored: Partial<StoredQuorum> = {}) {
  const machine = new QuorumMachine(
    new Cluster().add(1, [], [1, 2, 3]).options,
    {
      election: { epoch: 5, leaderId: 2, voted: null },
      startOffset: 0,
      endOffset: 10,
      committedOffset: 6,
      epochs: [{ epoch: 3, startOffset: 0 }],
      snapshots: [],
      control: [{ offset: 0, kraftVersion: 1, voters: [1, 2, 3].map(voter) }],
      ...stored,
    },
    0,
  )
  const history: QuorumWork[] = []
  const step = (input: QuorumInput, nowMs = 0): QuorumWork[] => {
    const work = machine.step(input, nowMs)
    history.push(...work)
    return work
  }
  step({ type: 'tick' })
  return {
    machine,
    step,
    request: (request: RaftRequest) =>
      step({ type: 'request', id: 1, version: 17, listenerName: 'CONTROLLER', request }),
    respond(response: RaftResponse, from = 2): QuorumWork[] {
      const sent = history
        .filter((work) => work.type === 'send')
        .findLast(({ to, request }) => to.id === from && request.api === response.api)
      return step({ type: 'response', id: sent!.id, response })
    },
  }
}

/** The same node leads epoch 6, which starts at offset 10. Node 2 has acknowledged the records below `replicated`. */
function leader(replicated = 11) {
  const node = follower({ snapshots: [{ offset: 4, epoch: 3, sizeInBytes: 100 }] })
  node.step({ type: 'tick' }, 600_000)
  for (const leaderEpoch of [5, 6]) node.respond(voteResponse({ ...LEADER, leaderId: -1, leaderEpoch }, 2, 0, true), 3)
  node.step({ type: 'flushed', offset: 11 })
  node.request(fetchRequest(sender(2, 6), { endOffset: replicated, lastEpoch: replicated > 10 ? 6 : 3 }, -1))
  expect(node.machine.describe()).toMatchObject({ role: 'Leader', epoch: 6, logEndOffset: 11 })
  return node
}

/** The work that changes the log or stops the node. */
const effects = (work: QuorumWork[]): string[] =>
  work.map(({ type }) => type).filter((type) => /^append|truncate|Snapshot|diverged/.test(type))

/** The first error at any level of the responses. */
function errorOf(work: QuorumWork[]): number {
  const responses = JSON.stringify(work.filter(({ type }) => type === 'respond'))
  return Number(/"errorCode":([1-9]\d*)/.exec(responses)?.[1] ?? ErrorCode.NONE)
}

const diverging = (epoch: number, endOffset: number) => ({ divergingEpoch: { epoch, endOffset, ...NO_TAGS } })
const snapshot = (epoch: number, endOffset: number) => ({ snapshotId: { epoch, endOffset, ...NO_TAGS } })

describe('a follower', () => {
  it.for<[string, Partial<FetchResponsePartitionData>, string[]]>([
    ['appends the next batch', { records: batch(10, 5) }, ['append']],
    ['ignores a batch after a gap', { records: batch(11, 5) }, []],
    ['ignores a batch from before its last epoch', { records: batch(10, 2) }, []],
    ["ignores a batch from after the leader's epoch", { records: batch(10, 6) }, []],
    ['ignores a batch with a wrong checksum', { records: batch(10, 5).fill(0, 17, 21) }, []],
    ['ignores a batch that comes with an error', { records: batch(10, 5), errorCode: ErrorCode.CORRUPT_MESSAGE }, []],
    ['ignores a batch of another partition', { records: batch(10, 5), partitionIndex: 1 }, []],
    [
      'ignores a deposed leader',
      { records: batch(10, 4), currentLeader: { leaderId: 2, leaderEpoch: 4, ...NO_TAGS } },
      [],
    ],
    ['truncates uncommitted records', diverging(3, 6), ['truncate']],
    ['truncates nothing beyond its end', diverging(3, 12), []],
    ['stops rather than truncate committed records', diverging(3, 5), ['diverged']],
    ['stops rather than replace committed records with an older snapshot', snapshot(3, 5), ['diverged']],
    ['ignores an incomplete snapshot id', snapshot(3, -1), []],
  ])('%s', ([, data, expected]) => {
    expect(effects(follower().respond(fetchResponse(LEADER, 17, data)))).toEqual(expected)
  })

  it('stops if the leader has lost records of its own epoch', () => {
    const node = follower({ epochs: [{ epoch: 5, startOffset: 0 }] })
    expect(effects(node.respond(fetchResponse(LEADER, 17, diverging(5, 8))))).toEqual(['diverged'])
  })

  it.for([beginQuorumEpochRequest(sender(3, 5), voter(1), []), endQuorumEpochRequest(sender(3, 5), [])])(
    'stops if $api names a second leader of its epoch',
    (request) => {
      const work = follower().request(request)
      expect([effects(work), errorOf(work)]).toEqual([['diverged'], ErrorCode.INVALID_REQUEST])
    },
  )

  it.for([
    [10, true],
    [11, false],
  ] as const)('that lost its log votes only after it has reached the high watermark %i', ([highWatermark, mayVote]) => {
    const node = follower({ isCatchingUp: true })
    node.respond(fetchResponse(LEADER, 17, { highWatermark }))
    expect(node.machine.describe().highWatermark).toBe(10)
    expect(
      JSON.stringify(
        node.request(voteRequest(sender(3, 6), voter(1), LOG, false)).filter(({ type }) => type === 'respond'),
      ),
    ).toContain(`"voteGranted":${mayVote}`)
  })

  it.for<[string, Partial<FetchSnapshotResponsePartitionSnapshot>, string[]]>([
    ['installs a complete snapshot', { size: 4 }, ['writeSnapshot', 'installSnapshot']],
    ['stores a partial snapshot', {}, ['writeSnapshot']],
    ['ignores a chunk of a snapshot at another offset', snapshot(4, 21), []],
    ['ignores a chunk of a snapshot of another epoch', snapshot(5, 20), []],
    ['ignores a chunk at the wrong position', { position: 1 }, []],
    ['ignores a chunk beyond the size', { size: 3 }, []],
    ['ignores an empty chunk', { unalignedRecords: Buffer.alloc(0) }, []],
    ['ignores a chunk of another partition', { index: 1 }, []],
    ['ignores a chunk from a deposed leader', { currentLeader: { leaderId: 2, leaderEpoch: 4, ...NO_TAGS } }, []],
  ])('%s', ([, data, expected]) => {
    const node = follower()
    node.respond(fetchResponse(LEADER, 17, snapshot(4, 20)))
    const chunk = { ...snapshot(4, 20), size: 8, unalignedRecords: Buffer.alloc(4), ...data }
    expect(effects(node.respond(fetchSnapshotResponse(LEADER, 1, chunk)))).toEqual(expected)
  })
})

describe('a voter', () => {
  const isGranted = (work: QuorumWork[]): boolean =>
    JSON.stringify(work.filter(({ type }) => type === 'respond')).includes('"voteGranted":true')

  it.for<[string, typeof LOG, boolean]>([
    ['an equal log', LOG, true],
    ['a shorter log of a later epoch', { endOffset: 7, lastEpoch: 4 }, true],
    ['a shorter log of the same epoch', { endOffset: 9, lastEpoch: 3 }, false],
    ['a longer log of an earlier epoch', { endOffset: 99, lastEpoch: 2 }, false],
  ])('decides whether a candidate with %s is up to date', ([, log, expected]) => {
    for (const isPreVote of [true, false]) {
      expect(isGranted(follower().request(voteRequest(sender(3, 6), voter(1), log, isPreVote)))).toBe(expected)
    }
  })

  it.for([0, 600_000])('grants no vote in an epoch whose leader it knows, after %i ms of silence', (silenceMs) => {
    const node = follower()
    node.step({ type: 'tick' }, silenceMs)
    expect(isGranted(node.request(voteRequest(sender(3, 5), voter(1), LOG, false)))).toBe(false)
  })

  it('grants no pre-vote while its leader responds', () => {
    const node = follower()
    node.respond(fetchResponse(LEADER, 17, {}))
    expect(isGranted(node.request(voteRequest(sender(3, 5), voter(1), LOG, true)))).toBe(false)
  })

  it.for([
    { endOffset: -1, lastEpoch: 4 },
    { endOffset: 10, lastEpoch: -1 },
    { endOffset: 10, lastEpoch: 7 },
  ])('rejects a candidate whose log cannot exist: %o', (log) => {
    const work = follower().request(voteRequest(sender(3, 6), voter(1), log, true))
    expect(errorOf(work)).toBe(ErrorCode.INVALID_REQUEST)
  })

  it.for([
    [6, 'Candidate'],
    [5, 'Prospective'],
  ] as const)('that gets the pre-vote of a log with %i of 6 fully replicated records is a %s', ([endOffset, role]) => {
    const node = follower({ fullyReplicatedOffset: 6 })
    node.step({ type: 'tick' }, 600_000)
    const response = voteResponse({ ...LEADER, leaderId: -1 }, 2, 0, true)
    response.body.unknownTags = [encodeOffsetTag(LOG_END_OFFSET_TAG, endOffset)]
    node.respond(response, 3)
    expect(node.machine.describe().role).toBe(role)
  })
})

describe('a leader', () => {
  const fields = (id: number) => ({
    clusterId: 'cluster',
    voterId: id,
    voterDirectoryId: directoryOf(id),
    listeners: voter(id).endpoints.map((endpoint) => ({ ...endpoint, ...NO_TAGS })),
  })
  const versions = (min: number, max: number) => ({
    kRaftVersionFeature: { minSupportedVersion: min, maxSupportedVersion: max, ...NO_TAGS },
  })
  const add: RaftRequest = { api: 'AddRaftVoter', body: createAddRaftVoterRequest(fields(4)) }
  const remove: RaftRequest = { api: 'RemoveRaftVoter', body: createRemoveRaftVoterRequest(fields(3)) }
  const update: RaftRequest = {
    api: 'UpdateRaftVoter',
    body: createUpdateRaftVoterRequest({ ...fields(3), ...versions(0, 1), currentLeaderEpoch: 6 }),
  }
  const download = (epoch: number, position: number) =>
    fetchSnapshotRequest(sender(3, epoch), { offset: 4, epoch: 3 }, position)

  it.for<[string, RaftRequest, keyof typeof ErrorCode]>([
    ['a fetch with its own node id', fetchRequest(sender(1, 6), LOG, -1), 'INVALID_REQUEST'],
    ['a fetch without a partition', changed(fetchRequest(sender(3, 6), LOG, -1), { topics: [] }), 'INVALID_REQUEST'],
    ['a fetch at a negative offset', fetchRequest(sender(3, 6), { ...LOG, endOffset: -1 }, -1), 'INVALID_REQUEST'],
    [
      'a fetch with records of a later epoch',
      fetchRequest(sender(3, 6), { ...LOG, lastEpoch: 7 }, -1),
      'INVALID_REQUEST',
    ],
    ['a download in an earlier epoch', download(5, 0), 'FENCED_LEADER_EPOCH'],
    ['a download without a partition', changed(download(6, 0), { topics: [] }), 'INVALID_REQUEST'],
    ['a download before the start', download(6, -1), 'POSITION_OUT_OF_RANGE'],
    ['a download beyond the end', download(6, 100), 'POSITION_OUT_OF_RANGE'],
    ['the start of an earlier epoch', beginQuorumEpochRequest(sender(2, 5), voter(1), []), 'FENCED_LEADER_EPOCH'],
    ['the end of an earlier epoch', endQuorumEpochRequest(sender(2, 5), []), 'FENCED_LEADER_EPOCH'],
    [
      'a new epoch that is meant for another voter',
      beginQuorumEpochRequest(sender(2, 7), voter(3), []),
      'INVALID_VOTER_KEY',
    ],
    ['a new voter without an id', changed(add, { voterId: -1 }), 'INVALID_REQUEST'],
    ['a new voter without a directory', changed(add, { voterDirectoryId: ZERO_UUID }), 'INVALID_REQUEST'],
    ['a new voter without a listener', changed(add, { listeners: [] }), 'INVALID_REQUEST'],
    ['a removal without a directory', changed(remove, { voterDirectoryId: ZERO_UUID }), 'INVALID_REQUEST'],
    ['an update from an earlier epoch', changed(update, { currentLeaderEpoch: 5 }), 'FENCED_LEADER_EPOCH'],
    ['an update from an observer', changed(update, fields(4)), 'VOTER_NOT_FOUND'],
    ['an update from a replaced disk', changed(update, { voterDirectoryId: directoryOf(3, 1) }), 'VOTER_NOT_FOUND'],
    ['an update without a listener', changed(update, { listeners: [] }), 'INVALID_REQUEST'],
    ['an update that drops the current kraft.version', changed(update, versions(0, 0)), 'INVALID_REQUEST'],
  ])('rejects %s', ([, request, error]) => {
    const work = leader().request(request)
    expect([errorOf(work), effects(work)]).toEqual([ErrorCode[error], []])
  })

  it.for([add, remove, update])('accepts $api only when its epoch and all earlier changes are committed', (request) => {
    expect(errorOf(leader(10).request(request))).toBe(ErrorCode.REQUEST_TIMED_OUT)
    for (const earlier of [add, remove, update]) {
      const node = leader()
      expect([errorOf(node.request(earlier)), errorOf(node.request(request))]).toEqual([
        ErrorCode.NONE,
        ErrorCode.REQUEST_TIMED_OUT,
      ])
    }
  })

  it.for([
    ['adds a voter that supports its kraft.version', 1, ErrorCode.NONE, ['appendControl']],
    ['adds no voter that is too old', 0, ErrorCode.NONE, []],
    ['adds no voter that reports an error', 1, ErrorCode.INVALID_REQUEST, []],
  ] as const)('%s', ([, maxVersion, errorCode, expected]) => {
    const node = leader()
    node.request(fetchRequest(sender(4, 6), { endOffset: 11, lastEpoch: 6 }, -1))
    node.request(add)
    const supportedFeatures = [{ name: 'kraft.version', minVersion: 0, maxVersion, ...NO_TAGS }]
    expect(
      effects(
        node.respond({ api: 'ApiVersions', body: createApiVersionsResponse({ errorCode, supportedFeatures }) }, 4),
      ),
    ).toEqual(expected)
  })

  it('records the new address of a voter only after reaching it there (KAFKA-20661)', () => {
    const node = leader()
    const moveTo = (host: string) => node.request(changed(update, { listeners: [{ ...fields(3).listeners[0], host }] }))
    const respond = (errorCode: number) =>
      node.respond({ api: 'ApiVersions', body: createApiVersionsResponse({ errorCode }) }, 3)
    const first = moveTo('a')
    expect([errorOf(first), effects(first)]).toEqual([ErrorCode.REQUEST_TIMED_OUT, []])
    expect(first.find(({ type }) => type === 'send')).toMatchObject({ to: { host: 'a' } })
    respond(ErrorCode.INVALID_REQUEST)
    expect(effects(moveTo('a'))).toEqual([])
    respond(ErrorCode.NONE)
    expect(effects(moveTo('b'))).toEqual([])
    respond(ErrorCode.NONE)
    expect(effects(moveTo('b'))).toEqual(['appendControl'])
  })

  it('does not count the fetch offset of a diverged log as an acknowledgement', () => {
    const node = leader(10)
    node.request(fetchRequest(sender(3, 6), { endOffset: 11, lastEpoch: 3 }, -1))
    expect(node.machine.describe().highWatermark).toBeLessThan(10)
  })

  it('does not downgrade kraft.version', () => {
    expect(effects(leader().step({ type: 'upgradeKRaftVersion', version: 0, validateOnly: false }))).toEqual([])
  })

  it.for([
    [5, 'Leader'],
    [6, 'Resigned'],
  ] as const)('that is asked to resign from epoch %i has the role %s', ([epoch, role]) => {
    const node = leader()
    node.step({ type: 'resign', epoch })
    expect(node.machine.describe().role).toBe(role)
  })
})
