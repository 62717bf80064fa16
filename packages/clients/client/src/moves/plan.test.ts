/** @module-tag heavy */
import { SimRandom } from '@ottla/io-sim'
import { describe, expect, it } from 'vitest'
import {
  applyMoves,
  broker,
  degrade,
  deviation,
  directory,
  generateCluster,
  place,
  totals,
  violationsOf,
  withNoise,
} from './clusters.test-support.ts'
import { addedReplicas, type ClusterLayout, type PlacedPartition, type Plan, type PlanGoals } from './model.ts'
import { planInSteps, planMoves } from './plan.ts'

const REBALANCE: PlanGoals = { balance: 'fine' }
const GB = 1e9

const brokers = (count: number) => Array.from({ length: count }, (_, index) => broker(index + 1))
const racks = (names: string) => names.split('').map((rack, index) => broker(index + 1, { rack }))

/** A topic on brokers 1 to 3. */
function striped(count: number, factor: number, overrides: Partial<PlacedPartition> = {}): PlacedPartition[] {
  return Array.from({ length: count }, (_, index) =>
    place(
      [0, 1, 2].slice(0, factor).map((position) => ((index + position) % 3) + 1),
      index,
      overrides,
    ),
  )
}

/** Plans, checks the constraints, and applies the moves. */
function execute(layout: ClusterLayout, goals = REBALANCE): Plan & ClusterLayout {
  const steps = planInSteps(layout, goals)
  let step = steps.next()
  while (step.done !== true) step = steps.next()
  expect(violationsOf(layout, goals, step.value.moves)).toEqual([])
  return { ...step.value, ...applyMoves(layout, step.value.moves) }
}

describe('a rebalance', () => {
  it('gives a new broker its share, and copies no more than that', () => {
    const result = execute({ brokers: brokers(4), partitions: striped(8, 2) })
    expect(totals(result, 'replicas')).toEqual([4, 4, 4, 4])
    expect(totals(result, 'leaders')).toEqual([2, 2, 2, 2])
    expect(result.moves.flatMap(addedReplicas)).toEqual([4, 4, 4, 4])
  })

  it.each([{}, { bytes: 1e6 }, { bytes: GB }, { bytes: GB, bytesInPerSecond: 1e6 }])(
    'spreads the only busy topic, given %o',
    (load) => {
      const busy = striped(12, 3, { topic: 'busy', ...load })
      const quiet = Array.from({ length: 30 }, (_, index) =>
        striped(3, 3, { topic: `quiet${index}`, bytes: 2000 }),
      ).flat()
      for (const partitions of [
        [...busy, ...quiet],
        [...quiet, ...busy],
      ]) {
        const result = execute({ brokers: brokers(4), partitions })
        expect(totals(result, 'leaders', 'busy')).toEqual([3, 3, 3, 3])
        // The last replica of a small topic may not be worth its copy.
        for (const count of totals(result, 'replicas', 'busy')) expect(Math.abs(count - 9)).toBeLessThanOrEqual(1)
      }
    },
  )

  it('separates hot partitions by changing only their leaders', () => {
    const partitions = striped(9, 3).map((cold) => (cold.leader === 1 ? { ...cold, bytesOutPerSecond: 1e6 } : cold))
    const result = execute({ brokers: brokers(3), partitions })
    expect(totals(result, 'traffic')).toEqual([1e6, 1e6, 1e6])
    expect(totals(result, 'leaders')).toEqual([3, 3, 3])
  })

  it('changes nothing in an even cluster', () => {
    expect(execute({ brokers: brokers(3), partitions: striped(3, 2) }).moves).toEqual([])
  })

  it('elects the preferred leader if it is in sync', () => {
    const partitions = [place([1, 2], 0), place([2, 1], 1, { leader: 1 })]
    expect(execute({ brokers: brokers(2), partitions }).moves).toMatchObject([{ partition: 1, target: [2, 1] }])
    const lagging = execute({ brokers: brokers(2), partitions: partitions.map((inSync) => ({ ...inSync, isr: [1] })) })
    expect(lagging.moves).toEqual([])
    expect(lagging.problems).toMatchObject([
      { message: 't-0 is left in place, because it is under-replicated (and 1 more)' },
    ])
  })

  it('continues with the moves of an earlier run', () => {
    const partitions = [place([1, 2], 0), place([1, 2], 1, { movingTo: [2, 3] }), place([3, 1], 2)]
    expect(execute({ brokers: brokers(3), partitions }).moves).toMatchObject([{ replicas: [1, 2], target: [2, 3] }])
  })

  it('spreads bytes too', () => {
    const partitions = [90, 80, 70, 1, 1, 1].map((size, index) =>
      place([index < 3 ? 1 : 2], index, { bytes: size * GB }),
    )
    const result = execute({ brokers: brokers(2), partitions })
    expect(totals(result, 'replicas')).toEqual([3, 3])
    expect(Math.max(...totals(result, 'bytes'))).toBe(151 * GB)
  })

  it.each(['rack', 'host'])('separates replicas that share a %s', (domain) => {
    const shared = ['a', 'a', 'b', 'b'].map((name, index) => broker(index + 1, { [domain]: name }))
    const { partitions } = execute({ brokers: shared, partitions: [place([1, 2], 0), place([3, 4], 1)] })
    for (const { replicas } of partitions) expect(replicas.filter((id) => id <= 2)).toHaveLength(1)
  })

  it('does not crowd the first broker that is given a rack', () => {
    const layout = { brokers: [...brokers(2), broker(3, { rack: 'a' })], partitions: striped(12, 2) }
    expect(execute(layout)).toMatchObject({ moves: [], problems: [{ kind: 'missing-rack' }] })
  })

  function withDisks(...sizes: number[]): ClusterLayout {
    const partitions = striped(54, 1, { bytes: GB })
    const sized = sizes.map((size, index) => {
      const stored = partitions.filter(({ leader }) => leader === index + 1)
      return broker(index + 1, { directories: [directory('/data', size * GB, stored)] })
    })
    return { brokers: sized, partitions }
  }

  it('relieves a full disk, and does not fill it again', () => {
    const result = execute(withDisks(20, 100, 100))
    expect(totals(result, 'bytes')[0]).toBe(15 * GB)
    expect(execute(result).moves).toEqual([])
  })

  it('reports a full disk that no broker can relieve', () => {
    expect(execute(withDisks(20, 24, 24))).toMatchObject({ moves: [], problems: [{ kind: 'disk-full' }] })
  })

  it('relieves one directory of a broker, and does not move a large partition back into it', () => {
    const partitions = [
      place([1], 0, { bytes: 9 * GB }),
      ...[1, 2, 3].map((index) => place([2], index, { bytes: 9 * GB })),
    ]
    const directories = [directory('/small', 10 * GB, partitions.slice(0, 1)), directory('/large', 1000 * GB, [])]
    const result = execute({ brokers: [broker(1, { directories }), broker(2)], partitions })
    expect(result.moves[0]).toMatchObject({ partition: 0, target: [2], reason: 'disk' })
    const grown = [...result.partitions, ...[4, 5].map((index) => place([2], index, { bytes: 9 * GB }))]
    expect(execute({ ...result, partitions: grown }).brokers[0]!.directories[0]!.usedBytes).toBe(0)
  })

  it('replaces even an empty replica that a full disk keeps out of sync, but not the last one in sync', () => {
    const partitions = [place([1, 2], 0, { leader: 2, isr: [2] }), place([1, 2], 1, { isr: [1], bytes: GB })]
    const directories = [directory('/data', 10 * GB, partitions, 9 * GB)]
    const { moves } = execute({ brokers: [broker(1, { directories }), broker(2), broker(3)], partitions })
    expect(moves).toMatchObject([{ partition: 0, target: [3, 2], reason: 'disk' }])
  })

  it('observes the replica limit', () => {
    const result = execute({ brokers: brokers(4), partitions: striped(12, 3) }, { ...REBALANCE, maxBrokerReplicas: 5 })
    expect(totals(result, 'replicas')[3]).toBe(5)
  })
})

