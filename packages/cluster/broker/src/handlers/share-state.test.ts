/** The APIs of the share coordinator. The rules are in the scripts of `@ottla/coordinator`. */
import { shareCoordinatorKey } from '@ottla/coordinator'
import * as protocol from '@ottla/protocol'
import { expect, it } from 'vitest'
import { TestNode } from '../handler.test-support.ts'
import { makeTopic } from '../topics.test-support.ts'
import { findCoordinatorHandler } from './010-find-coordinator.ts'
import { initializeShareGroupStateHandler } from './083-initialize-share-group-state.ts'
import { readShareGroupStateHandler } from './084-read-share-group-state.ts'
import { writeShareGroupStateHandler } from './085-write-share-group-state.ts'
import { deleteShareGroupStateHandler } from './086-delete-share-group-state.ts'
import { readShareGroupStateSummaryHandler } from './087-read-share-group-state-summary.ts'

it('the state of a share group survives between the requests of brokers', async () => {
  const node = await TestNode.start({ 'share.coordinator.state.topic.replication.factor': '1' })
  await makeTopic(node, 'orders')
  const topicId = node.broker.metadata.image.topics.topic('orders')!.id
  const key = shareCoordinatorKey({ groupId: 'workers', topicId, partition: 0 })
  const find = protocol.createFindCoordinatorRequest({ keyType: 2, coordinatorKeys: [key] })
  await node.ask(findCoordinatorHandler, find, 6)

  const request = <P extends object>(partition: P) => ({
    groupId: 'workers',
    topics: [{ topicId, partitions: [partition], unknownTags: null }],
    unknownTags: null,
  })
  const results = (partition: object) => ({ results: [{ topicId, partitions: [{ partition: 0, ...partition }] }] })

  const initialize = protocol.createInitializeShareGroupStateRequestPartitionData({ stateEpoch: 1, startOffset: 5 })
  expect(await node.ask(initializeShareGroupStateHandler, request(initialize), 0)).toMatchObject(
    results({ errorCode: 0 }),
  )
  const stateBatches = [{ firstOffset: 6, lastOffset: 8, deliveryState: 2, deliveryCount: 1, unknownTags: null }]
  const write = protocol.createWriteShareGroupStateRequestPartitionData({
    stateEpoch: 1,
    startOffset: 5,
    deliveryCompleteCount: 3,
    stateBatches,
  })
  expect(await node.ask(writeShareGroupStateHandler, request(write), 1)).toMatchObject(results({ errorCode: 0 }))
  const read = protocol.createReadShareGroupStateRequestPartitionData({ leaderEpoch: 0 })
  expect(await node.ask(readShareGroupStateHandler, request(read), 0)).toMatchObject(
    results({ errorCode: 0, stateEpoch: 1, startOffset: 5, stateBatches }),
  )
  const summary = protocol.createReadShareGroupStateSummaryRequestPartitionData()
  expect(await node.ask(readShareGroupStateSummaryHandler, request(summary), 1)).toMatchObject(
    results({ errorCode: 0, startOffset: 5, deliveryCompleteCount: 3 }),
  )
  const deletion = protocol.createDeleteShareGroupStateRequestPartitionData()
  expect(await node.ask(deleteShareGroupStateHandler, request(deletion), 0)).toMatchObject(results({ errorCode: 0 }))
  expect(await node.ask(readShareGroupStateSummaryHandler, request(summary), 1)).toMatchObject(
    results({ errorCode: 0, startOffset: -1 }),
  )
})
