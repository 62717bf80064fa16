import { describe, expect, test } from 'vitest'
import { NEEDS, testFiles } from '../interop/harness/needs.ts'
import { OutsideProgramError } from '../interop/harness/process.ts'
import { costOf, select } from './select.ts'
import { BUDGET, type Stage, stages } from './stages.ts'
import { lineOf, type Report, reportIn, verdictOf } from './verdict.ts'

const names = (list: readonly Stage[]): string[] => list.map(({ name }) => name).sort()
const chosenFor = (paths: string[] | null, commit = 'a'): string[] =>
  names(select(stages, { commit, paths }, BUDGET).chosen)

describe('the stages', () => {
  test('each test file in interop has a stage and a list of needs', () => {
    expect(names(stages.filter(({ command }) => command === undefined))).toEqual(testFiles())
    expect(Object.keys(NEEDS).sort()).toEqual(testFiles())
  })

  test('a change of the docs runs only the core and the site', () => {
    expect(chosenFor(['docs/design.md'])).toEqual(['docs', 'long-tests', 'protocol/differential', 'simulation', 'test'])
  })

  test('a change of a package adds its stages', () => {
    const chosen = chosenFor(['packages/services/console/src/index.ts'])
    expect(chosen).toContain('console/console')
    expect(chosen).not.toContain('cluster/failover')
  })

  test('if everything is touched, each commit keeps the budget, and each stage gets its turn', () => {
    const eligible = names(stages.filter(({ when }) => when !== 'all'))
    const seen = new Set<string>()
    for (let commit = 0; commit < 200; commit++) {
      const { chosen, overBudget } = select(stages, { commit: String(commit), paths: null }, BUDGET)
      expect(chosen.reduce((sum, stage) => sum + costOf(stage), 0)).toBeLessThanOrEqual(BUDGET)
      expect(names([...chosen, ...overBudget])).toEqual(eligible)
      expect(chosenFor(null, String(commit))).toEqual(names(chosen))
      for (const { name } of chosen) seen.add(name)
    }
    expect([...seen].sort()).toEqual(eligible)
  })
})

describe('the verdict', () => {
  const report = (more: Partial<Report>): Report => ({
    passed: 0,
    failed: 0,
    skipped: 0,
    skipReasons: [],
    errors: [],
    ...more,
  })
  const outside = { name: new OutsideProgramError().name, where: 'start', message: 'no JVM' }
  const lost = { name: 'AssertionError', where: 'failover', message: 'a record is lost' }

  test('the last line with counts is the result', () => {
    expect(reportIn('1 passed, 1 failed\nseed 3 passed, 9 failed\n7 passed, 0 failed, 2 skipped\n')).toMatchObject({
      passed: 7,
      failed: 0,
      skipped: 2,
    })
  })

  test('a stage without counts or with a bad status has failed', () => {
    expect(verdictOf(reportIn('hello'), 0)).toMatchObject({ state: 'failed', failed: 1, mayRetry: false })
    expect(verdictOf(report({ passed: 3 }), 'SIGKILL')).toMatchObject({ state: 'failed', failed: 1, mayRetry: false })
    expect(verdictOf(report({ passed: 3, failed: 2 }), 0)).toMatchObject({ state: 'failed', failed: 2 })
  })

  test('a stage that checked nothing is skipped, with the reason', () => {
    expect(verdictOf(report({ skipped: 2, skipReasons: ['it needs root'] }), 0)).toMatchObject({
      state: 'skipped',
      notes: ['it needs root'],
    })
    expect(verdictOf(report({}), 0)).toMatchObject({ state: 'skipped', skipped: 1 })
  })

  test('only failures of outside programs allow a retry', () => {
    expect(verdictOf(report({ failed: 1, errors: [outside] }), 1).mayRetry).toBe(true)
    expect(verdictOf(report({ failed: 2, errors: [outside, lost] }), 1).mayRetry).toBe(false)
  })

  test('the last line names skipped tests only if there are any', () => {
    expect(lineOf([report({ passed: 2 }), report({ passed: 1, failed: 1 })])).toBe('3 passed, 1 failed')
    expect(lineOf([report({ passed: 2, skipped: 1 })])).toBe('2 passed, 0 failed, 1 skipped')
  })
})
