import type { Kafka } from 'ottla/client'
import { orders, reservations } from './events.ts'

/** Reserves the goods of each order exactly once: the reservation and the offset are in one transaction. */
export function inventory(kafka: Kafka): Promise<void> {
  const producer = kafka.producer({ transactionalId: 'inventory' })
  const consumer = kafka.consumer({
    groupId: 'inventory',
    topics: [orders],
    autoOffsetReset: 'earliest',
    autoCommit: false,
  })
  return consumer.run({
    eachRecord: ({ topic, partition, offset, key: id, value: order }) =>
      producer.transact(async (transaction) => {
        if (order !== null) await transaction.send(reservations, { key: id, value: order })
        await transaction.sendOffsets(consumer.groupMetadata, [{ topic, partition, offset: offset + 1 }])
      }),
  })
}
