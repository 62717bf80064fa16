import { ZERO_UUID } from '@ottla/base'
import { SimRandom } from '@ottla/io-sim'
import {
  createHeartbeatRequest,
  createOffsetCommitRequest,
  createOffsetCommitRequestPartition,
  createOffsetCommitRequestTopic,
  createOffsetFetchRequestGroup,
  ErrorCode,
} from '@ottla/protocol'
import { describe, expect, it } from 'vitest'
import { ClassicMember } from '../test-support/classic-member.ts'
import { beat, worldWith } from '../test-support/consumer-member.ts'
import type { ShardWorld } from '../test-support/shard-world.ts'
import { beatStreams, joining, wordCount } from '../test-support/streams-member.ts'
import { deleteAllOffsets, deleteOffsetsOfTopics } from './offsets.ts'

const { NONE, ILLEGAL_GENERATION, STALE_MEMBER_EPOCH, UNKNOWN_MEMBER_ID, GROUP_ID_NOT_FOUND } = ErrorCode
const PRODUCER = { producerId: 7, producerEpoch: 0 }

const newWorld = (): ShardWorld => worldWith(new SimRandom(1), { lines: 2 })
const errorOf = (reply: number | object): number => (typeof reply === 'number' ? reply : NONE)

function commitRequest(memberId: string, generationIdOrMemberEpoch: number) {
  const partitions = [createOffsetCommitRequestPartition({ committedOffset: 5n })]
  const topics = [createOffsetCommitRequestTopic({ name: 'lines', partitions })]
  return createOffsetCommitRequest({ groupId: 'g', memberId, generationIdOrMemberEpoch, topics })
}

const joinConsumer = (world: ShardWorld) =>
  beat(world, { memberId: 'a', rebalanceTimeoutMs: 60_000, topicPartitions: [], subscribedTopicNames: ['lines'] })
const joinStreams = (world: ShardWorld) =>
  beatStreams(world, { memberId: 'a', processId: 'p', ...joining(wordCount()) }).response

function joinClassic(world: ShardWorld) {
  const member = new ClassicMember(world, ['lines'], false)
  for (let round = 0; round < 10; round++) {
    member.act()
    world.advance(1000)
  }
  return { memberId: member.id, memberEpoch: member.generation }
}

function joinMixed(world: ShardWorld) {
  const member = joinClassic(world)
  expect(joinConsumer(world).errorCode).toBe(NONE)
  return member
}

it.for([
  ['classic', joinClassic, ILLEGAL_GENERATION, NONE, NONE],
  ['mixed', joinMixed, ILLEGAL_GENERATION, ILLEGAL_GENERATION, UNKNOWN_MEMBER_ID],
  ['consumer', joinConsumer, STALE_MEMBER_EPOCH, STALE_MEMBER_EPOCH, UNKNOWN_MEMBER_ID],
  ['streams', joinStreams, STALE_MEMBER_EPOCH, STALE_MEMBER_EPOCH, UNKNOWN_MEMBER_ID],
] as const)(
  'a %s group fences commits, transactional commits and fetches',
  ([, join, staleCommit, staleFetch, unknownFetch]) => {
    const world = newWorld()
    const member = join(world)
    const { shard, now } = world
    const errors = (memberId: string, memberEpoch: number): number[] =>
      [
        shard.commitOffsets(commitRequest(memberId, memberEpoch), 9, now).reply,
        shard.commitInTransaction(commitRequest(memberId, memberEpoch), 9, PRODUCER, now).reply,
        shard.fetchOffsets(createOffsetFetchRequestGroup({ groupId: 'g', memberId, memberEpoch }), false),
      ].map(errorOf)
    expect(errors(member.memberId!, member.memberEpoch)).toEqual([NONE, NONE, NONE])
    for (const epoch of [-1, member.memberEpoch - 1, member.memberEpoch + 1]) {
      expect(errors(member.memberId!, epoch)).toEqual([staleCommit, staleCommit, staleFetch])
      const request = commitRequest(member.memberId!, epoch)
      expect(shard.commitInTransaction(request, 8, PRODUCER, now).reply).toBe(ILLEGAL_GENERATION)
    }
    expect(errors('zombie', member.memberEpoch)).toEqual([UNKNOWN_MEMBER_ID, UNKNOWN_MEMBER_ID, unknownFetch])
    // Producers from before KIP-447 name no member.
    expect(errors('', -1)).toEqual([UNKNOWN_MEMBER_ID, NONE, unknownFetch])
  },
)

