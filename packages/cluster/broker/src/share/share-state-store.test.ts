import { ErrorCode } from '@ottla/protocol'
import { expect, it } from 'vitest'
import { TestNode } from '../handler.test-support.ts'
import { makeTopic } from '../topics.test-support.ts'
import { BrokerShareStateStore } from './share-state-store.ts'

it('returns an error if this broker cannot authenticate to another one', async () => {
  const node = await TestNode.start()
  for (const name of ['__share_group_state', 'orders']) await makeTopic(node, name, { leader: 2 })
  node.broker.peers.request = () => Promise.reject(new Error('the password is wrong'))
  const { id, clock, logger, metadata, peers, replicas, autoTopics, coordinators } = node.broker
  const parts = { id, clock, logger, metadata, peers, replicas, autoTopics }
  const store = new BrokerShareStateStore({ ...parts, shareCoordinator: coordinators.shares })
  const topicId = node.broker.metadata.image.topics.topic('orders')!.id
  const deleted = await node.clock.drive(store.delete({ groupId: 'workers', topicId, partition: 0 }))
  expect(deleted.errorCode).toBe(ErrorCode.COORDINATOR_NOT_AVAILABLE)
  const end = await node.clock.drive(store.endOffset(topicId, 0))
  expect(end).toMatchObject({ errorCode: ErrorCode.LEADER_NOT_AVAILABLE })
})
