import { bearer, SECURED, SECURED_WITH_OAUTH, startCluster } from '@ottla/host/test-support'
import { SimClock } from '@ottla/io-sim'
import { expect, it, onTestFinished } from 'vitest'
import { ClientPool } from './client-pool.ts'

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
