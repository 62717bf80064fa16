import { Kafka } from '@ottla/client'
import { startKafka } from '@ottla/testing'
import { expect, test } from 'vitest'
import { KafkaStreams, StreamsBuilder, TimeWindows } from '../index.ts'
import { Codecs } from '../state/store-codec.ts'
import { windowKey } from '../state/window-store.ts'
import { Topology } from '../topology/topology.ts'
import { restore } from './restore.ts'
import type { ChangelogPosition, SavedState } from './saved-state.ts'

test('waits for the end of a transaction that has written to the changelog', async () => {
  await using server = await startKafka({ topics: ['app-counts-changelog'] })
  await using kafka = new Kafka({ brokers: server.brokers })
  const transaction = await kafka.producer({ transactionalId: 'before' }).beginTransaction()
  await transaction.send('app-counts-changelog', { key: 'EU', value: '7' })

  const found: string[] = []
  const checkpoints: number[] = []
  const saved = {
    restored: (_topic: string, _partition: number, { offset }: ChangelogPosition) => void checkpoints.push(offset),
    saveRestored: () => {},
    endRestore: () => {},
  }
  const store = { restore: ({ value }: { readonly value: Buffer | null }) => void found.push(String(value)) }
  const restoreAll = () =>
    restore(
      { partition: 0, stores: new Map([['counts', store]]), tables: new Map(), codecs: new Codecs(undefined) },
      {
        kafka,
        applicationId: 'app',
        topology: new Topology(),
        isolationLevel: 'read_committed',
        saved: saved as unknown as SavedState,
        metrics: { droppedRecords: 0, lateRecords: 0, unmatchedRecords: 0, restoredRecords: 0 },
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
  expect(checkpoints).toEqual([0, 1, 0, 1])
})

test('says what to change if the application no longer fits its changelogs', async () => {
  await using server = await startKafka({
    topics: [
      'clicks',
      'windows-counts-changelog',
      'format-counts-changelog',
      { name: 'wide-counts-changelog', partitions: 2 },
    ],
  })
  await using kafka = new Kafka({ brokers: server.brokers })
  // The store had no windows before.
  await kafka.producer().send('windows-counts-changelog', { key: 'EU', value: '7' })
  const builder = new StreamsBuilder()
  builder
    .stream('clicks')
    .groupByKey()
    .windowedBy(new TimeWindows({ sizeMs: 10 }))
    .count({ store: 'counts' })
  const run = async (applicationId: string): Promise<void> => {
    await using streams = new KafkaStreams(builder.build(), { kafka, applicationId })
    await streams.run()
  }
  await expect(run('windows')).rejects.toThrow(
    /"windows-counts-changelog" do not match .*ottla streams rebuild windows/,
  )
  // The store had another format before.
  await kafka.producer().send('format-counts-changelog', { key: windowKey(Buffer.from('EU'), 0, 0), value: '7' })
  await kafka.producer().send('clicks', { key: 'EU', value: '1', timestamp: 5 })
  await expect(run('format')).rejects.toThrow(
    'If you have changed the format of the store, run `ottla streams rebuild`',
  )
  await expect(run('wide')).rejects.toThrow(/partition count of store "counts" changed from 2 to 1/)
})

test('decodes a large changelog a bounded batch at a time', async () => {
  await using server = await startKafka({ topics: [{ name: 'app-rows-changelog', partitions: 1 }] })
  await using kafka = new Kafka({ brokers: server.brokers })
  await kafka.producer().sendBatch(
    'app-rows-changelog',
    Array.from({ length: 5000 }, (_, n) => ({ key: `${n}`, value: 'x' })),
  )
  const metrics = { droppedRecords: 0, lateRecords: 0, unmatchedRecords: 0, restoredRecords: 0 }
  // The metric advances after each batch.
  const batchStarts = new Set<number>()
  const stores = new Map([['rows', { restore: () => void batchStarts.add(metrics.restoredRecords) }]])
  await restore(
    { partition: 0, stores, tables: new Map(), codecs: new Codecs(undefined) },
    { kafka, applicationId: 'app', topology: new Topology(), isolationLevel: 'read_committed', saved: null, metrics },
  )
  expect(metrics.restoredRecords).toBe(5000)
  expect(batchStarts.size).toBeGreaterThanOrEqual(5)
})
