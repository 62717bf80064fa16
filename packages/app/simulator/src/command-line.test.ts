import { describe, expect, it } from 'vitest'
import { parseCommandLine, type RunChoice, reproduceCommand, runOptionsOf, UsageError } from './command-line.ts'

/** The arguments that a shell passes for a printed command. */
function argumentsOf(command: string): string[] {
  return command.split(' ').slice(2)
}

describe('the command line', () => {
  it('that repeats a run gives the same options', () => {
    const choices: readonly RunChoice[] = [
      { operations: 600, cluster: null, clients: null, faults: null, plant: null },
      { operations: 75, cluster: '3+2', clients: 3, faults: ['crash', 'reset'], plant: 'lying-disk' },
      { operations: 10, cluster: '1', clients: 1, faults: [], plant: null },
    ]
    for (const choice of choices) {
      const parsed = parseCommandLine(argumentsOf(reproduceCommand(47, choice)))
      expect(parsed).toMatchObject({ ...choice, first: 47, last: 47, isSingleSeed: true })
      expect(runOptionsOf(47, parsed)).toEqual(runOptionsOf(47, choice))
    }
  })

  it('runs a range of seeds to its end, and otherwise stops after two minutes', () => {
    expect(parseCommandLine(['--seeds', '5..9'])).toMatchObject({ first: 5, last: 9, minutes: Infinity })
    expect(parseCommandLine([])).toMatchObject({ first: 1, last: Infinity, minutes: 2, jobs: 1, shrink: true })
    expect(parseCommandLine(['--seeds', '5..9', '--minutes', '1']).minutes).toBe(1)
  })

  it('refuses unknown options', () => {
    for (const args of [
      ['--seed', 'x'],
      ['--faults', 'flood'],
      ['--plant', 'none'],
      ['--cluster', '2'],
      ['--unknown'],
      ['--jobs', '-1'],
    ]) {
      expect(() => parseCommandLine(args)).toThrow(UsageError)
    }
  })
})
