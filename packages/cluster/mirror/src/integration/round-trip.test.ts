import { MIRROR_STATUS_TOPIC } from '@ottla/base/system-topics'
import type { Acl, Kafka } from '@ottla/client'
import { beginReverse, Mirrors, planReverse, sharedGrantsKey, toAclReport } from '@ottla/platform'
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
    await two.run(new Mirrors(two.b).promote('dr'))
    await two.reverse()
    await two.run(new Mirrors(two.a).promote('dr'))
    await two.run(beginReverse(two.b, 'dr', await two.run(planReverse(two.a, two.b, 'dr')), { from: addressOf(1) }))
    await two.source.clock.runFor(10_000)
    await two.run(new Mirrors(two.b).resume('dr'))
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
  await two.run(new Mirrors(two.b).failover('dr'))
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

async function failOverWith(acls: readonly Acl[]): Promise<TwoClusters> {
  const two = await TwoClusters.start({ properties: { ...AUTHORIZER, 'super.users': 'User:ANONYMOUS' } })
  await two.run(two.a.admin().topics.create('orders'))
  await two.run(two.a.admin().groups.commit('workers', { topic: 'orders', partition: 0, offset: 0 }))
  await two.run(two.a.admin().acls.create(acls))
  await two.mirror({ acls: true, groups: '.*' })
  await two.source.clock.runFor(8000)
  const { leftBehind } = await two.run(new Mirrors(two.b).failover('dr'))
  expect(leftBehind.join()).not.toContain('no such group')
  return two
}

const EVE: Acl = { ...READ, principal: 'User:eve' }

it.each(['before', 'after'])('the old source loses the grants that are revoked %s a failback', async (when) => {
  const revoked: Acl[] = [EVE, { ...EVE, resource: 'group', name: 'workers' }]
  const unmirrored: Acl = { ...EVE, resource: 'transactional-id', operation: 'write' }
  const kept = [{ ...READ, principal: 'User:bob' }, unmirrored]
  const two = await failOverWith([...revoked, ...kept])
  if (when === 'after') await two.reverse()
  await two.source.clock.runFor(8000)
  await two.source.stop(1)
  for (const acl of revoked) await two.run(two.b.admin().acls.delete(acl))
  await two.run(two.source.start(1))
  if (when === 'before') {
    expect(await two.run(planReverse(two.b, two.a, 'dr'))).toMatchObject({ acls: { retained: [unmirrored] } })
    await two.reverse()
  }
  await two.run(new Mirrors(two.a).promote('dr'))
  expect(new Set(await two.run(two.a.admin().acls.list({})))).toEqual(new Set(kept))
})

it('a failback is refused while a pattern of the old source allows what was revoked', async () => {
  const two = await failOverWith([{ ...EVE, name: '*' }])
  await two.run(two.b.admin().acls.delete(EVE))
  await expect(two.reverse()).rejects.toThrow('User:eve read on topic orders')
  await two.run(two.a.admin().acls.create({ ...EVE, permission: 'deny' }))
  await two.reverse()
})

it('a promotion waits while a pattern of the old source allows what was revoked', async () => {
  const pattern: Acl = { ...EVE, name: 'ord', pattern: 'prefixed' }
  const two = await failOverWith([pattern])
  await two.reverse()
  await two.run(two.b.admin().acls.delete(EVE))
  const promotion = new Mirrors(two.a).promote('dr')
  await two.source.clock.runFor(20_000)
  expect((await two.run(new Mirrors(two.a).describe('dr'))).waitingFor).toContain('User:eve read on topic orders')
  await two.run(two.a.admin().acls.delete(pattern))
  await two.run(promotion)
  expect(await two.run(two.a.admin().acls.list({}))).toEqual([])
})

