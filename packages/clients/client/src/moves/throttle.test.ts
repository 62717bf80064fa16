import { startKafka } from '@ottla/testing'
import { expect, it } from 'vitest'
import { Kafka } from '../index.ts'
import { setThrottle } from './throttle.ts'

it('takes effect although another tool has left a rate on a broker', async () => {
  await using server = await startKafka()
  await using kafka = new Kafka({ brokers: server.brokers })
  const { configs } = kafka.admin()
  const [broker, key] = [{ type: 'broker', name: '1' }, 'leader.replication.throttled.rate'] as const
  const rate = async () => (await configs.describe(broker, { keys: [key] }))[0]!.entries[0]?.value
  await configs.change(broker, { set: { [key]: '900000000' } })
  await expect.poll(rate).toBe('900000000')
  await setThrottle(kafka.admin(), [], 1000)
  await expect.poll(rate).toBe('1000')
})
