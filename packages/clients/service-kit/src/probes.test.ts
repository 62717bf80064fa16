import { Kafka } from '@ottla/client'
import { SECURED, startCluster } from '@ottla/host/test-support'
import { expect, it } from 'vitest'
import { ReadinessProbe } from './probes.ts'

it('shares one request among concurrent probes, and is ready if a broker only rejects its login', async () => {
  const { cluster } = (await startCluster({ config: SECURED })).serviceOptions
  await using kafka = new Kafka({ ...cluster, sasl: { mechanism: 'plain', username: 'admin', password: 'old' } })
  const probe = new ReadinessProbe(kafka, kafka.engine.world.clock)
  const first = probe.notReady()
  expect(probe.notReady()).toBe(first)
  expect(await first).toBeNull()
})
