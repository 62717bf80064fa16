import { expect, it } from 'vitest'
import { assessFeatures, assessOverrides, assessReplicaCount } from './assess-cluster.ts'

it.for<[Record<string, number>, RegExp]>([
  [{ 'metadata.version': 21, 'vendor.version': 0 }, /^$/],
  [{}, /^blocker .*KRaft/],
  [{ 'metadata.version': 1 }, /^blocker .*level 1,/],
  [{ 'metadata.version': 999 }, /^blocker .*level 999/],
  [{ 'metadata.version': 21, 'vendor.version': 1 }, /^blocker feature vendor.version/],
])('assesses the feature levels %j', ([levels, expected]) => {
  const findings = assessFeatures(new Map(Object.entries(levels)))
  expect(findings.map(({ kind, message }) => `${kind} ${message}`).join()).toMatch(expected)
})

it('reports topic configs that the controller would reject, and those that are hidden', () => {
  const overrides = { 'retention.ms': '1', 'vendor.tier': 'true', 'segment.bytes': '100', 'vendor.key': null }
  const findings = assessOverrides('topic', new Map(Object.entries(overrides)))
  expect(findings.map(({ kind }) => kind)).toEqual(['changed', 'changed', 'unchecked'])
})

it('reports a broker that would get no new partitions', () => {
  expect([29_999, 30_000].map((count) => assessReplicaCount(count).length)).toEqual([0, 1])
})
