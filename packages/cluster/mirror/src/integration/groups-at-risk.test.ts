import { Mirrors } from '@ottla/platform'
import { expect, it } from 'vitest'
import { addressOf, TwoClusters } from './mirror.test-support.ts'

async function startWithIdleGroup(): Promise<TwoClusters> {
  const two = await TwoClusters.start()
  await two.run(two.a.admin().topics.create('orders'))
  await two.write(two.a, 'orders', 'a')
  await two.run(two.a.admin().groups.commit('idle', { topic: 'orders', partition: 0, offset: 1 }))
  return two
}

it('a failover of a new mirror names the groups whose offsets have not followed their records', async () => {
  const two = await startWithIdleGroup()
  const { groups } = two.b.admin()
  const mirrors = new Mirrors(two.b)
  await two.run(mirrors.create('dr', { from: addressOf(1), topics: '.*' }))
  await two.until(({ leftBehind }) => leftBehind.length > 0)
  const { groupsAtRisk } = await two.run(mirrors.failover('dr'))
  expect(await two.run(groups.committed('idle'))).toEqual([])
  expect(groupsAtRisk).toEqual(['group idle: its offset in orders-0 is not copied yet'])
})

it.each(['failover', 'promote'] as const)('only a failover puts a running group at risk (%s)', async (how) => {
  const two = await startWithIdleGroup()
  void two.a.consumer({ groupId: 'totals', topics: ['orders'] }).run({ eachRecord: () => {} })
  await two.mirror({ groups: '.*' })
  await two.source.clock.runFor(15_000)
  if (how === 'failover') {
    two.source.kill(1)
    await two.source.clock.runFor(180_000)
  }
  const { groupsAtRisk } = await two.run(new Mirrors(two.b)[how]('dr'))
  expect(groupsAtRisk).toEqual(how === 'failover' ? ['group totals: it was active at the last contact'] : [])
})
