import { describe, expect, it } from 'vitest'
import { parseCommandLine, type RunChoice, reproduceCommand, runOptionsOf } from './command-line.ts'
import { runSeed } from './run-seed.ts'
import { shrink } from './shrink.ts'

const FAILED: RunChoice = { operations: 2_000, cluster: null, clients: null, faults: null, plant: null }
const BREACH = [{ invariant: 'a', text: 'broken' }]

describe('shrinking', () => {
  it('finds the smallest run that breaks the same invariant', async () => {
    const drawn = { shape: '1' as const, clients: 9, faults: new Set(['crash', 'power-cut', 'reset'] as const) }
    const { choice, violations } = await shrink(FAILED, BREACH, drawn, async ({ operations, clients, faults }) => {
      if (operations < 100) return [{ invariant: 'another', text: 'does not count' }]
      return clients! >= 3 && faults!.includes('power-cut') ? BREACH : []
    })
    expect(choice).toMatchObject({ clients: 3, faults: ['power-cut'] })
    expect(choice.operations).toBeGreaterThanOrEqual(100)
    expect(choice.operations).toBeLessThan(150)
    expect(violations).toEqual(BREACH)
  })

  it('returns the failed run if no smaller run fails', async () => {
    let attempts = 0
    const drawn = { shape: '1' as const, clients: 2, faults: new Set(['crash'] as const) }
    const found = await shrink(FAILED, BREACH, drawn, async () => (attempts++, []), 4)
    expect(attempts).toBe(4)
    expect(found).toMatchObject({ choice: { ...FAILED, cluster: '1', clients: 2, faults: ['crash'] }, runs: 4 })
  })

  it('prints the command of a smaller run for a broken node', async () => {
    const failed: RunChoice = {
      operations: 600,
      cluster: '1',
      clients: null,
      faults: null,
      plant: 'acknowledged-before-flush',
    }
    const first = await runSeed(runOptionsOf(2, failed))
    const invariant = 'acknowledged-is-durable'
    const broken = first.violations.filter((violation) => violation.invariant === invariant)
    expect(broken).not.toEqual([])
    const attempt = async (choice: RunChoice) => (await runSeed(runOptionsOf(2, choice))).violations
    const { choice } = await shrink(failed, broken, first.swarm, attempt, 12)
    expect(choice.operations).toBeLessThan(failed.operations)
    const again = parseCommandLine(reproduceCommand(2, choice).split(' ').slice(2))
    const { violations } = await runSeed(runOptionsOf(2, again))
    expect(violations.map((violation) => violation.invariant)).toContain(invariant)
  })
})
