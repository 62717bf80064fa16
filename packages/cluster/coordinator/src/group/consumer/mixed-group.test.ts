/** Groups with members of both protocols, and groups that change from one protocol to the other while they are used. */
import { SimRandom } from '@ottla/io-sim'
import { describe, expect, it } from 'vitest'
import { ClassicMember } from '../../test-support/classic-member.ts'
import { Member, worldWith } from '../../test-support/consumer-member.ts'
import type { ShardWorld } from '../../test-support/shard-world.ts'

const COUNT = 7

const typeOf = (world: ShardWorld): string | undefined => world.shard.listGroups([], [])[0]?.groupType

/** All members send requests for `seconds`. */
function run(world: ShardWorld, members: readonly (Member | ClassicMember)[], seconds: number): void {
  for (let i = 0; i < 2 * seconds; i++) {
    world.advance(500)
    for (const member of members) {
      if (member instanceof ClassicMember) {
        member.act()
      } else {
        member.beat()
        member.follow()
      }
    }
  }
}

/** The number of partitions of each member, the smallest first. */
const owned = (members: readonly (Member | ClassicMember)[]): number[] =>
  members.map((member) => member.owned.size).sort((a, b) => a - b)
const sum = (numbers: readonly number[]): number => numbers.reduce((a, b) => a + b, 0)

describe.each([
  ['eager', false],
  ['cooperative', true],
])('with %s members of the classic protocol', (_, isCooperative) => {
  it('an application changes to the new protocol one process at a time, and back', () => {
    const world = worldWith(new SimRandom(1), { t: COUNT })
    const old = [1, 2].map(() => new ClassicMember(world, ['t'], isCooperative))
    run(world, old, 20)
    expect([typeOf(world), ...owned(old)]).toEqual(['classic', 3, 4])
    const a = new Member(world, 'a')
    run(world, [...old, a], 20)
    expect([typeOf(world), ...owned([...old, a])]).toEqual(['consumer', 2, 2, 3])
    old[0]!.leave()
    const b = new Member(world, 'b')
    run(world, [old[1]!, a, b], 20)
    expect(owned([old[1]!, a, b])).toEqual([2, 2, 3])
    const late = new ClassicMember(world, ['t'], isCooperative)
    a.leave()
    b.leave()
    run(world, [old[1]!, late], 20)
    expect([typeOf(world), ...owned([old[1]!, late])]).toEqual(['classic', 3, 4])
  })

  it('finishes the rebalance of a downgrade after a coordinator failover, and does not repeat it', () => {
    const world = worldWith(new SimRandom(1), { t: COUNT })
    const old = [1, 2].map(() => new ClassicMember(world, ['t'], isCooperative))
    const leaving = new Member(world, 'a')
    run(world, [...old, leaving], 20)
    leaving.leave()
    world.reload()
    run(world, old, 20)
    expect([typeOf(world), ...owned(old)]).toEqual(['classic', 3, 4])
    const { length } = world.log
    world.reload()
    run(world, old, 20)
    expect(world.log).toHaveLength(length)
  })

  it('never gives a partition to two members', () => {
    for (let seed = 1; seed <= 40; seed++) {
      const random = new SimRandom(seed)
      const world = worldWith(new SimRandom(1), { t: COUNT })
      const members: (Member | ClassicMember)[] = []
      for (let step = 0; step < 300; step++) {
        const member = members[random.below(members.length + (members.length < 5 ? 1 : 0))]
        const dice = random.float()
        if (member === undefined) {
          const isNew = random.float() < 0.5
          members.push(isNew ? new Member(world, `m${step}`) : new ClassicMember(world, ['t'], isCooperative))
        } else if (dice < 0.04) {
          member.leave()
          members.splice(members.indexOf(member), 1)
        } else if (member instanceof ClassicMember) {
          member.act()
        } else if (dice < 0.5) {
          member.beat()
        } else {
          member.follow()
        }
        if (random.float() < 0.3) world.advance(random.below(1000))
        const all = members.flatMap((one) => [...one.owned])
        expect(new Set(all).size, `seed ${seed}, step ${step}`).toBe(all.length)
      }
      run(world, members, 90)
      if (members.length > 0) expect(sum(owned(members)), `seed ${seed}`).toBe(COUNT)
    }
  })
})