describe('a drain', () => {
  it('empties a broker and touches no other partition', () => {
    const partitions = [place([1, 2], 0), place([2, 3], 1), place([3, 1], 2), place([3, 4], 3, { movingTo: [2, 4] })]
    const { moves } = execute({ brokers: brokers(4), partitions }, { drain: [1] })
    expect(moves.map(({ partition }) => partition)).toEqual([0, 2])
  })

  it('also leaves other cordoned brokers, which the controller would reject', () => {
    const cordoned = [3, 4, 5].map((id) => broker(id, { isCordoned: true }))
    const { moves } = execute({ brokers: [...brokers(2), ...cordoned], partitions: [place([3, 4], 0)] }, { drain: [3] })
    expect(moves).toMatchObject([{ target: [1, 2] }])
  })

  it('fails if too few brokers remain', () => {
    expect(() => planMoves({ brokers: brokers(2), partitions: [place([1, 2], 0)] }, { drain: [1] })).toThrow(
      'cannot plan the reassignment: t-0 needs 2 brokers, but only 1 can hold it. Add a broker',
    )
  })
})

describe('a replication factor change', () => {
  const factor = (value: number): PlanGoals => ({ replicationFactors: new Map([['t', value]]) })

  it('adds replicas in other racks, and copies nothing else', () => {
    const result = execute({ brokers: racks('aaabbb'), partitions: striped(6, 1) }, factor(2))
    expect(result.moves.flatMap(addedReplicas).sort((a, b) => a - b)).toEqual([4, 4, 5, 5, 6, 6])
  })

  it("shares each broker's leaderships between the others if it fails", () => {
    const { partitions } = execute({ brokers: brokers(3), partitions: striped(30, 2) }, factor(3))
    const bySuccession = Map.groupBy(partitions, ({ replicas }) => replicas.slice(0, 2).join())
    expect(Array.from(bySuccession.values(), ({ length }) => length)).toEqual([5, 5, 5, 5, 5, 5])
  })

  it('removes lagging replicas first, and then those that share a rack', () => {
    const partitions = [place([1, 2, 3], 0), place([2, 1, 3], 1, { isr: [1, 2] })]
    expect(execute({ brokers: racks('aab'), partitions }, factor(2)).moves).toMatchObject([
      { target: [1, 3] },
      { target: [2, 1] },
    ])
  })
})

