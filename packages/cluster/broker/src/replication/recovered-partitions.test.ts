import { TRANSACTION_TOPIC } from '@ottla/base/system-topics'
import { LEADER_RECOVERING, type MetadataDelta, type TopicsDelta } from '@ottla/metadata'
import { ErrorCode } from '@ottla/protocol'
import { expect, it, vi } from 'vitest'
import { TestNode } from '../handler.test-support.ts'
import { bumpEpoch, makeTopic, partitionOf } from '../topics.test-support.ts'
import { RecoveredPartitions } from './recovered-partitions.ts'

async function elected(topic: string, leaderRecoveryState: number) {
  const node = await TestNode.start()
  await makeTopic(node, topic)
  const recorded = Promise.withResolvers<void>()
  vi.spyOn(node.broker.stateLossGuard, 'whenRecorded').mockReturnValue(recorded.promise)
  const send = vi.spyOn(node.broker.controller, 'send').mockResolvedValue({ errorCode: ErrorCode.NONE })
  const { topicId, registration } = partitionOf(node, topic)
  const leaders = [{ topic, topicId, partition: 0, registration: { ...registration, leaderRecoveryState } }]
  const topics: Partial<TopicsDelta> = { localChanges: () => ({ deletes: [], leaders, followers: [] }) }
  new RecoveredPartitions(node.broker).onMetadataUpdate({ topics } as MetadataDelta)
  await node.clock.settle()
  return { node, recorded, send }
}

it('reports a recovery, which shrinks the ISR to the leader, only after an unclean election', async () => {
  expect((await elected('orders', LEADER_RECOVERING)).send).toHaveBeenCalledOnce()
  expect((await elected('orders', 0)).send).not.toHaveBeenCalled()
})

it.for([false, true])(
  'the transaction state recovers once its loss is recorded (superseded: %s)',
  async (isSuperseded) => {
    const { node, recorded, send } = await elected(TRANSACTION_TOPIC, LEADER_RECOVERING)
    expect(send).not.toHaveBeenCalled()
    if (isSuperseded) await bumpEpoch(node, TRANSACTION_TOPIC)
    recorded.resolve()
    await node.clock.settle()
    expect(send).toHaveBeenCalledTimes(isSuperseded ? 0 : 1)
  },
)
