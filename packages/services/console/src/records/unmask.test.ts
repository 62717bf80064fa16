import { Kafka } from '@ottla/client'
import { MASKED, RegistryClient } from '@ottla/schema'
import { startKafka } from '@ottla/testing'
import { expect, it } from 'vitest'
import { serveConsole } from '../console.test-support.ts'

it('without a registry, masks the schemaless records of the topics that have a subject', async () => {
  await using server = await startKafka({ registry: true })
  await using kafka = new Kafka({ brokers: server.brokers })
  const schema = JSON.stringify({ properties: { email: { 'confluent:tags': ['PII'] } } })
  await new RegistryClient(server.registryUrl).register('people-value', 'JSON', schema, true)
  for (const topic of ['people', 'notes']) await kafka.producer().send(topic, { value: '{"email":"ada@"}' })
  const url = await serveConsole(server.bootstrapServers, undefined, undefined, undefined, {}, { registry: null })
  const exported = async (topic: string): Promise<string> => (await fetch(`${url}/api/topics/${topic}/export`)).text()
  expect(await exported('notes')).toContain('ada@')
  expect(await exported('people')).toContain(MASKED)
})
