import { expect, it } from 'vitest'
import { openConsole } from '../console.test-support.ts'

it("refuses to start if it would take over, and later delete, somebody else's topic", async () => {
  const { url, kafka } = await openConsole(['demo-orders'])
  const request = { method: 'POST', headers: { 'content-type': 'application/json' }, body: '{}' }
  expect(await (await fetch(`${url}/api/demo`, request)).text()).toContain('these already exist: demo-orders')
  expect(await kafka.admin().topics.list()).toMatchObject([{ name: 'demo-orders' }])
})
