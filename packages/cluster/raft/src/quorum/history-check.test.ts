import { BatchBuilder, ErrorCode, type FetchResponsePartitionData } from '@ottla/protocol'
import { expect, it } from 'vitest'
import type { StoredLog } from '../stored-log.ts'
import { compareHistory, type HistoryComparison } from './history-check.ts'
import { fetchResponse } from './responses.ts'

function batch(baseOffset: number, leaderEpoch: number, value = 'ours'): Buffer {
  const builder = new BatchBuilder({ baseOffset, leaderEpoch })
  builder.append(0, null, Buffer.from(value))
  return builder.build()
}

const end = (epoch: number, endOffset: number) => ({ epoch, endOffset, unknownTags: null })

it.for<[string, HistoryComparison, Partial<FetchResponsePartitionData>]>([
  ['the same batch', 'same', { records: batch(10, 3) }],
  ['other content at the same position', 'different', { records: batch(10, 3, 'theirs') }],
  ['the batch at another offset', 'different', { records: batch(9, 3) }],
  ['the batch in an earlier epoch', 'different', { records: batch(10, 2) }],
  ['a batch of a later epoch', 'same', { records: batch(10, 4, 'theirs') }],
  ['no batch yet', 'same', {}],
  ['a shorter epoch', 'same', { divergingEpoch: end(3, 10) }],
  ['an epoch that ends before ours starts', 'different', { divergingEpoch: end(3, 9) }],
  ['no such epoch', 'different', { divergingEpoch: end(2, 10) }],
  ['a later snapshot', 'same', { snapshotId: end(4, 20) }],
  ['only an earlier snapshot', 'different', { snapshotId: end(4, 9) }],
  ['resigned', 'unknown', { errorCode: ErrorCode.NOT_LEADER_OR_FOLLOWER }],
])('judges the history of a leader that has %s as %s', async ([, verdict, data]) => {
  const readBytes = async () => ({ chunks: [batch(10, 3)] })
  const log = { epochs: [{ epoch: 3, startOffset: 10 }], flushedOffset: 11, readBytes } as unknown as StoredLog
  const response = fetchResponse({ leaderId: 2, leaderEpoch: 5, address: null }, 17, data)
  expect(await compareHistory(log, 'cluster', 5, async () => response)).toBe(verdict)
})
