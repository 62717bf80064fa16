import type { Kafka } from '@ottla/client'
import { BatchBuilder, batchBaseOffset, type ProduceRequest } from '@ottla/protocol'
import { expect, it, vi } from 'vitest'
import type { Archive } from '../archive.ts'
import type { Chunk } from '../format.ts'
import { batchesOf } from '../work.ts'
import type { Cut } from './cut.ts'
import { PartitionRestore } from './partition-restore.ts'

/** Three chunks, each with two batches of two offsets. */
const CHUNKS = [0, 4, 8].map((from) => ({ from, to: from + 4 }))

it.each([
  { name: 'between the log start and the cut', start: 2, offset: 6, restored: 0, read: [0, 4], sent: [2, 4, 6] },
  { name: 'the whole batch at the cut', start: 4, offset: 5, restored: 0, read: [4], sent: [4, 6] },
  { name: 'the rest after an interruption', start: 0, offset: 8, restored: 6, read: [4], sent: [6, 8] },
  { name: 'only the marker after an interruption', start: 0, offset: 7, restored: 8, read: [4], sent: [8] },
  { name: 'nothing twice', start: 0, offset: 8, restored: 9, read: [4], sent: [] },
  { name: 'the end offset of an empty log', start: 20, offset: 20, restored: 0, read: [], sent: [19, 20] },
])('restores $name, and ends the open transaction', async ({ start, offset, restored, ...expected }) => {
  const read: number[] = []
  const sent: number[] = []
  const chunk = ({ from }: Chunk): Buffer[] => {
    read.push(from)
    return [from, from + 2].map((baseOffset) => new BatchBuilder({ baseOffset, lastOffsetDelta: 1 }).build())
  }
  const call = (_: unknown, { topicData }: ProduceRequest): void => {
    for (const batch of batchesOf(topicData[0]!.partitionData[0]!.records!)) sent.push(batchBaseOffset(batch, 0))
  }
  const deleteRecords = vi.fn()
  const kafka = { engine: { call }, admin: () => ({ topics: { deleteRecords } }) } as unknown as Kafka
  const cut = {
    log: { start, chunks: CHUNKS },
    offset,
    pending: [{ producerId: '7', epoch: 0, first: 0 }],
  } as unknown as Cut
  const at = { topic: 'orders', partition: 0 }
  await new PartitionRestore(kafka, at, 'id', restored).restore({ chunk } as unknown as Archive, cut, 0, () => {})
  expect([read, sent]).toEqual([expected.read, expected.sent])
  expect(deleteRecords.mock.calls).toEqual(start === 0 ? [] : [[{ ...at, offset: start }]])
})
