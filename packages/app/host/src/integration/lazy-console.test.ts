import { Kafka } from '@ottla/client'
import { expect, it } from 'vitest'
import { ADMIN, ALICE, startBroker } from './users.test-support.ts'

const LIMIT = 'ottla.console.search.bytes.per.second'

it('all users share one limit for searches', async () => {
  const { node, http } = await startBroker({ [LIMIT]: '1', 'super.users': 'User:admin;User:alice;User:ANONYMOUS' })
  const brokers = [`127.0.0.1:${node.addresses.get('CLIENTS')!.port}`]
  const sasl = { mechanism: 'plain', username: 'admin', password: 'admin-secret' } as const
  await using kafka = new Kafka({ brokers, sasl, logger: 'error' })
  await kafka.producer().send('orders', { value: 'a book'.repeat(1000) })
  const topic = `http://127.0.0.1:${http!.port}/api/topics/orders`
  const get = async (path: string, headers: typeof ADMIN, signal: AbortSignal | null = null): Promise<string> =>
    await (await fetch(`${topic}/${path}`, { headers, signal })).text()
  // Alice's console is open and works before the limit is used up.
  expect(await get('records/0/0', ALICE)).toContain('"size":6000')
  expect(await get('records', ADMIN)).toContain('a book')
  // At one byte per second, that search is paid for after more than an hour.
  await expect(get('records', ALICE, AbortSignal.timeout(2000))).rejects.toMatchObject({ name: 'TimeoutError' })
})

it.each(['0', '-1', '50MB', '1.5', ''])('refuses the limit "%s"', async (value) => {
  await expect(startBroker({ [LIMIT]: value })).rejects.toThrow(/bytes.per.second.*expected a positive number of bytes/)
})
