import { SimClock } from '@ottla/io-sim'
import { expect, it, vi } from 'vitest'
import { ConfigError, DataError, RetriableError, RuleFailedError } from '../errors.ts'
import type { CommonConfig } from './connector-config.ts'
import type { TaskHost } from './task.ts'
import { ErrorTolerance, StageError, withoutSecrets } from './tolerance.ts'

const shown = (reason: Error): string => withoutSecrets(new StageError('TRANSFORMATION', reason)).message

it('redacts an error that only reads like a rule failure', () => {
  expect(shown(new DataError('the rule "secret" is not a number'))).not.toContain('secret')
})

it('shows a rule failure whatever its wording, also from another bundle', () => {
  expect(shown(new RuleFailedError('reworded'))).toBe('reworded')
  expect(shown(Object.assign(new Error('copied'), { name: 'DataError', code: 'RULE_FAILED' }))).toBe('copied')
})

it('logs how many records it has skipped, even without errors.log.enable', () => {
  const log = vi.fn()
  const config = { name: 'c', 'errors.tolerance': 'all' } as CommonConfig
  const tolerance = new ErrorTolerance({ logger: { log } } as unknown as TaskHost, config, () => {})
  for (let count = 0; count < 150; count++) tolerance.drop(new StageError('TASK_PUT', new Error('secret')), {})
  expect(log.mock.calls.map(([, , fields]) => fields as object)).toEqual(
    [1, 10, 100].map((skipped) => ({ connector: 'c', stage: 'TASK_PUT', skipped })),
  )
})

it('redacts a retriable error that does not come from a converter', () => {
  expect(shown(new RetriableError('deadlock on "secret"'))).not.toContain('secret')
})

it.each([
  ['a bug', new Error('bug')],
  ['a failed login', new StageError('VALUE_CONVERTER', new ConfigError('login'))],
  ['an outage', new StageError('VALUE_CONVERTER', new RetriableError('outage'))],
])('a stopping task with errors.tolerance=all drops no record because of %s', async (_, error) => {
  const config = { 'errors.tolerance': 'all', 'errors.retry.timeout': 0 } as CommonConfig
  const tolerance = new ErrorTolerance({ clock: new SimClock() } as unknown as TaskHost, config, () => {})
  await expect(tolerance.attempt(() => Promise.reject(error), {}, AbortSignal.abort())).rejects.toBe(error)
})
