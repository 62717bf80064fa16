import { expect, it } from 'vitest'
import { Scene } from './scene.test-support.ts'

const record = { value: 'a' }
const batch = { topic: 'orders', messages: [record] }

const PRODUCERS: Record<string, (scene: Scene) => Promise<() => Promise<unknown>>> = {
  'an idempotent producer': async (scene) => {
    const producer = scene.client().producer()
    return () => producer.send('orders', record)
  },
  'a transactional producer': async (scene) => {
    const producer = scene.client().producer({ transactionalId: 't' })
    return () => producer.transact((transaction) => transaction.send('orders', record))
  },
  'an idempotent KafkaJS producer': async (scene) => {
    const producer = scene.kafkaJs().producer({ idempotent: true })
    await producer.connect()
    return () => producer.send(batch)
  },
  'a transactional KafkaJS producer': async (scene) => {
    const producer = scene.kafkaJs().producer({ transactionalId: 't' })
    await producer.connect()
    return async () => {
      const transaction = await producer.transaction()
      await transaction.send(batch).then(
        () => transaction.commit(),
        async (error: unknown) => {
          await transaction.abort()
          throw error
        },
      )
    }
  },
}

it.for(Object.keys(PRODUCERS))('%s continues in a recreated topic, which expects sequence 0', async (name) => {
  const scene = await Scene.start()
  const { clock, outside } = scene
  await scene.create('orders')
  const send = await clock.drive(PRODUCERS[name]!(scene))
  await clock.drive(send())
  await clock.drive(outside.admin().topics.delete('orders'))
  await scene.create('orders')
  const outcomes: string[] = []
  for (let count = 0; count < 3; count++) outcomes.push(await clock.drive(send().then(() => 'sent', String)))
  expect(outcomes).toEqual(['sent', 'sent', 'sent'])
})
