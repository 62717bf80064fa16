import { SimRandom } from '@ottla/io-sim'
import { ErrorCode } from '@ottla/protocol'
import { describe, expect, it, vi } from 'vitest'
import { ShardWorld } from '../../test-support/shard-world.ts'
import { beatStreams, joining, StreamsMember, wordCount } from '../../test-support/streams-member.ts'
import { defaultGroupConfig, type StreamsGroupSettings } from '../config.ts'
import { TopologyStatus } from './status.ts'

function worldWith(settings: Partial<StreamsGroupSettings> = {}, lines: number | null = 4): ShardWorld {
  const { streams } = defaultGroupConfig
  const all = { ...streams.settings(''), initialRebalanceDelayMs: 0, ...settings }
  const world = new ShardWorld(new SimRandom(1), { streams: { ...streams, settings: () => all } })
  world.topics.set('lines', lines)
  return world
}

const stateOf = (world: ShardWorld): string => world.shard.describeStreamsGroup('g').groupState

/** Sends heartbeats until the members have their tasks. */
function settle(world: ShardWorld, members: readonly StreamsMember[]): void {
  for (let i = 0; i < 12; i++) {
    for (const member of members) {
      member.beat()
      member.follow()
    }
    world.advance(500)
  }
}

describe('a streams group', () => {
  it('logs the cause of each rebalance', () => {
    const world = worldWith()
    const log = vi.spyOn(world.logger, 'log')
    const join = (memberId: string) => beatStreams(world, { memberId, processId: 'p', ...joining(wordCount()) })
    for (const { name, partitions } of join('a').missingTopics) world.topics.set(name, partitions)
    beatStreams(world, { memberId: 'a', memberEpoch: 2 })
    join('b')
    beatStreams(world, { memberId: 'a', memberEpoch: -1 })
    world.advance(60_000)
    expect(log.mock.calls.map(([, , fields]) => fields)).toMatchObject([
      { group: 'g', type: 'streams', member: 'a', reason: 'a member joined' },
      { reason: 'the subscribed topics or their partitions changed' },
      { member: 'b', reason: 'a member joined' },
      { member: 'a', reason: 'a member left' },
      { member: 'b', reason: 'a member sent no heartbeat within the session timeout' },
    ])
  })

  it('asks for the internal topics first, and then gives the tasks to the member', () => {
    const world = worldWith()
    const first = beatStreams(world, { memberId: 'a', processId: 'p', ...joining(wordCount()) })
    expect(first.missingTopics).toMatchObject([
      { name: 'words', partitions: 4 },
      { name: 'counts', partitions: 4 },
    ])
    expect(first.response).toMatchObject({ errorCode: 0, memberId: 'a', memberEpoch: 2, activeTasks: [] })
    expect(first.response.status).toMatchObject([{ statusCode: TopologyStatus.MISSING_INTERNAL_TOPICS }])
    expect(stateOf(world)).toBe('NotReady')
    for (const { name, partitions } of first.missingTopics) world.topics.set(name, partitions)
    world.advance(1_000)
    const { response } = beatStreams(world, { memberId: 'a', memberEpoch: 2 })
    const partitions = [0, 1, 2, 3]
    expect(response).toMatchObject({
      memberEpoch: 3,
      status: [],
      activeTasks: [
        { subtopologyId: '0', partitions },
        { subtopologyId: '1', partitions },
      ],
    })
    expect(stateOf(world)).toBe('Stable')
  })

  it('never has a task twice, and assigns all tasks after each change', () => {
    for (let seed = 1; seed <= 40; seed++) {
      const random = new SimRandom(seed)
      const standbyReplicas = random.below(3)
      const world = worldWith({ standbyReplicas })
      let members: StreamsMember[] = []
      for (let step = 0; step < 150; step++) {
        const member = members[random.below(members.length + 1)]
        const dice = random.float()
        if (member === undefined || (dice < 0.03 && members.length < 6)) {
          members.push(new StreamsMember(world, `m${step}`, `p${random.below(4)}`))
        } else if (dice < 0.05) {
          member.leave()
          members = members.filter((one) => one !== member)
        } else if (dice < 0.09) {
          world.reload()
        } else if (dice < 0.5) {
          member.beat(random.float() < 0.1)
        } else {
          member.follow()
        }
        if (random.float() < 0.2) world.advance(random.below(1500))
        checkOwners(members, `seed ${seed}, step ${step}`)
      }
      if (members.length === 0) continue
      settle(world, members)
      const count = (kind: 'active' | 'standby'): number =>
        members.reduce((sum, { owned }) => sum + owned[kind].size, 0)
      const processes = new Set(members.map(({ processId }) => processId)).size
      expect(count('active'), `seed ${seed}`).toBe(8)
      expect(count('standby'), `seed ${seed}`).toBe(4 * Math.min(standbyReplicas, processes - 1))
      expect(stateOf(world), `seed ${seed}`).toBe('Stable')
    }
  })

  it('waits for more members before the first assignment', () => {
    const world = worldWith({ initialRebalanceDelayMs: 3_000 })
    world.topics.set('words', 4)
    world.topics.set('counts', 4)
    const [a, b] = [new StreamsMember(world, 'a'), new StreamsMember(world, 'b')]
    const { response } = beatStreams(world, { memberId: 'a', processId: 'a', ...joining(wordCount()) })
    expect(response).toMatchObject({ memberEpoch: 1, heartbeatIntervalMs: 3_000, activeTasks: [] })
    expect(response.status).toMatchObject([{ statusCode: TopologyStatus.ASSIGNMENT_DELAYED }])
    a.beat()
    b.beat()
    world.advance(3_000)
    for (const member of [a, b]) {
      member.beat()
      member.follow()
      expect(member.owned.active.size).toBe(4)
    }
  })

  it('removes members that send no heartbeats', () => {
    const world = worldWith()
    const [a, b] = [new StreamsMember(world, 'a'), new StreamsMember(world, 'b')]
    settle(world, [a, b])
    for (let i = 0; i < 50; i++) {
      world.advance(1_000)
      b.beat()
      b.follow()
    }
    expect(b.owned.active.size).toBe(8)
    expect(a.beat()).toBe(ErrorCode.UNKNOWN_MEMBER_ID)
  })

  it('tells all members to stop if one of them asks for it', () => {
    const world = worldWith()
    const members = ['a', 'b'].map((id) => new StreamsMember(world, id))
    settle(world, members)
    const [a, b] = members as [StreamsMember, StreamsMember]
    beatStreams(world, { memberId: 'a', memberEpoch: a.epoch, shutdownApplication: true })
    const { response } = beatStreams(world, { memberId: 'b', memberEpoch: b.epoch })
    expect(response.status).toMatchObject([{ statusCode: TopologyStatus.SHUTDOWN_APPLICATION }])
    for (const member of members) member.leave()
    const again = beatStreams(world, { memberId: 'c', processId: 'c', ...joining(wordCount()) })
    expect(again.response.status).toEqual([])
  })

  it('says which source topics are missing', () => {
    const world = worldWith({}, null)
    const { response } = beatStreams(world, { memberId: 'a', processId: 'p', ...joining(wordCount()) })
    expect(response.status).toMatchObject([
      { statusCode: TopologyStatus.MISSING_SOURCE_TOPICS, statusDetail: 'Source topics lines are missing.' },
    ])
  })

  it('says which internal topic has the wrong number of partitions', () => {
    const world = worldWith()
    world.topics.set('counts', 3)
    const { response } = beatStreams(world, { memberId: 'a', processId: 'p', ...joining(wordCount()) })
    const statusDetail = 'Existing topic counts has different number of partitions: expected 4, found 3'
    expect(response.status).toMatchObject([{ statusCode: TopologyStatus.INCORRECTLY_PARTITIONED_TOPICS, statusDetail }])
  })

  it('explains what is wrong with a heartbeat', () => {
    const world = worldWith()
    const whole = { memberId: 'a', processId: 'p', ...joining(wordCount()) }
    const errorOf = (request: Parameters<typeof beatStreams>[1]): number =>
      beatStreams(world, request).response.errorCode
    expect(errorOf({ memberId: 'a', memberEpoch: 3 })).toBe(ErrorCode.GROUP_ID_NOT_FOUND)
    expect(errorOf({ ...whole, topology: null })).toBe(ErrorCode.INVALID_REQUEST)
    expect(errorOf(whole)).toBe(ErrorCode.NONE)
    expect(errorOf({ memberId: 'a', memberEpoch: 9 })).toBe(ErrorCode.FENCED_MEMBER_EPOCH)
    expect(errorOf({ memberId: 'x', memberEpoch: 2 })).toBe(ErrorCode.UNKNOWN_MEMBER_ID)
    expect(errorOf({ ...whole, memberId: 'b', topology: wordCount(1) })).toBe(ErrorCode.INVALID_REQUEST)
  })
})

function checkOwners(members: readonly StreamsMember[], where: string): void {
  const active = members.flatMap(({ owned }) => [...owned.active])
  expect(new Set(active).size, where).toBe(active.length)
  const inProcesses = members.flatMap(({ processId, owned }) =>
    [...owned.active, ...owned.standby].map((task) => `${processId} ${task}`),
  )
  expect(new Set(inProcesses).size, where).toBe(inProcesses.length)
}
