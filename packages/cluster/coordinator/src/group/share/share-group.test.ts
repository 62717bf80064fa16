import { SimRandom } from '@ottla/io-sim'
import {
  createShareGroupHeartbeatRequest,
  ErrorCode,
  type ShareGroupHeartbeatRequest,
  type ShareGroupHeartbeatResponse,
} from '@ottla/protocol'
import { expect, it } from 'vitest'
import { ShardWorld } from '../../test-support/shard-world.ts'

const GROUP = 'g'
const SEEDS = 40
const STEPS = 120
const TOPICS = ['orders', 'invoices']

/** A member that follows the protocol, and that may stop without a word. */
class Member {
  readonly id: string
  readonly topics: readonly string[]
  epoch = 0
  partitions: readonly string[] = []
  /** After a lost response, the next heartbeat has all fields. Then the response has the partitions again. */
  #needsFullRequest = false

  constructor(id: string, topics: readonly string[]) {
    this.id = id
    this.topics = topics
  }

  /** `isLost`: the member gets no response. */
  beat(world: ShardWorld, isLost = false): void {
    const isWhole = this.epoch === 0 || this.#needsFullRequest
    this.#needsFullRequest = isLost
    const response = beat(world, {
      memberId: this.id,
      memberEpoch: this.epoch,
      subscribedTopicNames: isWhole ? [...this.topics] : null,
    })
    if (isLost) return
    if (response.errorCode !== ErrorCode.NONE) {
      this.epoch = 0
      this.partitions = []
      return
    }
    this.epoch = response.memberEpoch
    if (response.assignment === null) return
    this.partitions = response.assignment.topicPartitions.flatMap(({ topicId, partitions }) =>
      partitions.map((partition) => `${world.topics.nameOf(topicId)}-${partition}`),
    )
  }
}

/** Sends a heartbeat. The share coordinator accepts all new partitions at once. */
function beat(world: ShardWorld, request: Partial<ShareGroupHeartbeatRequest>): ShareGroupHeartbeatResponse {
  const call = {
    request: createShareGroupHeartbeatRequest({ groupId: GROUP, ...request }),
    context: { apiVersion: 1, clientId: 'c', clientHost: '/127.0.0.1' },
  }
  const { response, uninitialized } = world.execute((shard, now) => shard.shares.heartbeat(call, now))
  if (uninitialized.size > 0) world.execute((shard) => shard.shares.initialized(GROUP, [...uninitialized.keys()]))
  return response
}

it('finds a good assignment after any changes', () => {
  for (let seed = 1; seed <= SEEDS; seed++) {
    const random = new SimRandom(seed)
    const world = new ShardWorld(random.fork('ids'))
    for (const topic of TOPICS) world.topics.set(topic, 1 + random.below(4))
    let members: Member[] = []
    let names = 0
    const anyMember = (): Member | undefined => members[random.below(members.length + 1)]
    for (let step = 0; step < STEPS; step++) {
      const choice = random.below(100)
      if (choice < 12 && members.length < 8) {
        const topics = TOPICS.slice(random.below(2), 1 + random.below(2) + 1)
        members.push(new Member(`m${names++}`, topics))
      } else if (choice < 70) {
        anyMember()?.beat(world, random.below(10) === 0)
      } else if (choice < 75) {
        const gone = anyMember()
        members = members.filter((member) => member !== gone)
        if (gone !== undefined && random.below(2) === 0) beat(world, { memberId: gone.id, memberEpoch: -1 })
      } else if (choice < 78) {
        world.topics.set(TOPICS[random.below(2)]!, 1 + random.below(9))
      } else if (choice < 90) {
        world.advance(random.below(5_000))
      } else if (choice < 94) {
        world.autoCommit = !world.autoCommit
      } else if (choice < 97) {
        world.fail(ErrorCode.COORDINATOR_NOT_AVAILABLE)
      } else {
        world.reload()
      }
    }
    world.autoCommit = true
    // Members that have stopped lose their sessions.
    for (let i = 0; i < 60; i++) {
      world.advance(1_000)
      for (const member of members) member.beat(world)
    }
    check(world, members, `seed ${seed}`)
  }
})

function check(world: ShardWorld, members: readonly Member[], where: string): void {
  const readers = new Map<string, number>()
  for (const { partitions, topics, id } of members) {
    for (const partition of partitions) {
      expect(topics, `${where}: ${id} reads ${partition}`).toContain(partition.split('-')[0])
      readers.set(partition, (readers.get(partition) ?? 0) + 1)
    }
  }
  for (const topic of TOPICS) {
    if (!members.some(({ topics }) => topics.includes(topic))) continue
    for (let i = 0; i < world.topics.partitionCountOf(topic)!; i++) {
      expect(readers.get(`${topic}-${i}`) ?? 0, `${where}: readers of ${topic}-${i}`).toBeGreaterThan(0)
    }
  }
  for (const { id, partitions } of members) expect(partitions.length, `${where}: ${id} has work`).toBeGreaterThan(0)
  // If all members read the same topics, the work is shared out equally.
  if (new Set(members.map(({ topics }) => topics.join())).size === 1) {
    const counts = members.map(({ partitions }) => partitions.length)
    expect(Math.max(...counts) - Math.min(...counts), `${where}: ${counts.join()}`).toBeLessThanOrEqual(1)
    const shared = [...readers.values()]
    expect(Math.max(...shared) - Math.min(...shared), `${where}: ${shared.join()}`).toBeLessThanOrEqual(1)
  }
  const described = world.shard.shares.describe(GROUP)
  expect(described.members.map(({ memberId }) => memberId).sort(), where).toEqual(members.map(({ id }) => id).sort())
}
