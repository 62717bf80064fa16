import { expect, it } from 'vitest'
import { groupByCategory } from './categories.ts'
import { isChanged, originOf } from './origin.ts'
import { parseSettings, parseWithUnit } from './units.ts'

it('turns times and sizes with units into plain numbers', () => {
  expect(['3 days', '1.5h', '90 Min', '-1', '5000'].map((text) => parseWithUnit('retention.ms', text))).toEqual([
    '259200000',
    '5400000',
    '5400000',
    '-1',
    '5000',
  ])
  expect(['2 GB', '10MiB'].map((text) => parseWithUnit('segment.bytes', text))).toEqual(['2000000000', '10485760'])
  expect(parseWithUnit('broker.rack', '1a')).toBe('1a')
  expect(() => parseWithUnit('retention.ms', '3 months')).toThrow('retention.ms: invalid duration "3 months"')
  expect(() => parseWithUnit('retention.bytes', '3 days')).toThrow('invalid size')
})

it('reads one setting from each line', () => {
  expect(parseSettings(' retention.ms = 1 d\n\ncleanup.policy=compact,delete')).toEqual({
    'retention.ms': '86400000',
    'cleanup.policy': 'compact,delete',
  })
  expect(() => parseSettings('compact')).toThrow('name=value')
})

it('assigns every config to one category, including unknown configs', () => {
  const names = ['new.thing', 'offsets.retention.minutes', 'delete.retention.ms', 'ssl.protocol', 'retention.ms']
  expect(groupByCategory(names.map((name) => ({ name }))).map(([area, [one]]) => `${area}: ${one!.name}`)).toEqual([
    'Retention: retention.ms',
    'Compaction: delete.retention.ms',
    'Groups: offsets.retention.minutes',
    'Security: ssl.protocol',
    'Other: new.thing',
  ])
})

it.each([
  ['1', 'dynamic-default-broker', false, 'default'],
  ['2', 'dynamic-default-broker', true, 'all brokers'],
  ['1', 'topic', true, 'this topic'],
])('knows whether min.insync.replicas=%s from %s is a change', (value, origin, changed, words) => {
  const setting = { name: 'min.insync.replicas', value, origin }
  expect([isChanged(setting), originOf(setting)]).toEqual([changed, words])
})
