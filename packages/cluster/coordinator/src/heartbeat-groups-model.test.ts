/**
 * Random heartbeats go to a consumer group, a streams group or a share group, and to a slow and obvious model of their
 * common rules. The model knows the error of each response, the members of the group, and the work that a member may
 * get. Members stop, keep their work for too long, and send wrong epochs. The log loses records, and the coordinator
 * moves.
 */

import { SimRandom } from '@ottla/io-sim'
import { createShareGroupHeartbeatRequest, ErrorCode } from '@ottla/protocol'
import { expect, it } from 'vitest'
import { groupByTopic, partitionSet } from './group/consumer/partitions.ts'
import { groupBySubtopology, taskSet } from './group/streams/tasks.ts'
import { beat } from './test-support/consumer-member.ts'
import { ShardWorld } from './test-support/shard-world.ts'
import { beatStreams, joining, wordCount } from './test-support/streams-member.ts'

const SEEDS = 8
const STEPS = 150
const SESSION_MS = 45_000
/** No member is removed because it keeps its work. The scripts test that. */
const rebalanceTimeoutMs = 100_000_000
const PARTITIONS = 4
const LEAVE_GROUP_MEMBER_EPOCH = -1

interface Reply {
  readonly errorCode: number
  readonly memberEpoch: number
  /** Partitions or tasks. null if they have not changed. */
  readonly work: ReadonlySet<string> | null
}

interface Kind {
  readonly name: string
  /** The number of partitions or tasks. */
  readonly size: number
  /** True if no two members may have the same work. */
  readonly isExclusive: boolean
  send(world: ShardWorld, memberId: string, memberEpoch: number, has: ReadonlySet<string>): Reply
  members(world: ShardWorld): readonly { readonly memberId: string }[]
}

const KINDS: readonly Kind[] = [
  {
    name: 'consumer',
    size: PARTITIONS,
    isExclusive: true,
    send(world, memberId, memberEpoch, has) {
      const whole = { rebalanceTimeoutMs, subscribedTopicNames: ['lines'], topicPartitions: groupByTopic(has) }
      const execute = beat(world, { memberId, memberEpoch, ...whole })
      return { ...execute, work: execute.assignment && partitionSet(execute.assignment.topicPartitions) }
    },
    members: (world) => world.shard.describeConsumerGroup('g').members,
  },
  {
    name: 'streams',
    size: 2 * PARTITIONS,
    isExclusive: true,
    send(world, memberId, memberEpoch, has) {
      const first = memberEpoch === 0 ? { ...joining(wordCount()), rebalanceTimeoutMs, processId: memberId } : {}
      const tasks = { activeTasks: groupBySubtopology(has), standbyTasks: [], warmupTasks: [] }
      const { response } = beatStreams(world, { memberId, memberEpoch, ...first, ...tasks })
      return { ...response, work: response.activeTasks && taskSet(response.activeTasks) }
    },
    members: (world) => world.shard.describeStreamsGroup('g').members,
  },
  {
    name: 'share',
    size: PARTITIONS,
    isExclusive: false,
    send(world, memberId, memberEpoch) {
      const request = createShareGroupHeartbeatRequest({
        groupId: 'g',
        memberId,
        memberEpoch,
        subscribedTopicNames: ['lines'],
      })
      const call = { request, context: { apiVersion: 1, clientId: 'c', clientHost: '/127.0.0.1' } }
      const { response, uninitialized } = world.execute((shard, now) => shard.shares.heartbeat(call, now))
      if (uninitialized.size > 0) world.execute((shard) => shard.shares.initialized('g', [...uninitialized.keys()]))
      return { ...response, work: response.assignment && partitionSet(response.assignment.topicPartitions) }
    },
    members: (world) => world.shard.shares.describe('g').members,
  },
]

interface Member {
  epoch: number
  /** The work in its last response. */
  told: ReadonlySet<string>
  /** The work that it does. */
  has: ReadonlySet<string>
  sessionEnd: number
  /** True if it sends no more heartbeats. */
  isStopped: boolean
}

class Model {
  readonly members = new Map<string, Member>()
  readonly world = new ShardWorld(new SimRandom(1))
  readonly #kind: Kind

  constructor(kind: Kind) {
    this.#kind = kind
    for (const topic of ['lines', 'words', 'counts']) this.world.topics.set(topic, PARTITIONS)
  }

