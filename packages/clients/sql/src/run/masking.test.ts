import { Kafka } from '@ottla/client'
import { RegistryClient } from '@ottla/schema'
import { startKafka } from '@ottla/testing'
import { expect, it } from 'vitest'
import { Script } from '../script.test-support.ts'

const TAGGED = JSON.stringify({ properties: { email: { 'confluent:tags': ['PII'] } } })
const unreachable = new RegistryClient({ url: 'registry', request: () => Promise.reject(new Error('it is down')) })

it('reads schemaless records without a registry only if the cluster shows that they have no subject', async () => {
  await using server = await startKafka({ registry: true })
  await using kafka = new Kafka({ brokers: server.brokers })
  await new RegistryClient(server.registryUrl).register('people-value', 'JSON', TAGGED, true)
  for (const topic of ['people', 'notes']) await kafka.producer().send(topic, { value: '{"email":"a"}' })
  const select = async (topic: string, isRegistryConfigured: boolean): Promise<unknown> => {
    await using script = new Script({ kafka, registry: unreachable, isRegistryConfigured })
    return await script.run(`select email from ${topic}`)
  }
  expect(await select('notes', false)).toEqual([{ email: 'a' }])
  await expect(select('people', false)).rejects.toThrow('cannot determine the tags of people')
  await expect(select('notes', true)).rejects.toThrow('cannot determine the tags of notes')
})

it('needs a configured registry even without `_schemas`, because it may keep its schemas elsewhere', async () => {
  await using server = await startKafka()
  await using kafka = new Kafka({ brokers: server.brokers })
  await kafka.producer().send('people', { value: '{"email":"a"}' })
  await using script = new Script({ kafka, registry: unreachable, isRegistryConfigured: true })
  await expect(script.run('select email from people')).rejects.toThrow('cannot determine the tags')
})
