// Turns transfers into entries. The entries and the offset of the transfers are one transaction: both are stored, or
// none of them. So each transfer is booked exactly once, also if this process or a broker dies in between.
import type { Kafka } from 'ottla/client'
import { type Entry, entries, type Transfer, transfers } from './bank.ts'

/** Books transfers until the signal aborts. Each running bookkeeper needs its own name. */
export async function keepBooks(kafka: Kafka, name: string, signal: AbortSignal): Promise<void> {
  while (!signal.aborted) {
    try {
      await bookAll(kafka, name, signal)
    } catch (error) {
      // The transaction is aborted. The next consumer begins at the last committed offset, so it gets the same
      // transfers again.
      console.error(`${name} starts again: ${error instanceof Error ? error.message : String(error)}`)
    }
  }
}

async function bookAll(kafka: Kafka, name: string, signal: AbortSignal): Promise<void> {
  await using producer = kafka.producer({ transactionalId: name })
  await using consumer = kafka.consumer({
    groupId: 'bookkeepers',
    topics: [transfers],
    autoOffsetReset: 'earliest',
    isolationLevel: 'read_committed',
    autoCommit: false,
    signal,
  })
  await consumer.run({
    eachBatch: async ({ topic, partition, records }) => {
      await producer.transact(async (transaction) => {
        await transaction.sendBatch(
          entries,
          records.flatMap(({ value }) => entriesFor(value!)).map((value) => ({ key: value.account, value })),
        )
        const next = { topic, partition, offset: records.at(-1)!.offset + 1 }
        await transaction.sendOffsets(consumer.groupMetadata, [next])
      })
    },
  })
}

function entriesFor({ id, from, to, amount }: Transfer): Entry[] {
  return [
    { transfer: id, account: from, amount: -amount },
    { transfer: id, account: to, amount },
  ]
}
