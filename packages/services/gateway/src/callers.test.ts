import { Kafka } from '@ottla/client'
import { expect, it, onTestFinished } from 'vitest'
import { Callers } from './callers.ts'
import { SECURED, setUp } from './gateways.test-support.ts'

it('shares a client among the requests of a user, and closes an unused one when the pool is full', async () => {
  const { cluster, kafka } = await setUp({ config: SECURED })
  const callers = new Callers({
    connect: (given) => {
      const { name: username, password } = given as { name: string; password: string }
      return new Kafka({ brokers: cluster.brokers, sasl: { mechanism: 'plain', username, password }, logger: 'error' })
    },
    login: { attempt: (_name, _host, compare) => compare() },
    clock: kafka.engine.world.clock,
    checkMs: 60_000,
    maxCallers: 1,
  })
  onTestFinished(() => callers.close())
  const acquire = (name: string): ReturnType<Callers['acquire']> => callers.acquire({ name, password: 'secret' }, '')
  const [first, second] = await Promise.all([acquire('admin'), acquire('admin')])
  expect(second).toBe(first)
  first.release()
  await expect(acquire('bob')).rejects.toMatchObject({ code: 503 })
  second.release()
  expect((await acquire('bob')).id).toBe('user bob')
  expect(first.reason).not.toBeNull()
})
