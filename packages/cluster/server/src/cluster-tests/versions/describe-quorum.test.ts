import { anyBroker } from '@ottla/client/internal'
import {
  createDescribeQuorumRequestPartitionData,
  createDescribeQuorumRequestTopicData,
  DescribeQuorumRequestType,
} from '@ottla/protocol'
import { expect, it } from 'vitest'
import { SimCluster } from '../cluster.test-support.ts'

it.each([0, 1, 2])('DescribeQuorum version %i lists voters that have directory ids', async (version) => {
  const cluster = await SimCluster.format(1, new Map([1, 2, 3].map((id) => [id, 'broker,controller'])))
  await cluster.startAll()
  const kafka = cluster.client()
  const partitions = [createDescribeQuorumRequestPartitionData({ partitionIndex: 0 })]
  const topics = [createDescribeQuorumRequestTopicData({ topicName: '__cluster_metadata', partitions })]
  const request = DescribeQuorumRequestType.create({ topics })
  const response = await cluster.clock.drive(
    kafka.engine.call(DescribeQuorumRequestType, request, anyBroker, { maxVersion: version }),
  )
  const { currentVoters } = response.topics[0]!.partitions[0]!
  expect(currentVoters.map(({ replicaId }) => replicaId).sort((a, b) => a - b)).toEqual([1, 2, 3])
  expect(response.nodes).toHaveLength(version < 2 ? 0 : 3)
  await cluster.clock.drive(kafka.close())
  await cluster.stopAll()
})
