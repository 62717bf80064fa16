import { Kafka } from '@ottla/client'
import { startRegistry } from '@ottla/host'
import { messageNameOf, namedSchema, RegistryClient } from '@ottla/schema'
import { startKafka } from '@ottla/testing'
import { expect, it, onTestFinished } from 'vitest'
import { serveConsole } from '../console.test-support.ts'

it('does not guess among Protobuf messages while the topic cannot be read', async () => {
  const cluster = await startKafka({ brokers: 3 })
  await using kafka = new Kafka({ brokers: cluster.brokers, logger: 'error' })
  const connect = async (): Promise<Kafka> => new Kafka({ brokers: cluster.brokers, logger: 'error' })
  const registry = await startRegistry({ host: '127.0.0.1', port: 0, connect })
  onTestFinished(async () => {
    await registry.close()
    await cluster.stop()
  })
  const { topics } = kafka.admin()
  await topics.create({ name: 'orders', partitions: 3, replicationFactor: 1 })
  await cluster.broker(3).stop()
  const leaders = async () => (await topics.describe('orders'))[0]!.partitions.map(({ leader }) => leader)
  await expect.poll(leaders).toContain(-1)
  const partition = (await leaders()).findIndex((leader) => leader >= 0)
  const url = await serveConsole(cluster.bootstrapServers, registry.url)
  const schema = { schemaType: 'PROTOBUF', schema: 'syntax = "proto3"; message A {} message B {}' }
  const { id } = await new RegistryClient(registry.url).request(
    'registered',
    'POST',
    '/subjects/orders-value/versions',
    schema,
  )
  const body = JSON.stringify({ value: '{}', schemaId: id, partition })
  const headers = { 'content-type': 'application/json' }
  const response = await fetch(`${url}/api/topics/orders/records`, { method: 'POST', headers, body })
  expect(await response.text()).toContain("could not inspect the topic's records")
})

it("does not fall back to the first message if the registry fails to return the example's schema", async () => {
  const example = namedSchema(Buffer.of(0, 0, 0, 0, 1, 2, 2), null)
  await expect(messageNameOf(new RegistryClient('http://127.0.0.1:1'), example)).rejects.toThrow('registry')
})
