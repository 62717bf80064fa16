import { SECURED, startCluster } from '@ottla/host/test-support'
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
