import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { bearer, SECURED, SECURED_WITH_OAUTH, startCluster } from '@ottla/host/test-support'
import { SimClock } from '@ottla/io-sim'
import { expect, it, onTestFinished } from 'vitest'
import { ClientPool, registryForCallers } from './client-pool.ts'

it('shares a client among the requests of a user, and closes an unused one when the pool is full', async () => {
  const { serviceOptions, kafka } = await startCluster({ config: SECURED })
  const pool = new ClientPool({ ...serviceOptions, clock: kafka.engine.world.clock, maxClients: 1 })
  onTestFinished(() => pool.close())
  const acquire = async (name: string) => (await pool.acquire({ name, password: 'secret' }, ''))!
  const [first, second] = await Promise.all([acquire('admin'), acquire('admin')])
  expect(second).toBe(first)
  expect(await pool.acquire({ name: 'admin', password: 'wrong' }, '')).toBeNull()
  first.release()
  await expect(acquire('bob')).rejects.toMatchObject({ status: 503 })
  second.release()
  expect((await acquire('bob')).id).toBe('user bob')
  expect(first.endReason).not.toBeNull()
})

it('ends a login that the cluster has not confirmed for a minute', async () => {
  const { serviceOptions, cluster } = await startCluster({ config: SECURED })
  const clock = new SimClock()
  const pool = new ClientPool({ ...serviceOptions, clock })
  onTestFinished(() => pool.close())
  const credentials = { name: 'bob', password: 'secret' }
  const caller = (await pool.acquire(credentials, ''))!
  await cluster.stop()
  await clock.runFor(59_000)
  expect(caller.endReason).toBeNull()
  await clock.runFor(1000)
  expect(caller.endReason).toMatchObject({ status: 503 })
  expect(pool.acquireExisting(credentials)).toBeNull()
})

it('charges all bearer tokens of a subject to one principal', async () => {
  const { serviceOptions, kafka } = await startCluster({ config: SECURED_WITH_OAUTH })
  const pool = new ClientPool({ ...serviceOptions, clock: kafka.engine.world.clock, maxClients: 4 })
  onTestFinished(() => pool.close())
  const acquire = async (subject: string, serial: number) =>
    (await pool.acquire({ bearer: bearer(subject, 4e9 + serial).authorization.split(' ')[1]! }, ''))!
  const first = await acquire('eve', 1)
  const second = await acquire('eve', 2)
  await expect(acquire('eve', 3)).rejects.toMatchObject({ status: 429 })
  expect(second.cpu).toBe(first.cpu)
  expect(second.id).not.toBe(first.id)
  second.release()
  expect((await acquire('eve', 3)).principal).toBe('Bearer:eve')
  expect((await acquire('bob', 1)).cpu).not.toBe(first.cpu)
})

it('a principal at its limit cannot evict the idle logins of others', async () => {
  const { serviceOptions, kafka } = await startCluster({ config: SECURED_WITH_OAUTH })
  const pool = new ClientPool({ ...serviceOptions, clock: kafka.engine.world.clock, maxClients: 4 })
  onTestFinished(() => pool.close())
  const acquire = async (subject: string, serial: number) =>
    (await pool.acquire({ bearer: bearer(subject, 4e9 + serial).authorization.split(' ')[1]! }, ''))!
  for (const serial of [1, 2]) await acquire('eve', serial)
  const idle = [await acquire('bob', 1), await acquire('carol', 1)]
  for (const caller of idle) caller.release()
  await expect(acquire('eve', 3)).rejects.toMatchObject({ status: 429 })
  expect(idle.map(({ endReason }) => endReason)).toEqual([null, null])
})

it.each([
  [undefined, `Basic ${btoa('bob:secret')}`],
  [true, 'Bearer service'],
])("a caller has the service's registry login only if it is shared: %s", async (shareRegistryLogin, expected) => {
  await using echo = createServer(({ headers }, response) => response.end(JSON.stringify(headers.authorization)))
  await new Promise<void>((resolve) => echo.listen(0, '127.0.0.1', resolve))
  const url = `http://127.0.0.1:${(echo.address() as AddressInfo).port}`
  const { serviceOptions, kafka } = await startCluster({ config: SECURED })
  const registry = { url: `${url},${url}`, authentication: { token: 'service' } }
  const pool = new ClientPool({ ...serviceOptions, clock: kafka.engine.world.clock, registry, shareRegistryLogin })
  onTestFinished(() => pool.close())
  const caller = await pool.acquire({ name: 'bob', password: 'secret' }, '')
  expect(await caller!.registry!.call('DELETE', '/subjects/orders-value')).toBe(expected)
})

it("callers keep the registry's trust store, but not the service's client certificate", () => {
  const url = 'https://registry'
  expect(registryForCallers({ url, tls: { ca: 'a', cert: 'b', key: 'c', pfx: 'd' } })).toEqual({
    url,
    tls: { ca: 'a' },
  })
})

it('ends a login whose credentials the cluster no longer accepts', async () => {
  const { serviceOptions } = await startCluster({ config: SECURED })
  const clock = new SimClock()
  const pool = new ClientPool({ ...serviceOptions, clock })
  onTestFinished(() => pool.close())
  const credentials = { name: 'bob', password: 'secret' }
  const caller = (await pool.acquire(credentials, ''))!
  // To the pool, this looks like a password change in the cluster.
  credentials.password = 'outdated'
  await clock.runFor(pool.revalidationIntervalMs)
  await expect.poll(() => caller.endReason, { timeout: 30_000 }).toMatchObject({ status: 401 })
})
