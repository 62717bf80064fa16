import { SimRandom } from '@ottla/io-sim'
import { describe, expect, it } from 'vitest'
import { type Move, type PlacedPartition, type PlanBroker, planDrain, planRebalance } from './plan.ts'

const brokers = (...ids: readonly number[]): PlanBroker[] => ids.map((id) => ({ id, rack: null }))
const racks = (names: string): PlanBroker[] => names.split('').map((rack, at) => ({ id: at + 1, rack }))
const place = (replicas: readonly number[], partition: number, bytes = 100): PlacedPartition => ({
  topic: 't',
  partition,
  replicas,
  leader: replicas[0]!,
  isr: replicas,
  bytes,
})

/** The partitions after the moves. */
function after(partitions: readonly PlacedPartition[], moves: readonly Move[]): PlacedPartition[] {
  const targets = new Map(moves.map((move) => [move.partition, move.target]))
  return partitions.map((one) => place(targets.get(one.partition) ?? one.replicas, one.partition, one.bytes))
}

const replicasOn = (id: number, all: readonly PlacedPartition[]) => all.filter((one) => one.replicas.includes(id))
const leadersOn = (id: number, all: readonly PlacedPartition[]) => all.filter((one) => one.replicas[0] === id)
const bytesOn = (id: number, all: readonly PlacedPartition[]) =>
  replicasOn(id, all).reduce((sum, { bytes }) => sum + bytes, 0)
const spread = (counts: readonly number[]) => Math.max(...counts) - Math.min(...counts)

describe('planRebalance', () => {
  it('gives a new broker its share, and copies no more than that', () => {
    const partitions = [1, 2, 3, 1, 2, 3, 1, 2].map((first, at) => place([first, (first % 3) + 1], at))
    const moves = planRebalance(brokers(1, 2, 3, 4), partitions)
    const result = after(partitions, moves)
    expect([1, 2, 3, 4].map((id) => replicasOn(id, result).length)).toEqual([4, 4, 4, 4])
    expect([1, 2, 3, 4].map((id) => leadersOn(id, result).length)).toEqual([2, 2, 2, 2])
    const copied = moves.flatMap(({ replicas, target }) => target.filter((id) => !replicas.includes(id)))
    expect(copied).toEqual([4, 4, 4, 4])
  })

  it('changes nothing in an even cluster', () => {
    expect(
      planRebalance(
        brokers(1, 2, 3),
        [1, 2, 3].map((id, at) => place([id, (id % 3) + 1], at)),
      ),
    ).toEqual([])
  })

  it('elects the preferred leader if another broker leads', () => {
    const partitions = [place([1, 2], 0), { ...place([2, 1], 1), leader: 1 }]
    expect(planRebalance(brokers(1, 2), partitions)).toMatchObject([{ partition: 1, target: [2, 1] }])
    const isBehind = partitions.map((one) => ({ ...one, isr: [1] }))
    expect(planRebalance(brokers(1, 2), isBehind)).toEqual([])
  })

  it('continues with the moves of an earlier run', () => {
    const partitions = [place([1, 2], 0), { ...place([1, 2], 1), movingTo: [3, 2] }, place([3, 1], 2)]
    expect(planRebalance(brokers(1, 2, 3), partitions)).toMatchObject([{ replicas: [1, 2] }])
  })

  it('spreads bytes too', () => {
    const partitions = [900, 800, 700, 10, 10, 10].map((bytes, at) => place([at < 3 ? 1 : 2], at, bytes))
    const result = after(partitions, planRebalance(brokers(1, 2), partitions))
    expect([1, 2].map((id) => replicasOn(id, result).length)).toEqual([3, 3])
    expect(spread([1, 2].map((id) => bytesOn(id, result)))).toBeLessThan(700)
  })

  it('separates replicas that share a rack', () => {
    const partitions = [place([1, 2], 0), place([3, 4], 1)]
    const result = after(partitions, planRebalance(racks('aabb'), partitions))
    for (const { replicas } of result) expect(replicas.filter((id) => id <= 2)).toHaveLength(1)
  })

  it('finds even plans for random clusters', () => {
    const random = new SimRandom(5)
    for (let round = 0; round < 200; round++) {
      const count = 3 + random.below(6)
      const all = racks(Array.from({ length: count }, () => 'abc'[random.below(3)]).join(''))
      const partitions = Array.from({ length: 1 + random.below(60) }, (_, at) => {
        const ids = all.map(({ id }) => ({ id, order: random.uint32() })).sort((a, b) => a.order - b.order)
        return place(
          ids.slice(0, 1 + random.below(3)).map(({ id }) => id),
          at,
          random.below(1000),
        )
      })
      const result = after(partitions, planRebalance(all, partitions))
      const rackOf = (id: number) => all[id - 1]!.rack
      const racksOf = ({ replicas }: PlacedPartition) => new Set(replicas.map(rackOf)).size
      const possible = new Set(all.map(({ rack }) => rack)).size
      for (const [at, one] of result.entries()) {
        expect(new Set(one.replicas).size, 'a broker has one replica of a partition').toBe(one.replicas.length)
        expect(one.replicas).toHaveLength(partitions[at]!.replicas.length)
        expect(racksOf(one)).toBe(Math.min(possible, one.replicas.length))
      }
      // A second plan finds nothing more to do, so it does not move partitions back and forth.
      expect(planRebalance(all, result).filter(({ replicas, target }) => !sameSet(replicas, target))).toEqual([])
    }
  })
})

describe('planDrain', () => {
  it('empties a broker and touches no other partition', () => {
    const partitions = [place([1, 2], 0), place([2, 3], 1), place([3, 1], 2), place([3, 4], 3)]
    const moves = planDrain(brokers(1, 2, 3, 4), partitions, 1)
    expect(moves.map(({ partition }) => partition)).toEqual([0, 2])
    expect(replicasOn(1, after(partitions, moves))).toEqual([])
  })

  it('fails if too few brokers remain', () => {
    expect(() => planDrain(brokers(1, 2), [place([1, 2], 0)], 1)).toThrow(
      'cannot plan the reassignment: t-0 has 2 replicas, and no other broker can take over the replica on broker 1. Add a broker first',
    )
  })
})

function sameSet(a: readonly number[], b: readonly number[]): boolean {
  return a.every((id) => b.includes(id))
}
