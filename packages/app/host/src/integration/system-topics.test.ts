import { DEV_AUDIT_TOPIC, topicPolicy } from '@ottla/base/system-topics'
import { output, removeScratch, scratchDir } from '@ottla/cli/test-support'
import { Kafka, string, topic } from '@ottla/client'
import { startMirrorMaker } from '@ottla/connect/mirror-maker'
import { serveConsole } from '@ottla/console/test-support'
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

async function consumeWithRetriesAndShares(kafka: Kafka): Promise<void> {
  await kafka
    .admin()
    .configs.change({ type: 'group', name: 'workers' }, { set: { 'share.auto.offset.reset': 'earliest' } })
  const worker = kafka.shareConsumer({ groupId: 'workers', topics: ['orders'] })
  await worker.run({ eachRecord: () => worker.stop() })
  const retry = { attempts: 1, delaysMs: [50], deadLetterTopic: 'orders.dead' }
  const consumer = kafka.consumer({ groupId: 'billing', topics: ['orders'], autoOffsetReset: 'earliest', retry })
  await consumer.run({
    eachRecord: ({ attempt }) => {
      if (attempt === 1) throw new Error('retry')
      consumer.stop()
    },
  })
}

function mirrorMakerProperties(source: string, target: string): Record<string, string> {
  const factors = ['', 'checkpoints.topic.', 'heartbeats.topic.', 'offset-syncs.topic.']
  return {
    clusters: 'A, B',
    'A.bootstrap.servers': source,
    'B.bootstrap.servers': target,
    'A->B.enabled': 'true',
    'offset-syncs.topic.location': 'target',
    ...Object.fromEntries(factors.map((prefix) => [`${prefix}replication.factor`, '1'])),
  }
}

/** One topic for each feature, which proves that the feature ran. */
const EXPECTED = [
  'connect-status',
  '_ottla_mirrors',
  '_ottla_person_keys',
  '__remote_log_metadata',
  '__share_group_state',
  '_ottla_audit',
  '_ottla-console',
  'billing.retry.50',
  'heartbeats',
  'mm2-offset-syncs.A.internal',
  'A.checkpoints.internal',
]

it('every topic that a feature creates has an owner in the table of system topics', { timeout: 120_000 }, async () => {
  const topics = ['orders', 'totals', 'payments', 'orders.dead']
  await using source = await startKafka({ topics: ['remote'] })
  await using cluster = await startKafka({
    topics: [...topics, { name: 'history', configs: { 'remote.storage.enable': true } }],
    registry: true,
    connect: true,
    sql: true,
    gateway: true,
    mqtt: true,
    config: { 'ottla.audit.topic': DEV_AUDIT_TOPIC },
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
  await consumeWithRetriesAndShares(kafka)
  await fetch(`${await serveConsole(cluster.bootstrapServers)}/api/topics/orders/filters`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ name: 'large', filter: 'n > 1' }),
  })
  const properties = mirrorMakerProperties(source.bootstrapServers, cluster.bootstrapServers)
  await using _mirrorMaker = await startMirrorMaker(properties, { logger: 'error' })

  const userTopics = [...topics, 'history', 'remote', 'A.remote', 'A.heartbeats']
  const created = await vi.waitFor(
    async () => {
      const names = (await kafka.admin().topics.list({ internal: true })).map(({ name }) => name)
      expect(names).toContainEqual(expect.stringMatching(/-changelog$/))
      expect(EXPECTED.filter((name) => !names.includes(name))).toEqual([])
      return names.filter((name) => !userTopics.includes(name))
    },
    { timeout: 30_000 },
  )
  await kafka.admin().topics.create('_users')
  const shown = await output(...sql, 'show topics')
  expect(shown).toContain('_users')
  expect(shown).not.toMatch(/connect-|_ottla|_schemas|__|-changelog|-repartition/)
  expect(created.filter((name) => topicPolicy(name).owner === null)).toEqual([])
  expect(created.filter((name) => topicPolicy(name).prune !== 'keep')).toEqual([])
})
