import { expect, it } from 'vitest'
import { durabilityWarning } from './durability-warning.ts'

const warningFor = (properties: object) => durabilityWarning({ properties: new Map(Object.entries(properties)) })

it('warns if a flush interval overrides fsync', () => {
  expect(warningFor({ 'log.flush.interval.ms': '1000' })).toContain('Remove log.flush.interval.ms')
  expect(warningFor({ 'log.flush.scheduler.interval.ms': '1000' })).toContain('Remove log.flush.scheduler')
  expect(warningFor({ 'log.flush.interval.messages': '2', 'ottla.durability': 'fsync' })).not.toBeNull()
})

it.each([
  {},
  { 'log.flush.interval.messages': '9223372036854775807' },
  { 'log.flush.interval.ms': '1000', 'log.flush.interval.messages': '1' },
  { 'log.flush.interval.ms': '1000', 'ottla.durability': 'interval' },
])('accepts %j', (properties) => {
  expect(warningFor(properties)).toBeNull()
})
