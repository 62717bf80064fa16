import { ErrorCode } from '@ottla/protocol'
import { expect, it, vi } from 'vitest'
import { TestNode } from '../handler.test-support.ts'
import { makeTopic } from '../topics.test-support.ts'
import { BrokerShareStateStore } from './share-state-store.ts'

async function startWithRemoteCoordinator() {
  const node = await TestNode.start()
  for (const name of ['__share_group_state', 'orders']) await makeTopic(node, name, { leader: 2 })
  const { id, clock, logger, metadata, peers, replicas, autoTopics, coordinators } = node.broker
  const parts = { id, clock, logger, metadata, peers, replicas, autoTopics }
  const store = new BrokerShareStateStore({ ...parts, shareCoordinator: coordinators.shares })
  const topicId = node.broker.metadata.image.topics.topic('orders')!.id
  return { node, store, topicId }
}

it('returns an error if this broker cannot authenticate to another one', async () => {
  const { node, store, topicId } = await startWithRemoteCoordinator()
  node.broker.peers.request = () => Promise.reject(new Error('the password is wrong'))
  const deleted = await node.clock.drive(store.delete({ groupId: 'workers', topicId, partition: 0 }))
  expect(deleted.errorCode).toBe(ErrorCode.COORDINATOR_NOT_AVAILABLE)
  const end = await node.clock.drive(store.endOffset(topicId, 0))
  expect(end).toMatchObject({ errorCode: ErrorCode.LEADER_NOT_AVAILABLE })
})

it.for([
  [0, ErrorCode.NONE],
  [99, ErrorCode.UNKNOWN_TOPIC_OR_PARTITION],
] as const)(
  'waits for the coordinator to learn of partition %i only if it exists (KAFKA-19455)',
  async ([partition, expected]) => {
    const { node, store, topicId } = await startWithRemoteCoordinator()
    const response = (errorCode: number) => ({ results: [{ partitions: [{ errorCode }] }] })
    node.broker.peers.request = vi
      .fn()
      .mockResolvedValueOnce(response(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION))
      .mockResolvedValue(response(ErrorCode.NONE))
    const { errorCode } = await node.clock.drive(store.initialize({ groupId: 'workers', topicId, partition }, 1, 0))
    expect(errorCode).toBe(expected)
  },
)
