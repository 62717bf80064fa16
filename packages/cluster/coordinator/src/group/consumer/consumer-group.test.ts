import { SimRandom } from '@ottla/io-sim'
import { ErrorCode } from '@ottla/protocol'
import { describe, expect, it } from 'vitest'
import { beat, Member, settle, worldWith } from '../../test-support/consumer-member.ts'
import type { ShardWorld } from '../../test-support/shard-world.ts'

const stateOf = (world: ShardWorld): string => world.shard.describeConsumerGroup('g').groupState

describe('a consumer group', () => {
  it('gives all partitions to the first member in its first response', () => {
    const world = worldWith(new SimRandom(1), { t: 3 })
    const first = { rebalanceTimeoutMs: 1000, subscribedTopicNames: ['t'], topicPartitions: [] }
    const response = beat(world, { memberId: 'a', ...first })
    expect(response).toMatchObject({ errorCode: 0, memberId: 'a', memberEpoch: 2, heartbeatIntervalMs: 5000 })
    expect(response.assignment!.topicPartitions).toMatchObject([{ partitions: [0, 1, 2] }])
    expect(beat(world, { memberId: 'a', memberEpoch: 2 })).toMatchObject({ memberEpoch: 2, assignment: null })
    expect(stateOf(world)).toBe('Stable')
  })

  it('never gives a partition to two members, and assigns all partitions after each change', () => {
    for (let seed = 1; seed <= 40; seed++) {
      const random = new SimRandom(seed)
      const world = worldWith(new SimRandom(1), { t: 7, u: 4 })
      const members: Member[] = []
      for (let step = 0; step < 150; step++) {
        const member = members[random.below(members.length + 1)]
        const dice = random.float()
        if (member === undefined || (dice < 0.03 && members.length < 6)) {
          members.push(
            new Member(world, `m${step}`, { subscribedTopicNames: random.float() < 0.5 ? ['t'] : ['t', 'u'] }),
          )
        } else if (dice < 0.05) {
          member.leave()
          members.splice(members.indexOf(member), 1)
        } else if (dice < 0.07) {
          world.topics.set('u', 4 + random.below(3))
        } else if (dice < 0.09) {
          world.reload()
        } else if (dice < 0.5) {
          member.beat(random.float() < 0.1)
        } else {
          member.follow()
        }
        if (random.float() < 0.2) world.advance(random.below(1500))
        const owned = members.flatMap((one) => [...one.owned])
        expect(new Set(owned).size, `seed ${seed}, step ${step}`).toBe(owned.length)
      }
      if (members.length === 0) continue
      world.advance(1000)
      settle(...members)
      world.advance(1000)
      settle(...members)
      const owned = members.flatMap((one) => [...one.owned])
      const ofT = owned.filter((partition) => partition.startsWith('t')).length
      expect(ofT, `seed ${seed}`).toBe(7)
      expect(stateOf(world), `seed ${seed}`).toBe('Stable')
    }
  })

  it('removes members that send no heartbeats or do not give up their partitions', () => {
    const world = worldWith(new SimRandom(1), { t: 2 })
    const [a, b] = [new Member(world, 'a'), new Member(world, 'b')]
    settle(a)
    world.advance(1000)
    b.beat()
    a.beat()
    // `a` must revoke a partition, but only sends heartbeats.
    for (let i = 0; i < 70; i++) {
      world.advance(1000)
      b.beat()
      if (a.beat() !== ErrorCode.NONE) break
    }
    expect(a.epoch).toBe(0)
    settle(b)
    expect(b.owned.size).toBe(2)
    world.advance(46_000)
    expect(stateOf(world)).toBe('Empty')
    expect(b.beat()).toBe(ErrorCode.UNKNOWN_MEMBER_ID)
  })

  it('keeps the partitions of a static member that comes back with another id', () => {
    const world = worldWith(new SimRandom(1), { t: 4 })
    const [a, b] = [new Member(world, 'a', { instanceId: 'one' }), new Member(world, 'b', { instanceId: 'two' })]
    settle(a)
    world.advance(1000)
    settle(a, b)
    const owned = [...b.owned]
    const again = new Member(world, 'c', { instanceId: 'two' })
    expect(again.beat()).toBe(ErrorCode.UNRELEASED_INSTANCE_ID)
    b.leave(-2)
    expect(again.beat()).toBe(ErrorCode.NONE)
    again.follow()
    expect([...again.owned].sort()).toEqual(owned.sort())
    expect(b.beat()).toBe(ErrorCode.UNRELEASED_INSTANCE_ID)
    settle(a, again)
    expect(a.owned.size + again.owned.size).toBe(4)
  })

  it('finds the topics of a pattern, also those that are created later', () => {
    const world = worldWith(new SimRandom(1), { 'logs-a': 1, other: 1 })
    const a = new Member(world, 'a', { subscribedTopicNames: [], subscribedTopicRegex: 'logs-.*' })
    settle(a)
    expect(a.owned.size).toBe(1)
    world.topics.set('logs-b', 2)
    world.advance(1000)
    settle(a)
    expect(a.owned.size).toBe(3)
    const wrong = new Member(world, 'b', { subscribedTopicNames: [], subscribedTopicRegex: '(' })
    expect(wrong.beat()).toBe(ErrorCode.INVALID_REGULAR_EXPRESSION)
  })

  it('explains what is wrong with a heartbeat', () => {
    const world = worldWith(new SimRandom(1), { t: 1 })
    const whole = { memberId: 'a', rebalanceTimeoutMs: 1, subscribedTopicNames: ['t'], topicPartitions: [] }
    expect(beat(world, { ...whole, memberEpoch: 3 })).toMatchObject({
      errorCode: ErrorCode.GROUP_ID_NOT_FOUND,
      errorMessage: 'Group g not found.',
    })
    expect(beat(world, { ...whole, topicPartitions: null }).errorMessage).toMatch('TopicPartitions must be empty')
    expect(beat(world, { ...whole, serverAssignor: 'mine' }).errorCode).toBe(ErrorCode.UNSUPPORTED_ASSIGNOR)
    beat(world, whole)
    expect(beat(world, { memberId: 'a', memberEpoch: 9 }).errorCode).toBe(ErrorCode.FENCED_MEMBER_EPOCH)
    expect(beat(world, { memberId: 'x', memberEpoch: 2 }).errorCode).toBe(ErrorCode.UNKNOWN_MEMBER_ID)
  })
})
