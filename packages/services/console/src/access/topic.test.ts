import type { Acl } from '@ottla/client'
import { expect, it } from 'vitest'
import type { TopicAccess } from '../api-types.ts'
import { topicAccess } from './topic.ts'

const RULE = { host: '*', permission: 'allow', resource: 'topic', pattern: 'literal', name: 'orders' } as const
const SETTINGS = { superUsers: new Set(['User:admin']), allowsWithoutAcl: true, controlResources: null }

/** A line for each entry, with the names of what is allowed. */
function lines({ users }: TopicAccess): string[] {
  return users.map(({ principal, host, ...verdicts }) =>
    [principal, host, ...Object.entries(verdicts).flatMap(([name, { isAllowed }]) => (isAllowed ? [name] : []))].join(
      ' ',
    ),
  )
}

it('combines prefixes, wildcards, denies, addresses and super users', () => {
  const denied: Acl = { ...RULE, principal: 'User:*', operation: 'write', permission: 'deny', host: '10.0.0.9' }
  const acls: Acl[] = [
    { ...RULE, principal: 'User:alice', operation: 'all', pattern: 'prefixed', name: 'ord' },
    { ...RULE, principal: 'User:bob', operation: 'read', permission: 'deny' },
    { ...RULE, principal: 'User:bob', operation: 'alter-configs', host: '10.0.0.1' },
    { ...RULE, principal: 'User:*', operation: 'read', name: '*' },
    denied,
    { ...RULE, principal: 'User:carol', operation: 'write', name: 'ord' },
    { ...RULE, principal: 'User:carol', operation: 'read', resource: 'group' },
  ]
  const access = topicAccess(acls, SETTINGS, 'orders')
  expect(lines(access)).toEqual([
    'User:admin * read write changeSettings addPartitions delete',
    'User:alice 10.0.0.9 read changeSettings addPartitions delete',
    'User:alice * read write changeSettings addPartitions delete',
    // The cluster has no ACL, so everyone has DELETE for it, which covers all topics.
    'User:bob 10.0.0.1 changeSettings delete',
    'User:bob * delete',
    'User:* * read delete',
  ])
  expect(access.users[1]!.write.rule).toBe(denied)
  expect(access.rules).toHaveLength(5)
})

it('allows everyone to use a topic only while it has no ACL', () => {
  const acls: Acl[] = [{ ...RULE, principal: 'User:alice', operation: 'describe' }]
  expect(lines(topicAccess(acls, SETTINGS, 'orders')).at(-1)).toBe('User:* * delete')
  expect(topicAccess(acls, SETTINGS, 'payments').users.at(-1)!.write).toMatchObject({
    isAllowed: true,
    reason: 'no rules for the resource',
  })
  expect(topicAccess(acls, null, 'payments').knowsSuperUsers).toBe(false)
})
