import { ConfigResourceType, MetadataDelta, MetadataImage } from '@ottla/metadata'
import { createConfigRecord, createRemoveTopicRecord, createTopicRecord } from '@ottla/protocol'
import { describe, expect, it } from 'vitest'
import { TestNode } from '../handler.test-support.ts'
import { makeTopic } from '../topics.test-support.ts'
import { MetadataView } from './metadata-view.ts'

/** Creates an image whose last record has this offset. */
function imageAt(offset: number): MetadataImage {
  const delta = new MetadataDelta(MetadataImage.EMPTY)
  const record = createTopicRecord({ name: `topic-${offset}`, topicId: 'ZuH1bTDpQdGRAxe4S5-sdw' })
  delta.replay({ type: 'TopicRecord', version: 0, record })
  return delta.apply({
    lastContainedOffset: offset,
    lastContainedEpoch: 1,
    lastContainedLogTimeMs: 0,
    isOffsetBatchAligned: true,
  })
}

async function viewOf(committedMetadataOffset: () => number | Promise<number>) {
  const { broker, clock } = await TestNode.start()
  const view = new MetadataView({ config: broker.config, durability: 'os', clock, committedMetadataOffset })
  let isCaughtUp = false
  const begin = async (): Promise<void> => {
    await view.caughtUp()
    isCaughtUp = true
  }
  return { view, clock, begin, isCaughtUp: () => isCaughtUp }
}

describe('the metadata view', () => {
  it('waits until this node has all records that the quorum leader has committed', async () => {
    const asked: ((offset: number) => void)[] = []
    const { view, begin, isCaughtUp } = await viewOf(() => new Promise((resolve) => asked.push(resolve)))
    view.publish(imageAt(4), [])
    const done = begin()
    asked[0]!(8)
    await Promise.resolve()
    view.publish(imageAt(6), [])
    await new Promise((resolve) => setImmediate(resolve))
    expect(isCaughtUp()).toBe(false)
    view.publish(imageAt(7), [])
    await done
  })

  it('waits for at most half a minute, and stops waiting when the broker stops', async () => {
    const late = await viewOf(() => 5)
    const done = late.begin()
    await late.clock.runFor(29_000)
    expect(late.isCaughtUp()).toBe(false)
    await late.clock.runFor(1_000)
    await done
    const stopped = await viewOf(() => 5)
    const waiting = stopped.begin()
    await Promise.resolve()
    stopped.view.close()
    await waiting
  })

  it('parses the configs of a topic once for each change', async () => {
    const node = await TestNode.start()
    await makeTopic(node, 'orders', { configs: { 'min.insync.replicas': '3' } })
    const { metadata } = node.broker
    const before = metadata.topicConfig('orders')
    expect(before.minInsyncReplicas).toBe(3)
    expect(metadata.topicConfig('orders')).toBe(before)
    await makeTopic(node, 'other', { configs: { 'min.insync.replicas': '2' } })
    expect(metadata.topicConfig('orders')).toBe(before)
  })

  it('applies a broker-wide change to a topic that was deleted and recreated in one image', async () => {
    const node = await TestNode.start()
    await makeTopic(node, 'orders')
    const { id } = node.broker.metadata.image.topics.topic('orders')!
    const partition = node.log.find((entry) => entry.type === 'PartitionRecord')!
    const topicId = 'AuH1bTDpQdGRAxe4S5-sdw'
    await node.replay(
      { type: 'RemoveTopicRecord', version: 0, record: createRemoveTopicRecord({ topicId: id }) },
      { type: 'TopicRecord', version: 0, record: createTopicRecord({ name: 'orders', topicId }) },
      { ...partition, record: { ...partition.record, topicId } },
    )
    const change = {
      resourceType: ConfigResourceType.BROKER,
      resourceName: '',
      name: 'log.retention.ms',
      value: '9000000000',
    }
    await node.replay({ type: 'ConfigRecord', version: 0, record: createConfigRecord(change) })
    expect(node.broker.replicas.get(topicId, 0)!.log!.config.retentionMs).toBe(9_000_000_000)
  })
})
