import { expect, it } from 'vitest'
import type { GroupPage, RebalanceList, Settings } from '../api-types.ts'
import { openConsole } from '../console.test-support.ts'

async function post(url: string, body: object, method = 'POST'): Promise<unknown> {
  const headers = { 'content-type': 'application/json' }
  return await (await fetch(url, { method, headers, body: JSON.stringify(body) })).json()
}

it('rejects an offset that would lose precision', async () => {
  const { url, kafka } = await openConsole(['orders'])
  const offsets = [{ topic: 'orders', partition: 0, offset: '9007199254740993' }]
  expect(await post(`${url}/api/groups/billing/offsets`, { offsets })).toMatchObject({
    error: { code: 'INVALID_REQUEST' },
  })
  expect(await kafka.admin().groups.list()).toEqual([])
})

it('does not count records skipped by an offset reset as consumed', async () => {
  const { url, kafka } = await openConsole(['orders'])
  await kafka.producer().sendBatch('orders', [
    { value: 'a', partition: 0 },
    { value: 'b', partition: 0 },
  ])
  for (const offset of ['0', '2']) {
    await post(`${url}/api/groups/billing/offsets`, { offsets: [{ topic: 'orders', partition: 0, offset }] })
  }
  const { read, group } = (await (await fetch(`${url}/api/groups/billing`)).json()) as GroupPage
  expect([group.unread, read.filter(Boolean)]).toEqual(['0', []])
})

// In Kafka's request, the time -1 means the end.
it.each([-1, -3_600_000])('plans the first record for the time %i before 1970', async (time) => {
  const { url, kafka } = await openConsole(['orders'])
  await kafka.producer().send('orders', { value: 'a' })
  expect(await post(`${url}/api/groups/billing/plan`, { topics: ['orders'], time })).toMatchObject({
    offsets: [{ offset: '0' }],
  })
})

it.each(['classic', 'consumer', 'share'] as const)('sees a member join and leave a %s group', async (type) => {
  const { url, kafka } = await openConsole([{ name: 'orders', partitions: 2 }])
  const get = async <T>(path: string): Promise<T> => (await (await fetch(`${url}/api/groups${path}`)).json()) as T
  const newest = async (): Promise<unknown> =>
    (await get<Partial<RebalanceList>>('/billing/rebalances')).rebalances?.[0]
  const poll = { timeout: 50_000 }
  await get('')
  const options = { groupId: 'billing', topics: ['orders'] }
  const consumer = type === 'share' ? kafka.shareConsumer(options) : kafka.consumer({ ...options, groupProtocol: type })
  const running = consumer.run({ eachRecord: async () => {} })
  await expect
    .poll(async () => await get<GroupPage>('/billing'), poll)
    .toMatchObject({ state: 'Stable', members: [{ assigned: [{ topic: 'orders', partitions: [0, 1] }] }] })
  const { clientId } = (await get<GroupPage>('/billing')).members[0]!
  const { rebalances } = await get<RebalanceList>('/billing/rebalances')
  expect(rebalances.flatMap(({ joined }) => joined.names)).toEqual([clientId])
  await consumer.close()
  await running
  await expect.poll(newest, poll).toMatchObject({ left: { names: [clientId] }, members: 0, moved: 2 })
})

it('changes a setting of a group, and shows its origin', async () => {
  const { url } = await openConsole([])
  const name = 'share.auto.offset.reset'
  const change = async (body: object): Promise<unknown> =>
    ((await post(`${url}/api/groups/workers/settings`, body, 'PATCH')) as Settings).entries.find(
      (one) => one.name === name,
    )
  expect(await change({ set: { [name]: 'earliest' } })).toMatchObject({ value: 'earliest', origin: 'group' })
  expect(await change({ reset: [name] })).toMatchObject({ value: 'latest', origin: 'default' })
})
