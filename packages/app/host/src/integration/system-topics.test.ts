import { topicPolicy } from '@ottla/base/system-topics'
import { output, removeScratch, scratchDir } from '@ottla/cli/test-support'
import { Kafka, string, topic } from '@ottla/client'
import { RegistryClient } from '@ottla/schema'
import { avro } from '@ottla/schema/serdes'
import { startKafka } from '@ottla/testing'
import { afterEach, expect, it, vi } from 'vitest'

afterEach(() => {
  vi.unstubAllEnvs()
  removeScratch()
})

async function produceEncrypted(kafka: Kafka, registryUrl: string): Promise<void> {
  const fields = [
    { name: 'id', type: 'string' },
    { name: 'card', type: ['null', 'string'], 'confluent:tags': ['PII'] },
  ]
  const schema = JSON.stringify({ type: 'record', name: 'Payment', fields })
  const params = {
    'encrypt.kek.name': 'main',
    'encrypt.kms.type': 'local-kms',
    'encrypt.kms.key.id': 'id',
    'encrypt.person.field': 'id',
  }
  const ruleSet = { domainRules: [{ name: 'hide', type: 'ENCRYPT_PERSON', tags: ['PII'], params }] }
  await new RegistryClient(registryUrl).call('POST', '/subjects/payments-value/versions', { schema, ruleSet })
  const payments = topic('payments', { key: string(), value: avro(schema) })
  await kafka.producer().send(payments, { key: 'p', value: { id: 'ada', card: '4111' } })
}

it('every topic that a feature creates has an owner in the table of system topics', async () => {
  const topics = ['orders', 'totals', 'payments', 'orders.dead']
  await using source = await startKafka({ topics: ['remote'] })
  await using cluster = await startKafka({
    topics,
    registry: true,
    connect: true,
    sql: true,
    gateway: true,
    mqtt: true,
  })
  vi.stubEnv('OTTLA_BROKERS', cluster.bootstrapServers)
  vi.stubEnv('OTTLA_REGISTRY', cluster.registryUrl)
  const registry = { url: cluster.registryUrl, kms: { LOCAL_SECRET: 'for tests' } }
  await using kafka = new Kafka({ brokers: cluster.brokers, registry, logger: 'error' })

  await produceEncrypted(kafka, cluster.registryUrl)
  await fetch(`${cluster.connectUrl}/connectors`)
  await output('topic', 'catalog', 'orders', '--description', 'Paid orders')
  await kafka.producer().send('orders.dead', { value: '{"n":1}', headers: { '__streams.errors.topic': 'orders' } })
  await output('dlq', 'redrive', 'orders.dead', '--to-original', 'orders', '--yes')
  await output('backup', 'create', scratchDir())
  await output('mirror', 'create', 'dr', '--from', source.bootstrapServers, '--topics', 'remote', '--no-schemas')
  const sql = ['sql', '-X', `console.sql.url=${cluster.sqlUrl}`]
  await output(...sql, "create stream orders (n int) with (kafka_topic = 'orders', value_format = 'json')")
  await output(
    ...sql,
    "create table totals with (kafka_topic = 'totals') as select n, count(*) c from orders group by n",
  )

  const created = await vi.waitFor(
    async () => {
      const names = (await kafka.admin().topics.list({ internal: true })).map(({ name }) => name)
      expect(names).toContainEqual(expect.stringMatching(/-changelog$/))
      expect(names).toEqual(expect.arrayContaining(['connect-status', '_ottla_mirrors', '_ottla_person_keys']))
      return names.filter((name) => name !== 'remote' && !topics.includes(name))
    },
    { timeout: 30_000 },
  )
  expect(created.filter((name) => topicPolicy(name).owner === null)).toEqual([])
  expect(created.filter((name) => topicPolicy(name).prune !== 'keep')).toEqual([])
})