it('fences the heartbeats of a classic member in a mixed group', () => {
  const world = newWorld()
  const { memberId, memberEpoch: generationId } = joinMixed(world)
  const errors = [{ generationId: generationId + 1 }, { memberId: 'a' }, { groupInstanceId: 'unknown' }].map((fields) =>
    world.shard.heartbeat(createHeartbeatRequest({ groupId: 'g', memberId, generationId, ...fields })),
  )
  expect(errors).toEqual([ILLEGAL_GENERATION, UNKNOWN_MEMBER_ID, UNKNOWN_MEMBER_ID])
})

it('rejects a transactional commit from a member of a deleted group', () => {
  expect(newWorld().shard.commitInTransaction(commitRequest('a', 1), 9, PRODUCER, 0).reply).toBe(GROUP_ID_NOT_FOUND)
})

it.for([joinClassic, joinConsumer])('does not let a streams member take over a group that is in use (%#)', (join) => {
  const world = newWorld()
  join(world)
  expect(joinStreams(world).errorCode).toBe(GROUP_ID_NOT_FOUND)
})

describe.for([
  ['one topic', [{ name: 'lines', topicId: ZERO_UUID, partitionIndexes: [0], unknownTags: null }]],
  ['all topics', null],
] as [string, ReturnType<typeof createOffsetFetchRequestGroup>['topics']][])('a fetch of %s', ([, topics]) => {
  function setUp() {
    const world = newWorld()
    world.execute((shard, now) => shard.commitOffsets(commitRequest('', -1), 9, now))
    const fetch = (requireStable: boolean) => {
      const reply = world.shard.fetchOffsets(createOffsetFetchRequestGroup({ groupId: 'g', topics }), requireStable)
      return typeof reply === 'number' ? undefined : reply[0]?.partitions[0]
    }
    return { world, fetch }
  }

  it('hides the offset of a topic that was recreated, and only that offset is deleted', () => {
    const { world, fetch } = setUp()
    const observe = () => [
      fetch(true)?.committedOffset ?? -1n,
      deleteOffsetsOfTopics(world.shard.state, world.topics, new Set(['lines'])).length,
    ]
    expect(observe()).toEqual([5n, 0])
    world.topics.newestIdOf = () => 'recreated'
    expect(observe()).toEqual([-1n, 1])
  })

  it('waits for an open transaction if it requires stable offsets', () => {
    const { world, fetch } = setUp()
    commitInOpenTransaction(world)
    expect([fetch(true)?.errorCode, fetch(false)?.errorCode]).toEqual([ErrorCode.UNSTABLE_OFFSET_COMMIT, NONE])
  })
})

it('deletes the offsets of open transactions with their group', () => {
  const world = newWorld()
  commitInOpenTransaction(world)
  expect(['g', 'other'].map((groupId) => deleteAllOffsets(world.shard.state, groupId).length)).toEqual([1, 0])
})

function commitInOpenTransaction({ shard, log, now }: ShardWorld): void {
  const { records } = shard.commitInTransaction(commitRequest('', -1), 9, PRODUCER, now)
  shard.timeline.advance(log.length)
  shard.replay(log.length, records[0]!, PRODUCER)
}

it.for([
  ['consumer', joinConsumer, beat],
  ['streams', joinStreams, beatStreams],
] as const)(
  'an empty %s group accepts the commit of an administrator, but not of a former member',
  ([, join, send]) => {
    const world = newWorld()
    const { memberEpoch } = join(world)
    send(world, { memberId: 'a', memberEpoch: -1 })
    const errors = [commitRequest('', -1), commitRequest('a', memberEpoch)].map((request) =>
      errorOf(world.shard.commitOffsets(request, 9, world.now).reply),
    )
    expect(errors).toEqual([NONE, UNKNOWN_MEMBER_ID])
  },
)

it('a large commit stores only the last offset of a repeated partition', () => {
  const world = newWorld()
  const request = commitRequest('', -1)
  request.topics[0]!.partitions = Array.from({ length: 2000 }, (_, index) =>
    createOffsetCommitRequestPartition({ partitionIndex: index % 2, committedOffset: BigInt(index) }),
  )
  const { records, reply } = world.shard.commitOffsets(request, 9, world.now)
  expect(reply).toHaveProperty('0.partitions.length', 2000)
  expect(records.filter(({ kind }) => kind === 'offset')).toMatchObject([
    { partition: 0, value: { offset: 1998n } },
    { partition: 1, value: { offset: 1999n } },
  ])
})
