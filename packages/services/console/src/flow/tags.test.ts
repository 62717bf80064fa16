import { Kafka } from '@ottla/client'
import { RegistryClient } from '@ottla/schema'
import { startKafka } from '@ottla/testing'
import { expect, it } from 'vitest'
import { serveConsole } from '../console.test-support.ts'

it('confirms the consumers of a tagged topic, and marks downstream nodes as possible', async () => {
  await using server = await startKafka({ registry: true, topics: ['people', 'adults', 'other'] })
  await using kafka = new Kafka({ brokers: server.brokers, logger: 'error' })
  const reads = { 'sql-adults-0123abcd': ['people', 'adults'], mail: ['adults'], unrelated: ['other'] }
  for (const [group, topics] of Object.entries(reads)) {
    for (const topic of topics) await kafka.admin().groups.commit(group, { topic, partition: 0, offset: 0 })
  }
  const fields = [
    { name: 'email', type: ['null', 'string'], 'confluent:tags': ['PII', 'SECRET'] },
    { name: 'name', type: 'string' },
  ]
  const body = {
    schema: JSON.stringify({ type: 'record', name: 'P', fields }),
    metadata: { tags: { '**.name': ['PII'] } },
    ruleSet: {
      domainRules: [{ name: 'hide', kind: 'TRANSFORM', mode: 'WRITEREAD', type: 'ENCRYPT', tags: ['SECRET'] }],
    },
  }
  for (const topic of ['people', 'no-topic']) {
    await new RegistryClient(server.registryUrl).call('POST', `/subjects/${topic}-value/versions`, body)
  }
  const url = await serveConsole(server.bootstrapServers, server.registryUrl)
  const tagged = [
    { field: 'P.email', isEncrypted: true },
    { field: 'P.name', isEncrypted: false },
  ]
  const stops = [
    { kind: 'topic', name: 'people', isKnown: true, fields: tagged },
    { kind: 'group', name: 'sql-adults-0123abcd', isKnown: true, from: ['people'] },
    { kind: 'topic', name: 'adults', isKnown: false, from: ['sql-adults-0123abcd'] },
    { kind: 'group', name: 'mail', isKnown: false, from: ['adults'] },
  ]
  await expect
    .poll(async () => await (await fetch(`${url}/api/flow/tags`)).json(), { timeout: 50_000 })
    .toMatchObject({ paths: [{ tag: 'PII', stops }, { tag: 'SECRET' }], flow: { gaps: [] } })
  const without = await fetch(`${await serveConsole(server.bootstrapServers)}/api/flow/tags`)
  expect(without.status).toBe(502)
})
