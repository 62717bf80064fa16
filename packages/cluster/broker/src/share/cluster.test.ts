/** The leader of a partition and the share coordinator are different brokers, and both of them die. */
import * as protocol from '@ottla/protocol'
import { expect, it } from 'vitest'
import { TestCluster } from '../cluster.test-support.ts'

const QUICK = {
  'replica.lag.time.max.ms': '2000',
  'replica.fetch.wait.max.ms': '500',
  'broker.session.timeout.ms': '3000',
  'broker.heartbeat.interval.ms': '500',
}
const GROUP = { groupId: 'workers', memberId: 'a' }
const ACCEPT = 1

it('records that are finished stay finished when the leader and the coordinator die', async () => {
  const cluster = await TestCluster.start(3, QUICK)
  await cluster.createTopic('__share_group_state', [3, 2])
  await cluster.createTopic('orders', [1, 2])
  for (const value of ['a', 'b', 'c']) expect(await cluster.produced(1, 'orders', value)).toBe(0)
  const { topicId } = cluster.partition(1, 'orders')
  const begin = protocol.createInitializeShareGroupStateRequestPartitionData({ stateEpoch: 0, startOffset: 0 })
  const initialized = await cluster.ask(3, protocol.InitializeShareGroupStateRequestType, {
    groupId: GROUP.groupId,
    topics: [{ topicId, partitions: [begin], unknownTags: null }],
    unknownTags: null,
  })
  expect(initialized.results[0]!.partitions[0]!.errorCode).toBe(0)

  /** Returns the offsets that the member gets from a broker in a new session. */
  const fetched = async (id: number): Promise<number[]> => {
    const partitions = [protocol.createShareFetchRequestFetchPartition()]
    const { responses } = await cluster.ask(
      id,
      protocol.ShareFetchRequestType,
      protocol.createShareFetchRequest({
        ...GROUP,
        maxWaitMs: 2000,
        minBytes: 1,
        maxBytes: 1 << 20,
        maxRecords: 100,
        batchSize: 100,
        topics: [protocol.createShareFetchRequestFetchTopic({ topicId, partitions })],
      }),
    )
    return responses.flatMap((topic) =>
      topic.partitions.flatMap(({ acquiredRecords }) =>
        acquiredRecords.flatMap(({ firstOffset: first, lastOffset: last }) =>
          Array.from({ length: last - first + 1 }, (_, at) => first + at),
        ),
      ),
    )
  }
  const accept = async (id: number, firstOffset: number, lastOffset: number): Promise<number> => {
    const batch = { firstOffset, lastOffset, acknowledgeTypes: [ACCEPT] }
    const partition = protocol.createShareAcknowledgeRequestAcknowledgePartition({
      acknowledgementBatches: [protocol.createShareAcknowledgeRequestAcknowledgementBatch(batch)],
    })
    const topics = [protocol.createShareAcknowledgeRequestAcknowledgeTopic({ topicId, partitions: [partition] })]
    const request = protocol.createShareAcknowledgeRequest({ ...GROUP, shareSessionEpoch: 1, topics })
    const { responses } = await cluster.ask(id, protocol.ShareAcknowledgeRequestType, request)
    return responses[0]!.partitions[0]!.errorCode
  }

  expect(await fetched(1)).toEqual([0, 1, 2])
  expect(await accept(1, 0, 1)).toBe(0)
  cluster.kill(1, { powerCut: true })
  await cluster.until('broker 2 leads the partition', () => cluster.partition(2, 'orders').isLeader)
  expect(await fetched(2)).toEqual([2])
  cluster.kill(3, { powerCut: true })
  expect(await accept(2, 2, 2)).toBe(0)
  expect(cluster.partition(2, '__share_group_state').isLeader).toBe(true)
  expect(await fetched(2)).toEqual([])
})
