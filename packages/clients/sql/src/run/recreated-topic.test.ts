import { Kafka } from '@ottla/client'
import { RegistryClient } from '@ottla/schema'
import { startKafka } from '@ottla/testing'
import { expect, it } from 'vitest'
import { parse } from '../language/statements.ts'
import { Script } from '../script.test-support.ts'

it('fails an aggregation whose topic is recreated between its history and its live records', async () => {
  await using server = await startKafka({ topics: ['events'] })
  await using kafka = new Kafka({ brokers: server.brokers, logger: 'error' })
  await using script = new Script({ kafka, registry: new RegistryClient('http://127.0.0.1:1') })
  await kafka.producer().send('events', { value: '{}' })
  const outcome = await script.execute(parse('select count(*) from events emit changes limit 2'))
  const caughtUp = async (): Promise<void> => {
    await kafka.admin().topics.delete('events')
    await kafka.admin().topics.create({ name: 'events', partitions: 1 })
    await kafka.producer().sendBatch('events', [{ value: '{}' }, { value: '{}' }])
  }
  const running =
    outcome.type === 'query' && outcome.query.run({ add: async () => {}, caughtUp }, new AbortController().signal)
  await expect(running).rejects.toMatchObject({ code: 'INCONSISTENT_TOPIC_ID' })
})
