import { silentLogger } from '@ottla/base'
import { SimRandom } from '@ottla/io-sim'
import {
  type ConsumerGroupHeartbeatRequest,
  type ConsumerGroupHeartbeatResponse,
  ConsumerGroupHeartbeatResponseType,
  ErrorCode,
} from '@ottla/protocol'
import { describe, expect, it } from 'vitest'
import type { TopicPartition } from '../../engine/call-leaders.ts'
import type { Engine } from '../../engine/engine.ts'
import { brokerError } from '../../errors.ts'
import { nodeWorld } from '../../node-world.ts'
import { ConsumerMember } from './consumer-member.ts'
import type { Assignee } from './membership.ts'

const TOPIC_ID = 'AAAAAAAAAAAAAAAAAAAAAg'
const PARTITIONS = 8

interface ModelMember {
  epoch: number
  previousEpoch: number
  /** The partitions that the broker has assigned. `owned` has those that the member has confirmed. */
  assigned: number[]
  owned: number[]
  sent: string
}

/** A coordinator for one topic, with the rules of KIP-848. */
class ModelCoordinator {
  readonly members = new Map<string, ModelMember>()
  #epoch = 1

  heartbeat(request: ConsumerGroupHeartbeatRequest): ConsumerGroupHeartbeatResponse {
    const { memberId, memberEpoch, topicPartitions } = request
    const refuse = (errorCode: number) => ConsumerGroupHeartbeatResponseType.create({ errorCode })
    if (memberEpoch < 0) {
      this.members.delete(memberId)
      this.#epoch++
      return ConsumerGroupHeartbeatResponseType.create({ memberEpoch })
    }
    let member = this.members.get(memberId)
    if (memberEpoch === 0) {
      const isWhole =
        request.rebalanceTimeoutMs >= 0 && request.subscribedTopicNames !== null && topicPartitions !== null
      if (!isWhole) return refuse(ErrorCode.INVALID_REQUEST)
      member = { epoch: 0, previousEpoch: 0, assigned: [], owned: [], sent: '' }
      this.members.set(memberId, member)
      this.#epoch++
    }
    if (member === undefined) return refuse(ErrorCode.UNKNOWN_MEMBER_ID)
    const owned = topicPartitions?.flatMap(({ partitions }) => partitions) ?? null
    const isRepeated =
      memberEpoch === member.previousEpoch && (owned ?? []).every((one) => member.assigned.includes(one))
    if (memberEpoch !== member.epoch && !isRepeated) return refuse(ErrorCode.FENCED_MEMBER_EPOCH)
    if (owned !== null) member.owned = owned
    this.#reconcile(memberId, member)
    const isFull = request.rebalanceTimeoutMs >= 0
    const changed = member.assigned.join() !== member.sent || isFull
    member.sent = member.assigned.join()
    const partitions =
      member.assigned.length === 0 ? [] : [{ topicId: TOPIC_ID, partitions: [...member.assigned], unknownTags: null }]
    return ConsumerGroupHeartbeatResponseType.create({
      memberId,
      memberEpoch: member.epoch,
      heartbeatIntervalMs: 3,
      assignment: changed ? { topicPartitions: partitions, unknownTags: null } : null,
    })
  }

  /** First the member must give up partitions and confirm that. Then it gets partitions that no other member has. */
  #reconcile(memberId: string, member: ModelMember): void {
    const index = [...this.members.keys()].sort().indexOf(memberId)
    const target = Array.from({ length: PARTITIONS }, (_, i) => i).filter((i) => i % this.members.size === index)
    member.assigned = member.assigned.filter((one) => target.includes(one))
    if (member.owned.some((one) => !target.includes(one))) return
    if (member.epoch !== this.#epoch) {
      member.previousEpoch = member.epoch
      member.epoch = this.#epoch
    }
    const others = [...this.members.values()].filter((other) => other !== member)
    const isFree = (one: number): boolean =>
      others.every(({ assigned, owned }) => !assigned.includes(one) && !owned.includes(one))
    member.assigned = target.filter((one) => member.assigned.includes(one) || isFree(one))
  }
}

describe('a member with the protocol of KIP-848', () => {
  it.each([1, 2, 3])(
    'never has a partition that another member has, while responses get lost (seed %i)',
    async (seed) => {
      const random = new SimRandom(seed)
      const world = nodeWorld({ logger: silentLogger })
      const coordinator = new ModelCoordinator()
      const info = { name: 't', id: TOPIC_ID }
      const heartbeat = async (_type: unknown, request: ConsumerGroupHeartbeatRequest) => {
        await sleep(random.below(2))
        const response = coordinator.heartbeat(request)
        if (random.float() < 0.05 && request.memberEpoch > 0) throw brokerError(ErrorCode.NETWORK_EXCEPTION, null)
        return response
      }
      const metadata = { topic: () => info, topicById: () => info }
      const rest = { forget: () => {}, closeLane: () => {}, refresh: () => Promise.resolve() }
      const engine = { world, metadata, attempt: heartbeat, call: heartbeat, ...rest } as unknown as Engine
      const holders = new Map<number, string>()
      const failures: string[] = []
      const start = (name: string): { readonly member: ConsumerMember; readonly owned: TopicPartition[] } => {
        const owned: TopicPartition[] = []
        const drop = async (partitions: readonly TopicPartition[]): Promise<void> => {
          await sleep(random.below(4))
          for (const { partition } of partitions) {
            if (holders.get(partition) === name) holders.delete(partition)
            owned.splice(
              owned.findIndex((one) => one.partition === partition),
              1,
            )
          }
        }
        const assignee: Assignee = {
          owned,
          revoked: (partitions) => drop([...partitions]),
          lost: (partitions) => drop([...partitions]),
          assigned: async (partitions) => {
            for (const one of partitions) {
              if (holders.has(one.partition)) {
                failures.push(`${one.partition}: ${name} and ${holders.get(one.partition)}`)
              }
              holders.set(one.partition, name)
              owned.push(one)
            }
            await sleep(random.below(4))
          },
          failed: (error) => failures.push(error.message),
        }
        const options = {
          groupId: 'g',
          groupInstanceId: null,
          sessionTimeoutMs: 1000,
          heartbeatIntervalMs: 3,
          rebalanceTimeoutMs: 1000,
          clientRack: '',
          lane: name,
        }
        const member = new ConsumerMember(engine, options, ['t'], assignee)
        member.start()
        return { member, owned }
      }
      const members = [start('a')]
      for (let i = 0; i < 8; i++) {
        await sleep(random.below(40))
        if (random.float() < 0.6 || members.length === 1) members.push(start(`m${i}`))
        else await members.shift()!.member.leave()
      }
      const share = Math.floor(PARTITIONS / members.length)
      const isSettled = (): boolean =>
        holders.size === PARTITIONS && members.every(({ owned }) => owned.length >= share)
      await expect.poll(() => failures.length > 0 || isSettled(), { interval: 5 }).toBe(true)
      expect({ failures, settled: isSettled() }).toEqual({ failures: [], settled: true })
      await Promise.all(members.map(({ member }) => member.leave()))
      expect(holders.size + coordinator.members.size).toBe(0)
    },
  )
})

function sleep(ms: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, ms))
}
