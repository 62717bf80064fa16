import { expect, it } from 'vitest'
import { DataError, RuleFailedError } from '../errors.ts'
import { StageError, withoutSecrets } from './tolerance.ts'

const shown = (reason: Error): string => withoutSecrets(new StageError('TRANSFORMATION', reason)).message

it('redacts an error that only reads like a rule failure', () => {
  expect(shown(new DataError('the rule "secret" is not a number'))).not.toContain('secret')
})

it('shows a rule failure whatever its wording, also from another bundle', () => {
  expect(shown(new RuleFailedError('reworded'))).toBe('reworded')
  expect(shown(Object.assign(new Error('copied'), { name: 'DataError', code: 'RULE_FAILED' }))).toBe('copied')
})
