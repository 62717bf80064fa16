import type { Kafka } from 'ottla/client'
import { type Order, orders, payments } from './events.ts'

/** After a crash, an order can come again. So the bank gets its id, and must charge each id only once. */
export type Charge = (id: string, order: Order) => Promise<void>

export function payment(kafka: Kafka, charge: Charge): Promise<void> {
  const producer = kafka.producer()
  const consumer = kafka.consumer({
    groupId: 'payment',
    topics: [orders],
    autoOffsetReset: 'earliest',
    retry: { attempts: 1, delaysMs: [1000, 60_000], deadLetterTopic: 'payment.dead' },
  })
  return consumer.run({
    eachRecord: async ({ key: id, value: order }) => {
      if (id === null || order === null) return
      await charge(id, order)
      const { customer, cents } = order
      await producer.send(payments, { key: id, value: { customer, cents, paidAt: new Date() } })
    },
  })
}
