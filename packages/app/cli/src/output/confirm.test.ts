import { Kafka } from '@ottla/client'
import { planTopicDeletion } from '@ottla/platform'
import { startKafka } from '@ottla/testing'
import { expect, it } from 'vitest'
import { confirmPlans } from './confirm.ts'

it('refuses to delete a topic that was recreated while the question was open', async () => {
  await using server = await startKafka({ topics: ['orders'] })
  await using kafka = new Kafka({ brokers: server.brokers, logger: 'error' })
  const { topics } = kafka.admin()
  await kafka.producer().send('orders', { value: 'a' })
  const confirmAfter = (change: (question: string) => Promise<unknown>) =>
    confirmPlans(['orders'], (name) => planTopicDeletion(kafka, name), false, change)
  await confirmAfter(async (question) => {
    expect(question).toBe('orders: Deletes the topic and 1 record')
    await kafka.producer().send('orders', { value: 'b' })
  })
  const recreate = async (): Promise<void> => {
    await topics.delete('orders')
    await topics.create({ name: 'orders' })
    await kafka.producer().send('orders', { value: 'c' })
  }
  await expect(confirmAfter(recreate)).rejects.toThrow('orders has changed since the question')
})
