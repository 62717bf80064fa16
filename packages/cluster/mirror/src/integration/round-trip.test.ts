import type { Acl, Kafka } from '@ottla/client'
import { beginReverse, planReverse } from '@ottla/client/internal'
import { expect, it } from 'vitest'
import { addressOf, TwoClusters } from './mirror.test-support.ts'

const AUTHORIZER = { 'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer' }
const READ = {
  resource: 'topic',
  name: 'orders',
  pattern: 'literal',
  host: '*',
  operation: 'read',
  permission: 'allow',
} as const

it('revocations reach the standby after each round trip, and do not come back', async () => {
  const two = await TwoClusters.start({ properties: { ...AUTHORIZER, 'super.users': 'User:ANONYMOUS' } })
  const [a, b] = [two.a.admin(), two.b.admin()]
  const users = async (kafka: Kafka): Promise<string[]> =>
    (await two.run(kafka.admin().acls.list({}))).map(({ principal }) => principal.replace('User:', '')).sort()
  const eve: Acl = { ...READ, principal: 'User:eve', name: 'ord', pattern: 'prefixed' }
  const bob: Acl = { ...READ, principal: 'User:bob', resource: 'group', name: 'workers' }
  await two.run(a.topics.create('orders'))
  await two.write(two.a, 'orders', 'a')
  await two.run(a.groups.commit('workers', { topic: 'orders', partition: 0, offset: 1 }))
  await two.run(a.acls.create([eve, bob]))
  await two.run(b.acls.create({ ...READ, principal: 'User:local', name: 'reports' }))
  await two.mirror({ acls: true, groups: '.*' })
  await two.source.clock.runFor(8000)

  for (const [revoked, remaining] of [
    [eve, ['bob']],
    [bob, []],
  ] as const) {
    const before = await users(two.b)
    await two.run(b.mirrors.promote('dr'))
    await two.reverse()
    await two.run(a.mirrors.promote('dr'))
    await two.run(beginReverse(two.b, 'dr', await two.run(planReverse(two.a, two.b, 'dr')), { from: addressOf(1) }))
    await two.source.clock.runFor(10_000)
    await two.run(b.mirrors.resume('dr'))
    // The copies must not disappear while the new mirror starts.
    for (let step = 0; step < 20; step++) {
      await two.source.clock.runFor(400)
      expect(await users(two.b)).toEqual(before)
    }
    await two.run(a.acls.delete(revoked))
    await two.source.clock.runFor(5000)
    expect([await users(two.a), await users(two.b)]).toEqual([remaining, [...remaining, 'local']])
  }
})

it('the plan of a failback names what the operator is not allowed to see', async () => {
  const two = await TwoClusters.start({ properties: { ...AUTHORIZER, 'allow.everyone.if.no.acl.found': 'true' } })
  await two.run(two.a.admin().topics.create('orders'))
  await two.mirror()
  await two.run(two.b.admin().mirrors.failover('dr'))
  void two.a
    .producer({ transactionalId: 'hidden' })
    .transact((transaction) => transaction.send('orders', { value: '' }).then(() => new Promise(() => {})))
  await two.source.clock.runFor(3000)
  expect(await two.run(planReverse(two.b, two.a, 'dr'))).toMatchObject({ transactions: ['hidden'], unchecked: [] })

  const denial = { ...READ, principal: 'User:ANONYMOUS', operation: 'describe', permission: 'deny' } as const
  const onCluster = { ...denial, resource: 'cluster', name: 'kafka-cluster' } as const
  const acls: Acl[] = [
    { ...onCluster, operation: 'all', permission: 'allow' },
    onCluster,
    { ...denial, resource: 'transactional-id', name: 'hidden' },
  ]
  await two.run(two.a.admin().acls.create(acls))
  await two.source.clock.runFor(1000)
  expect(await two.run(planReverse(two.b, two.a, 'dr'))).toMatchObject({
    transactions: [],
    unchecked: [expect.stringContaining('DESCRIBE on the cluster'), expect.stringContaining('orders-0')],
  })
})
