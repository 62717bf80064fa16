import { Kafka } from '@ottla/client'
import { startKafka } from '@ottla/testing'
import { expect, test } from 'vitest'
import { restore } from './restore.ts'
import type { SavedState } from './saved-state.ts'

test('waits for the end of a transaction that has written to the changelog', async () => {
  await using server = await startKafka({ topics: ['app-counts-changelog'] })
  await using kafka = new Kafka({ brokers: server.brokers })
  const transaction = await kafka.producer({ transactionalId: 'before' }).beginTransaction()
  await transaction.send('app-counts-changelog', { key: 'EU', value: '7' })

  const found: string[] = []
  const marks: number[] = []
  const saved = {
    restored: (_topic: string, _partition: number, offset: number) => void marks.push(offset),
    saveRestored: () => {},
    endRestore: () => {},
  }
  const store = { restore: ({ value }: { readonly value: Buffer | null }) => void found.push(String(value)) }
  const restoreAll = () =>
    restore(
      { partition: 0, stores: new Map([['counts', store]]), tables: new Map() },
      {
        kafka,
        applicationId: 'app',
        isolationLevel: 'read_committed',
        saved: saved as unknown as SavedState,
        metrics: { droppedRecords: 0, restoredRecords: 0 },
      },
    )
  const restored = restoreAll()
  // Enough time to end too early.
  await Promise.race([restored, new Promise((resolve) => setTimeout(resolve, 200))])
  expect(found).toEqual([])
  await transaction.commit()
  await restored
  expect(found).toEqual(['7'])
  // Now the changelog also has the marker of the transaction, with the offset 1.
  await restoreAll()
  expect(marks).toEqual([0, 1, 0, 1])
})
