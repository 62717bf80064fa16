import { expect, it } from 'vitest'
import type { ResetPlan } from '../api-types.ts'
import { openConsole } from '../console.test-support.ts'

it('skips one record behind a transaction marker, unless the group has committed since the preview', async () => {
  const { url, kafka } = await openConsole([{ name: 'orders', partitions: 2 }])
  const producer = kafka.producer({ transactionalId: 'shop' })
  for (const value of ['good', 'bad', 'next']) {
    await producer.transact((transaction) => transaction.send('orders', { value, partition: 1 }))
  }
  const { groups } = kafka.admin()
  const commit = (offset: number) => groups.commit('billing', { topic: 'orders', partition: 1, offset })
  const post = (path: string, body: object): Promise<Response> => {
    const headers = { 'content-type': 'application/json' }
    return fetch(`${url}/api/groups/billing/${path}`, { method: 'POST', headers, body: JSON.stringify(body) })
  }
  const initial = (await (await post('plan', { topics: ['orders'], to: 'start' })).json()) as ResetPlan
  await commit(1)
  expect((await post('offsets', initial)).status).toBe(409)
  expect((await post('plan', { topics: ['orders'], to: 'skip' })).status).toBe(400)
  const plan = (await (await post('plan', { topics: ['orders'], partition: 1, to: 'skip' })).json()) as ResetPlan
  expect(plan.offsets).toEqual([{ topic: 'orders', partition: 1, before: '1', offset: '3' }])
  await commit(5)
  expect((await post('offsets', plan)).status).toBe(409)
  await commit(1)
  expect((await post('offsets', plan)).status).toBe(200)
  expect(await groups.committed('billing')).toMatchObject([{ partition: 1, offset: 3 }])
  await kafka.admin().topics.deleteRecords([{ topic: 'orders', partition: 1, offset: 4 }])
  expect(await (await post('plan', { topics: ['orders'], partition: 1, to: 'skip' })).text()).toContain('been deleted')
})

it('refuses to guess which record follows an aborted one, and does not count a marker as old lag', async () => {
  const { url, kafka } = await openConsole([{ name: 'orders', partitions: 2 }])
  const producer = kafka.producer({ transactionalId: 'shop' })
  await producer.transact((transaction) => transaction.send('orders', { value: 'a', partition: 0 }))
  const aborted = producer.transact(async (transaction) => {
    await transaction.send('orders', { value: 'b', partition: 1 })
    throw new Error('abort')
  })
  await expect(aborted).rejects.toThrow('abort')
  const { groups, offsets } = kafka.admin()
  await expect.poll(() => offsets.list('orders', 'end')).toMatchObject([{ offset: 2 }, { offset: 2 }])
  await groups.commit(
    'billing',
    [1, 0].map((offset, partition) => ({ topic: 'orders', partition, offset })),
  )
  expect((await groups.lag('billing', { time: true }))[0]).toMatchObject({ lag: 1, lagMs: 0 })
  const body = JSON.stringify({ topics: ['orders'], partition: 1, to: 'skip' })
  const request = { method: 'POST', headers: { 'content-type': 'application/json' }, body }
  expect(await (await fetch(`${url}/api/groups/billing/plan`, request)).text()).toContain('ABORTED_RECORD')
})