  /** A member that `obeys` gives up work before its heartbeat. */
  heartbeat(id: string, obeys: boolean, isLost: boolean): void {
    const known = this.members.get(id)
    const member = known ?? { epoch: 0, told: new Set(), has: new Set(), sessionEnd: 0, isStopped: false }
    if (obeys) member.has = new Set([...member.has].filter((one) => member.told.has(one)))
    const { errorCode, memberEpoch, work } = this.#send(id, member.epoch, member.has, isLost)
    expect(errorCode).toBe(ErrorCode.NONE)
    member.sessionEnd = this.world.now + SESSION_MS
    if (isLost) return
    expect(memberEpoch).toBeGreaterThanOrEqual(Math.max(1, member.epoch))
    member.epoch = memberEpoch
    member.told = work ?? member.told
    member.has = new Set([...member.has, ...member.told])
    this.members.set(id, member)
  }

  /** If the record is lost, the member stays in the group until its session ends. */
  leave(id: string, isLost: boolean): void {
    expect(this.#send(id, LEAVE_GROUP_MEMBER_EPOCH, new Set(), isLost).errorCode).toBe(ErrorCode.NONE)
    if (isLost) Object.assign(this.members.get(id)!, { has: new Set(), isStopped: true })
    else this.members.delete(id)
  }

  sendWrongEpoch(id: string): void {
    const member = this.members.get(id)
    const { errorCode } = this.#send(id, (member?.epoch ?? 0) + 1, new Set(), false)
    expect(errorCode).toBe(member === undefined ? ErrorCode.UNKNOWN_MEMBER_ID : ErrorCode.FENCED_MEMBER_EPOCH)
  }

  wait(ms: number): void {
    this.world.advance(ms)
    for (const [id, { sessionEnd }] of this.members) {
      if (sessionEnd <= this.world.now) this.members.delete(id)
    }
  }

  move(): void {
    this.world.reload()
    for (const member of this.members.values()) member.sessionEnd = this.world.now + SESSION_MS
  }

  running(): string[] {
    return [...this.members].flatMap(([id, { isStopped }]) => (isStopped ? [] : [id]))
  }

  check(where: string): void {
    const ids = this.#kind.members(this.world).map(({ memberId }) => memberId)
    expect(ids.sort(), where).toEqual([...this.members.keys()].sort())
    const work = [...this.members.values()].flatMap(({ has }) => [...has])
    if (this.#kind.isExclusive) expect(new Set(work).size, where).toBe(work.length)
  }

  #send(id: string, epoch: number, has: ReadonlySet<string>, isLost: boolean): Reply {
    const { world } = this
    world.autoCommit = !isLost
    const execute = this.#kind.send(world, id, epoch, has)
    world.fail(ErrorCode.COORDINATOR_NOT_AVAILABLE)
    world.autoCommit = true
    return execute
  }
}

it.each(KINDS)('a $name group behaves like its model', (kind) => {
  for (let seed = 1; seed <= SEEDS; seed++) {
    const random = new SimRandom(seed)
    const model = new Model(kind)
    model.heartbeat('first', true, false)
    for (let step = 0; step < STEPS; step++) {
      const running = model.running()
      const id = running[random.below(running.length + 1)]
      const [choice, isLost] = [random.below(100), random.chance(0.2)]
      if (id === undefined) {
        if (running.length < 5) model.heartbeat(`m${step}`, true, isLost)
      } else if (choice < 60) {
        model.heartbeat(id, random.chance(0.7), isLost)
      } else if (choice < 68) {
        model.leave(id, isLost)
      } else if (choice < 70) {
        model.members.get(id)!.isStopped = true
      } else if (choice < 76) {
        model.sendWrongEpoch(random.pick([id, `m${random.below(step + 1)}`]))
      } else if (choice < 78) {
        model.move()
      } else {
        model.wait(random.below(15_000))
      }
      model.check(`seed ${seed}, step ${step}`)
    }
    model.heartbeat('last', true, false)
    for (let round = 0; round < 16; round++) {
      for (const id of model.running()) model.heartbeat(id, true, false)
      model.wait(SESSION_MS / 10)
      model.check(`seed ${seed}, round ${round}`)
    }
    const shares = [...model.members.values()].map(({ has }) => [...has])
    expect(new Set(shares.flat()).size, `seed ${seed}`).toBe(kind.size)
    const sizes = shares.map(({ length }) => length)
    expect(Math.max(...sizes) - Math.min(...sizes), `seed ${seed}: ${sizes.join()}`).toBeLessThanOrEqual(1)
  }
})
