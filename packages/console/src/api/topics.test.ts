import { expect, it } from 'vitest'
import { openConsole } from '../console.test-support.ts'

it('also empties a partition that another program has just added', async () => {
  const { url, kafka } = await openConsole(['orders'])
  await fetch(`${url}/api/topics`)
  await kafka.admin().topics.addPartitions('orders', 2)
  await kafka.producer().send('orders', { value: 'a', partition: 1 })
  const headers = { 'content-type': 'application/json' }
  expect((await fetch(`${url}/api/topics/orders/records`, { method: 'DELETE', headers })).status).toBe(200)
  expect(await (await fetch(`${url}/api/topics/orders/export`)).text()).toBe('')
})
