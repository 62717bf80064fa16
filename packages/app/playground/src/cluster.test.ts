import { silentLogger } from '@ottla/base'
import { expect, it, onTestFinished } from 'vitest'
import { BOOTSTRAP, Cluster } from './cluster.ts'
import { createKafka } from './program.ts'

it('keeps a record when its only broker is killed and restarted', async () => {
  const { brokers, network } = new Cluster()
  onTestFinished(() => {
    for (const broker of brokers) broker.kill()
  })
  for (const broker of brokers) await broker.format()
  await Promise.all(brokers.map((broker) => broker.start()))
  await using kafka = createKafka(network.host('clients'), silentLogger, { brokers: BOOTSTRAP })
  await kafka.admin().topics.create({ name: 'orders', assignments: [[1]] })
  const producer = kafka.producer()
  await producer.send('orders', { value: 'before' })

  brokers[0]!.kill()
  await brokers[0]!.start()

  expect(await producer.send('orders', { value: 'after' })).toMatchObject({ offset: 1 })
})