describe('generated clusters', () => {
  function* clusters(count: number): Generator<{ seed: string; random: SimRandom; layout: ClusterLayout }> {
    for (let seed = 0; seed < count; seed++) {
      const random = new SimRandom(seed)
      const shape = { brokers: 4 + random.below(9), empty: random.below(3), racks: 1 + random.below(4) }
      const layout = generateCluster(random, { ...shape, partitions: random.pick([5, 20, 60, 300]) })
      yield { seed: `seed ${seed}`, random, layout }
    }
  }

  it('reach a fixed point with one plan, on as many racks as possible', () => {
    for (const { seed, layout } of clusters(60)) {
      const result = execute(layout)
      const rackCount = (ids: readonly number[]) => new Set(ids.map((id) => layout.brokers[id]!.rack)).size
      const available = rackCount(layout.brokers.map(({ id }) => id))
      const crowded = result.partitions.filter(
        ({ replicas }) => rackCount(replicas) < Math.min(available, replicas.length),
      )
      expect(crowded, seed).toEqual([])
      expect(execute(result).moves, seed).toEqual([])
    }
  })

  it('keep every constraint when degraded, and converge', { tags: 'long' }, () => {
    for (const { seed, random, layout } of clusters(400)) {
      const goals: PlanGoals = {
        ...(random.chance(0.7) && REBALANCE),
        ...(random.chance(0.5) && { drain: [random.below(4)] }),
        ...(random.chance(0.3) && { replicationFactors: new Map([['topic0', 1 + random.below(4)]]) }),
      }
      let result = execute(degrade(random, layout), goals)
      // A plan does not use the disk space that it frees, so the next one may find more to do.
      for (let round = 0; round < 10 && result.moves.length > 0; round++) result = execute(result, goals)
      expect(result.moves, seed).toEqual([])
      const isDrained = !result.partitions.some(({ replicas }) => replicas.some((id) => goals.drain?.includes(id)))
      expect(isDrained || result.problems.some(({ kind }) => kind === 'no-broker' || kind === 'offline'), seed).toBe(
        true,
      )
    }
  })

  it('stay at rest when every measurement fluctuates by 5%', { tags: 'long' }, () => {
    for (const { seed, random, layout } of clusters(200)) {
      const result = execute(layout)
      for (let round = 0; round < 20; round++) {
        expect(execute(withNoise(random, result, 0.05), { balance: 'coarse' }).moves, seed).toEqual([])
      }
    }
  })

  it('are planned again at most once with 20% of noise, even in the plans themselves', { tags: 'long' }, () => {
    for (const { seed, random, layout } of clusters(40)) {
      const rebalance = (actual: ClusterLayout) => applyMoves(actual, execute(withNoise(random, actual, 0.2)).moves)
      let result = rebalance(layout)
      let streak = 0
      let plans = 0
      for (let round = 0; round < 100; round++) {
        streak = execute(withNoise(random, result, 0.2), { balance: 'coarse' }).moves.length > 0 ? streak + 1 : 0
        // Like the balancer, act on the third check in a row.
        if (streak < 3) continue
        result = rebalance(result)
        streak = 0
        plans++
      }
      expect(plans, seed).toBeLessThanOrEqual(1)
    }
  })

  it.for([
    { brokers: 6, empty: 3, racks: 3, partitions: 1000 },
    { brokers: 30, empty: 3, racks: 3, partitions: 10_000 },
    // PLAN_PARTITIONS=200000 takes about two minutes.
    { brokers: 200, empty: 20, racks: 4, partitions: Number(process.env['PLAN_PARTITIONS'] ?? 20_000) },
  ])('become even with $brokers brokers and $partitions partitions', { tags: 'long', timeout: 900_000 }, (shape) => {
    const random = new SimRandom(1)
    const result = execute(generateCluster(random, shape))
    for (const measure of ['traffic', 'bytes', 'replicas', 'leaders'] as const) {
      expect(deviation(totals(result, measure)), measure).toBeLessThan(0.2)
    }
    const replicas = totals(result, 'replicas').reduce((sum, count) => sum + count)
    expect(result.moves.flatMap(addedReplicas).length).toBeLessThan((1.5 * replicas * shape.empty) / shape.brokers)
    expect(execute(withNoise(random, result, 0.2), { balance: 'coarse' }).moves).toEqual([])
  })
})
