import { silentLogger, sleep } from '@ottla/base'
import type { BrokerPeers } from '@ottla/broker'
import { batch, makeDisk, registration, TOPIC_ID } from '@ottla/broker/test-support'
import { batchNextOffset, ErrorCode, type FetchRequest, ListOffsetsRequestType } from '@ottla/protocol'
import { expect, it, onTestFinished } from 'vitest'
import { TopicFollower } from './topic-follower.ts'

const VALUES = ['first', 'second', 'third']
const batchAt = (baseOffset: number): Buffer => batch([VALUES[baseOffset]!], { baseOffset })

function corrupted(bytes: Buffer): Buffer {
  // The last byte is the header count, and the value precedes it.
  bytes.write('?', bytes.length - 2)
  return bytes
}

/** Follows a single partition whose leader serves `leader.batches`. */
function follow(leader: { batches: Buffer[] }) {
  const { clock } = makeDisk()
  const respond = async (_brokerId: number, type: unknown, request: unknown): Promise<unknown> => {
    await sleep(clock, 100)
    const success = { partitionIndex: 0, errorCode: ErrorCode.NONE }
    if (type === ListOffsetsRequestType) return { topics: [{ partitions: [{ ...success, offset: VALUES.length }] }] }
    const { fetchOffset } = (request as FetchRequest).topics[0]!.partitions[0]!
    const records = leader.batches.filter((bytes) => batchNextOffset(bytes, 0) > fetchOffset)
    return { errorCode: ErrorCode.NONE, responses: [{ partitions: [{ ...success, records }] }] }
  }
  const topic = { name: '__remote_log_metadata', id: TOPIC_ID, partitions: new Map([[0, registration()]]) }
  const broker = { clock, metadata: { image: { topics: { topicById: () => topic } } } }
  const replayed: string[] = []
  const follower = new TopicFollower(broker, { request: respond as BrokerPeers['request'] }, silentLogger, TOPIC_ID, {
    replay: (value) => void replayed.push(value.toString()),
    moved: () => {},
  })
  onTestFinished(() => follower.close())
  follower.update()
  return { clock, follower, replayed }
}

it.each([
  ['corrupt', [batchAt(0), corrupted(batchAt(1)), batchAt(2)]],
  ['missing', [batchAt(0), batchAt(2)]],
])('waits for an intact copy of a %s batch instead of skipping it', async (_, batches) => {
  const leader = { batches }
  const { clock, follower, replayed } = follow(leader)
  await clock.runFor(2000)
  expect(follower.isLoaded(0)).toBe(false)

  leader.batches = [0, 1, 2].map(batchAt)
  await clock.runFor(2000)
  expect(follower.isLoaded(0)).toBe(true)
  expect(replayed).toEqual(VALUES)
})