it('a grant that only the standby has ever had is kept, with a warning', async () => {
  const two = await failOverWith([{ ...READ, principal: 'User:bob' }])
  await two.run(two.a.admin().acls.create(EVE))
  await two.reverse()
  await two.until(({ warnings }) => warnings.join().includes('User:eve'), two.a)
  expect(await two.run(two.a.admin().acls.list({}))).toContainEqual(EVE)
})

it('the promotion of a failback waits for a group that has kept running with older offsets', async () => {
  const two = await TwoClusters.start()
  const { groups, topics } = two.a.admin()
  const mirrors = new Mirrors(two.a)
  await two.run(topics.create('orders'))
  await two.mirror({ groups: '.*' })
  const consumer = two.a.consumer({ groupId: 'totals', topics: ['orders'], autoCommit: false })
  void consumer.run({ eachRecord: () => {} })
  await two.run(new Mirrors(two.b).promote('dr'))
  await two.write(two.b, 'orders', 'counted')
  await two.run(two.b.admin().groups.commit('totals', { topic: 'orders', partition: 0, offset: 1 }))
  await two.reverse()
  const promotion = mirrors.promote('dr')
  await two.source.clock.runFor(20_000)
  expect((await two.run(mirrors.describe('dr'))).waitingFor).toContain('group totals')
  await two.run(consumer.close())
  await two.run(promotion)
  expect(await two.run(groups.committed('totals'))).toMatchObject([{ offset: 1 }])
})

const PAYROLL: Acl = { ...EVE, resource: 'group', name: 'payroll' }

async function addLocalApplication(two: TwoClusters, acls: readonly Acl[]): Promise<void> {
  await two.run(two.a.admin().topics.create('salaries'))
  await two.run(two.a.admin().groups.commit('payroll', { topic: 'salaries', partition: 0, offset: 0 }))
  await two.run(two.a.admin().acls.create(acls))
}

it('a forged report cannot make a failback delete the ACLs of other resources', async () => {
  const two = await failOverWith([EVE])
  const own: Acl[] = [
    PAYROLL,
    { ...PAYROLL, name: '*' },
    { ...EVE, name: 'salaries' },
    { ...EVE, pattern: 'prefixed', principal: 'User:bob' },
    { ...EVE, resource: 'cluster', name: 'kafka-cluster', operation: 'alter' },
  ]
  await addLocalApplication(two, own)
  const { id } = (await two.run(new Mirrors(two.b).stored())).links.get('dr')!
  const forged = { key: sharedGrantsKey(id), value: JSON.stringify(toAclReport(own)) }
  await two.run(two.b.producer().send(MIRROR_STATUS_TOPIC, forged))
  await two.reverse()
  expect(new Set(await two.run(two.a.admin().acls.list({})))).toEqual(new Set([EVE, ...own]))
})

it('the source of a failback cannot revoke the grants of a local group by using its name', async () => {
  const two = await failOverWith([EVE])
  await addLocalApplication(two, [PAYROLL])
  await two.reverse()
  await two.run(two.b.admin().groups.commit('payroll', { topic: 'orders', partition: 0, offset: 0 }))
  await two.run(two.b.admin().acls.create(PAYROLL))
  await two.source.clock.runFor(8000)
  await two.run(two.b.admin().acls.delete(PAYROLL))
  await two.source.clock.runFor(8000)
  expect(await two.run(two.a.admin().acls.list({}))).toContainEqual(PAYROLL)
  await two.until(({ warnings }) => warnings.join().includes('User:eve read on group payroll'), two.a)
})

it('a failback lists all topics that the old source has recreated', async () => {
  const two = await TwoClusters.start()
  const { topics } = two.a.admin()
  await two.run(topics.create(['counts', 'orders', 'sums']))
  await two.mirror()
  await two.run(new Mirrors(two.b).failover('dr'))
  await two.run(topics.delete(['counts', 'sums']))
  await two.run(topics.create(['counts', 'sums']))
  await expect(two.reverse()).rejects.toThrow(/ottla topic delete counts sums$/)
  await two.run(topics.delete(['counts', 'sums']))
  await two.reverse()
})
