import { silentLogger, sleep } from '@ottla/base'
import {
  batchNextOffset,
  createFetchResponsePartitionData,
  ErrorCode,
  type FetchRequest,
  type ListOffsetsRequest,
  ListOffsetsRequestType,
} from '@ottla/protocol'
import { expect, it, onTestFinished } from 'vitest'
import type { BrokerPeers } from '../cluster/broker-peers.ts'
import { batch, makeDisk, registration, TOPIC_ID } from '../replication/partition.test-support.ts'
import { StateTopicReader } from './state-topic-reader.ts'

const VALUES = ['first', 'second', 'third']
const batchAt = (baseOffset: number): Buffer => batch([VALUES[baseOffset]!], { baseOffset })

function corrupted(bytes: Buffer): Buffer {
  // The last byte is the header count, and the value precedes it.
  bytes.write('?', bytes.length - 2)
  return bytes
}

/** Follows a single partition whose leader serves `leader.batches`. */
function follow(leader: { batches: Buffer[]; lostEpoch?: number }, isCompacted = false) {
  const { clock } = makeDisk()
  const respond = async (_brokerId: number, type: unknown, request: unknown): Promise<unknown> => {
    await sleep(clock, 100)
    const success = { partitionIndex: 0, errorCode: ErrorCode.NONE }
    if (type === ListOffsetsRequestType) {
      const isEarliest = (request as ListOffsetsRequest).topics[0]!.partitions[0]!.timestamp === -2n
      return { topics: [{ partitions: [{ ...success, offset: isEarliest ? 0 : VALUES.length }] }] }
    }
    const { fetchOffset, lastFetchedEpoch } = (request as FetchRequest).topics[0]!.partitions[0]!
    const records = leader.batches.filter((bytes) => batchNextOffset(bytes, 0) > fetchOffset)
    const divergingEpoch = { epoch: -1, endOffset: lastFetchedEpoch === leader.lostEpoch ? 0 : -1, unknownTags: null }
    return {
      errorCode: ErrorCode.NONE,
      responses: [
        {
          partitions: [
            createFetchResponsePartitionData({ ...success, lastStableOffset: VALUES.length, records, divergingEpoch }),
          ],
        },
      ],
    }
  }
  const topic = { name: '__remote_log_metadata', id: TOPIC_ID, partitions: new Map([[0, registration()]]) }
  const broker = { clock, metadata: { image: { topics: { topicById: () => topic } } } }
  const replayed: string[] = []
  const peers = { request: respond as BrokerPeers['request'] }
  const reader = new StateTopicReader(
    { ...broker, peers, logger: silentLogger },
    {
      topic,
      isCompacted,
      maxWaitMs: 1000,
      apply: ({ value }) => void replayed.push(String(value)),
      onProgress: () => {},
      onRewind: () => void replayed.splice(0),
    },
  )
  onTestFinished(() => reader.close())
  reader.update()
  return { clock, reader, replayed }
}

it.each([
  ['corrupt compacted', true, [batchAt(0), corrupted(batchAt(1)), batchAt(2)]],
  ['missing last', false, [batchAt(0)]],
  ['corrupt', false, [batchAt(0), corrupted(batchAt(1)), batchAt(2)]],
  ['missing', false, [batchAt(0), batchAt(2)]],
])('waits for an intact copy of a %s batch instead of skipping it', async (_, isCompacted, batches) => {
  const leader = { batches }
  const { clock, reader, replayed } = follow(leader, isCompacted)
  await clock.runFor(2000)
  expect(reader.isLoaded(0)).toBe(false)

  leader.batches = [0, 1, 2].map(batchAt)
  await clock.runFor(2000)
  expect(reader.isLoaded(0)).toBe(true)
  expect(replayed).toEqual(VALUES)
})

it('loads a compacted topic whose first and last records were removed', async () => {
  const { clock, reader, replayed } = follow({ batches: [batchAt(1)] }, true)
  await clock.runFor(2000)
  expect(reader.isLoaded(0)).toBe(true)
  expect(replayed).toEqual(['second'])
})

it('replays a log that was truncated and has grown back to the same length', async () => {
  const leader = { batches: [batch(VALUES, { leaderEpoch: 1 })] }
  const { clock, replayed } = follow(leader)
  await clock.runFor(2000)
  Object.assign(leader, { batches: [batch(['x', 'y', 'z'], { leaderEpoch: 2 })], lostEpoch: 1 })
  await clock.runFor(2000)
  expect(replayed).toEqual(['x', 'y', 'z'])
})
