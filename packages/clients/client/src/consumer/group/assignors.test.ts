import { SimRandom } from '@ottla/io-sim'
import { describe, expect, it } from 'vitest'
import type { TopicPartition } from '../../engine/call-leaders.ts'
import type { GroupMemberInfo, PartitionAssignor } from './assignor.ts'
import { decodeAssignment, decodeSubscription, encodeAssignment, encodeSubscription } from './member-protocol.ts'
import { rangeAssignor } from './range.ts'
import { kafkaJsRoundRobin, roundRobin } from './round-robin.ts'
import { cooperativeSticky, sticky } from './sticky.ts'

type Shares = ReadonlyMap<string, readonly TopicPartition[]>

const member = (
  memberId: string,
  topics: string[],
  owned: readonly TopicPartition[] = [],
  generation = -1,
): GroupMemberInfo => ({
  memberId,
  groupInstanceId: null,
  topics,
  owned,
  generation,
  rack: null,
  userData: null,
})
/** The built-in assignors send no additional data. */
const assign = async (assignor: PartitionAssignor, members: GroupMemberInfo[], partitions: Map<string, number>) =>
  (await assignor.assign(members, partitions)) as Shares
const show = async (assignor: PartitionAssignor, members: GroupMemberInfo[], partitions: Record<string, number>) => {
  const shares = await assign(assignor, members, new Map(Object.entries(partitions)))
  return Object.fromEntries(
    Array.from(shares, ([id, list]) => [id, list.map(({ topic, partition }) => `${topic}${partition}`).join(' ')]),
  )
}

describe('assignors', () => {
  // These examples are from the documentation of Kafka's RangeAssignor and RoundRobinAssignor.
  it('give the same result as the Java assignors with the same names', async () => {
    const two = [member('C1', ['t', 'u']), member('C0', ['t', 'u'])]
    expect(await show(rangeAssignor, two, { t: 3, u: 3 })).toEqual({ C0: 't0 t1 u0 u1', C1: 't2 u2' })
    expect(await show(roundRobin, two, { t: 3, u: 3 })).toEqual({ C0: 't0 t2 u1', C1: 't1 u0 u2' })
    const three = [member('C0', ['t']), member('C1', ['t', 'u']), member('C2', ['t', 'u', 'v'])]
    expect(await show(roundRobin, three, { t: 1, u: 2, v: 3 })).toEqual({ C0: 't0', C1: 'u0', C2: 'u1 v0 v1 v2' })
    expect(await show(kafkaJsRoundRobin, two, { t: 3 })).toEqual({ C0: 't0 t2', C1: 't1' })
  })

  it.each([sticky, cooperativeSticky])(
    '$name: all members get about the same number of partitions, few partitions move, and none has two owners',
    async (assignor) => {
      const random = new SimRandom(7)
      let ids = ['a', 'b', 'c']
      let shares: Shares = new Map()
      for (let round = 1; round <= 60; round++) {
        const settled = round % 3 !== 1
        // A member joins or leaves in every third round. In the other rounds, cooperative members complete this change.
        if (!settled) ids = random.float() < 0.5 && ids.length > 1 ? ids.slice(1) : [...ids, `m${round}`]
        const before = shares
        const members = ids.map((id) => member(id, ['t', 'u'], before.get(id) ?? [], before.has(id) ? round : -1))
        shares = await assign(
          assignor,
          members,
          new Map([
            ['t', 17],
            ['u', 6],
          ]),
        )
        const owners = new Map<string, string>()
        for (const [id, list] of shares) {
          for (const { topic, partition } of list) {
            const name = `${topic}${partition}`
            expect(owners.has(name)).toBe(false)
            owners.set(name, id)
          }
        }
        if (assignor.cooperative === true) {
          for (const [id, list] of before) {
            if (!ids.includes(id)) continue
            for (const { topic, partition } of list) {
              expect([undefined, id]).toContain(owners.get(`${topic}${partition}`))
            }
          }
        }
        const sizes = [...shares.values()].map(({ length }) => length)
        if (settled) expect(owners.size).toBe(23)
        if (settled) expect(Math.max(...sizes) - Math.min(...sizes)).toBeLessThanOrEqual(1)
        if (round % 3 === 0) expect(shares).toEqual(before)
      }
    },
  )

  it('give members only partitions of their topics', async () => {
    const members = [member('a', ['t']), member('b', ['t', 'u']), member('c', ['u'])]
    const shares = await assign(
      sticky,
      members,
      new Map([
        ['t', 4],
        ['u', 5],
      ]),
    )
    expect(Array.from(shares.values(), ({ length }) => length)).toEqual([3, 3, 3])
    for (const { memberId, topics } of members) {
      for (const { topic } of shares.get(memberId)!) expect(topics).toContain(topic)
    }
  })

  it('write data that other clients can read', () => {
    const owned = [{ topic: 't', partition: 2 }]
    const subscription = { topics: ['t'], owned, generation: 7, rack: 'r', userData: Buffer.from('x') }
    expect(decodeSubscription(encodeSubscription(subscription))).toEqual(subscription)
    // Version 0, one topic "t", one byte of user data.
    expect(encodeSubscription(subscription, 0).toString('hex')).toBe('00000000000100017400000001' + '78')
    const share = { partitions: owned, userData: Buffer.from('y') }
    expect(decodeAssignment(encodeAssignment(share, 0))).toEqual(share)
    expect(decodeAssignment(Buffer.alloc(0))).toEqual({ partitions: [], userData: null })
  })
})
