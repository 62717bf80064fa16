/**
 * Runs a few seeds: the correct node keeps all invariants, the same seed gives the same run, and every planted bug is
 * found.
 *
 * @module-tag heavy
 */
import { readFileSync } from 'node:fs'
import { describe, expect, it } from 'vitest'
import { PLANTED_BUGS } from './planted.ts'
import { runSeed, type SeedResult } from './run-seed.ts'
import type { Swarm } from './swarm.ts'

interface PlantedSeed {
  readonly plant: string
  readonly seed: number
  readonly operations: number
  readonly invariant: string
}

/** The recorded seed of each planted bug. */
function plantedSeeds(): PlantedSeed[] {
  return JSON.parse(readFileSync(new URL('../testdata/planted.json', import.meta.url), 'utf8')) as PlantedSeed[]
}

/** One node, and a cluster. The stage `simulation` of `.ci/run` has longer runs of many more seeds. */
const SEEDS = [
  { seed: 1, operations: 600 },
  { seed: 21, operations: 300 },
]

describe('a node in a simulated world', () => {
  for (const options of SEEDS) {
    it(`seed ${options.seed}: no invariant is broken, and the second run is the same`, async () => {
      const first = await runSeed(options)
      expect(first.violations).toEqual([])
      expect(first.history.ops.length).toBeGreaterThanOrEqual(options.operations)
      const second = await runSeed(options)
      expect([second.hash, second.traceEvents]).toEqual([first.hash, first.traceEvents])
    })
  }

  it('a share group delivers each record until it is finished', async () => {
    const { violations, history } = await runSeed({
      seed: 2,
      operations: 400,
      swarm: { shape: '1', extraLoad: 'share-group' },
    })
    expect(violations).toEqual([])
    expect(history.of('acknowledge').length).toBeGreaterThan(0)
  })

  it('does something else with another seed', async () => {
    const [one, other] = [await runSeed({ seed: 1, operations: 50 }), await runSeed({ seed: 2, operations: 50 })]
    expect(one.hash).not.toBe(other.hash)
  })
})

/**
 * The node's code affects the run of a seed. After a change, the recorded seed may miss the bug, and one of the next
 * seeds finds it.
 */
const PLANTED_SEEDS = 20

/** The violations of the correct node. Many bugs share a run. */
const soundRuns = new Map<string, Promise<SeedResult>>()

function soundRun(seed: number, operations: number, swarm: Partial<Swarm>): Promise<SeedResult> {
  const key = JSON.stringify([seed, operations, { ...swarm, faults: [...(swarm.faults ?? [])] }])
  const run = soundRuns.get(key) ?? runSeed({ seed, operations, plant: { swarm } })
  soundRuns.set(key, run)
  return run
}

describe('planted bugs', () => {
  for (const { plant, seed: recorded, operations, invariant } of plantedSeeds()) {
    it(`${plant} is found by ${invariant}, and the correct node passes the same seed`, async () => {
      const { swarm } = PLANTED_BUGS[plant]!
      for (let seed = recorded; seed < recorded + PLANTED_SEEDS; seed++) {
        const broken = await runSeed({ seed, operations, plant: PLANTED_BUGS[plant]! })
        if (!broken.violations.some((violation) => violation.invariant === invariant)) continue
        expect((await soundRun(seed, operations, swarm ?? {})).violations).toEqual([])
        return
      }
      expect.unreachable(`no seed from ${recorded} to ${recorded + PLANTED_SEEDS - 1} finds it`)
    })
  }

  it('have a recorded seed each', () => {
    expect(plantedSeeds().map(({ plant }) => plant)).toEqual(Object.keys(PLANTED_BUGS))
  })
})
