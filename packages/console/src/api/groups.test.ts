import { expect, it } from 'vitest'
import { openConsole } from '../console.test-support.ts'

async function post(url: string, body: object): Promise<unknown> {
  const headers = { 'content-type': 'application/json' }
  return await (await fetch(url, { method: 'POST', headers, body: JSON.stringify(body) })).json()
}

it('refuses an offset that it could only round', async () => {
  const { url, kafka } = await openConsole(['orders'])
  const offsets = [{ topic: 'orders', partition: 0, offset: '9007199254740993' }]
  expect(await post(`${url}/api/groups/billing/offsets`, { offsets })).toMatchObject({
    error: { code: 'INVALID_REQUEST' },
  })
  expect(await kafka.admin().groups.list()).toEqual([])
})

// In Kafka's request, the time -1 means the end.
it.each([-1, -3_600_000])('plans the first record for the time %i before 1970', async (time) => {
  const { url, kafka } = await openConsole(['orders'])
  await kafka.producer().send('orders', { value: 'a' })
  expect(await post(`${url}/api/groups/billing/plan`, { topics: ['orders'], time })).toMatchObject({
    offsets: [{ offset: '0' }],
  })
})
