import type { Acl } from '@ottla/client'
import { expect, it } from 'vitest'
import { explainDecision } from './decide.ts'

const rule = (operation: Acl['operation'], more: Partial<Acl> = {}): Acl => ({
  resource: 'topic',
  name: 'orders',
  pattern: 'literal',
  principal: 'User:alice',
  host: '*',
  permission: 'allow',
  operation,
  ...more,
})
const question = {
  principal: 'User:alice',
  operation: 'describe',
  resource: 'topic',
  name: 'orders',
  host: null,
} as const

it.each<[string, Acl[], number | null]>([
  ['no rule', [], null],
  ['a rule for it', [rule('describe')], 0],
  ['a rule that includes it', [rule('create'), rule('read')], 1],
  ['a rule for everything', [rule('all', { principal: 'User:*', name: '*' })], 0],
  ['a rule that denies', [rule('describe'), rule('all', { permission: 'deny', name: 'ord', pattern: 'prefixed' })], 1],
  ['a rule that denies only reading', [rule('read', { permission: 'deny' }), rule('write')], 1],
  ['rules for others', [rule('read', { principal: 'User:bob' }), rule('read', { host: '10.0.0.1' })], null],
])('%s decides', (_, acls, index) => {
  expect(explainDecision(acls, null, question).rule).toBe(index === null ? null : acls[index])
})

it.each([
  ['10.1.2.3', 'deny'],
  ['10.1.0.0/16', 'deny'],
  ['10.0.0.0/7', 'allow'],
  ['11.0.0.1', 'allow'],
])('with a rule that denies the network 10.0.0.0/8, %s gets %s', (host, permission) => {
  const acls = [rule('all'), rule('all', { host: '10.0.0.0/8', permission: 'deny' })]
  expect(explainDecision(acls, null, { ...question, host }).rule?.permission).toBe(permission)
})

it.each(['create', 'delete'] as const)('%s for the cluster stops at control topics', (operation) => {
  const controlResources = { topics: new Set(['orders']), groups: new Set<string>() }
  const settings = { superUsers: new Set<string>(), allowsWithoutAcl: false, controlResources }
  const cluster = { resource: 'cluster', name: 'kafka-cluster' } as const
  const verdict = (name: string, ...more: Acl[]) =>
    explainDecision([rule(operation, cluster), ...more], settings, { ...question, operation, name })
  expect(verdict('other').isAllowed).toBe(true)
  expect(verdict('orders')).toMatchObject({ isAllowed: false, reason: 'no literal rule' })
  expect(verdict('orders', rule('write')).isAllowed).toBe(operation === 'create')
  expect(verdict('orders', rule('alter', cluster)).isAllowed).toBe(true)
})
