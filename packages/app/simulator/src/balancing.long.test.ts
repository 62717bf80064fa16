/** @module-tag heavy */
import { BalancerMoves } from '@ottla/controller/simulation'
import { afterEach, expect, it, vi } from 'vitest'
import { runSeed } from './run-seed.ts'

const RUN = { operations: 200, balancer: true }

afterEach(() => vi.restoreAllMocks())

async function violatedInvariants(): Promise<string[]> {
  const { violations } = await runSeed({ ...RUN, seed: 1, swarm: { faults: new Set(['crash']) } })
  return violations.map(({ invariant }) => invariant)
}

it.each([1, 2, 3])('the balancer keeps its invariants under the faults of seed %i', async (seed) => {
  expect((await runSeed({ ...RUN, seed })).violations).toEqual([])
})

it('finds moves that start without a throttle', async () => {
  vi.spyOn(BalancerMoves.prototype, 'records').mockReturnValue([])
  expect(await violatedInvariants()).toContain('balancer-moves-are-throttled')
})

it('finds a throttle that is left behind', async () => {
  const records = Reflect.get(BalancerMoves.prototype, 'records')
  vi.spyOn(BalancerMoves.prototype, 'records').mockImplementation(function (this: BalancerMoves) {
    return records.call(this).filter((entry) => entry.type !== 'ConfigRecord' || entry.record.value !== null)
  })
  expect(await violatedInvariants()).toContain('balancer-leaves-no-throttle')
})
