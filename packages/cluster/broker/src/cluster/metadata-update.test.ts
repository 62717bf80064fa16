import { LEADER_RECOVERING, MetadataDelta, MetadataImage } from '@ottla/metadata'
import { createPartitionChangeRecord, createPartitionRecord, createTopicRecord } from '@ottla/protocol'
import { expect, it } from 'vitest'
import { TOPIC_ID as topicId } from '../replication/partition.test-support.ts'
import { MetadataUpdate } from './metadata-update.ts'

it('merges clean elections, but keeps an unclean one apart from the changes before and after it', () => {
  const creation = new MetadataDelta(MetadataImage.EMPTY)
  creation.getOrCreateTopics().addTopic(createTopicRecord({ name: 'orders', topicId }))
  creation.getOrCreateTopics().addPartition(createPartitionRecord({ topicId, partitionId: 0, replicas: [1, 2] }))
  let image = creation.apply(MetadataImage.EMPTY.provenance)
  const elect = (leader: number, leaderRecoveryState: number): [MetadataDelta, MetadataImage] => {
    const delta = new MetadataDelta(image)
    const record = createPartitionChangeRecord({ topicId, partitionId: 0, leader, leaderRecoveryState })
    delta.getOrCreateTopics().changePartition(record)
    image = delta.apply(image.provenance)
    return [delta, image]
  }

  const update = new MetadataUpdate(creation, image)
  expect(update.tryMerge(...elect(1, 0))).toBe(true)
  const unclean = elect(2, LEADER_RECOVERING)
  expect(update.tryMerge(...unclean)).toBe(false)
  expect(update.image.topics.partition(topicId, 0)!.leader).toBe(1)
  expect(new MetadataUpdate(...unclean).tryMerge(...elect(2, 0))).toBe(false)
})
