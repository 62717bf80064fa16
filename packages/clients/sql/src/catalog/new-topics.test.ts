import { Kafka } from '@ottla/client'
import { RegistryClient } from '@ottla/schema'
import { startKafka } from '@ottla/testing'
import { expect, it, onTestFinished } from 'vitest'
import { Script } from '../script.test-support.ts'

it('ends a statement only when every broker knows its topic', async () => {
  await using server = await startKafka({ brokers: 3 })
  await using kafka = new Kafka({ brokers: server.brokers })
  const script = new Script({ kafka, registry: new RegistryClient('http://127.0.0.1:1') })
  onTestFinished(() => script.close())
  await kafka.engine.refresh()
  // The broker that forwards the request must still reach the controller.
  const cut = server.network.cut(kafka.engine.metadata.controllerId === 3 ? 2 : 3, 'controller')
  setTimeout(() => cut.heal(), 1000)
  await script.run(
    "create stream a (n int) with (kafka_topic = 'a', value_format = 'json', partitions = 2, replicas = 1);",
  )
  for (const address of server.brokers) {
    await using own = new Kafka({ brokers: [address] })
    expect((await own.admin().topics.list()).map(({ name }) => name)).toContain('a')
  }
})
