import { expect, it } from 'vitest'
import { batch } from '../replication/partition.test-support.ts'
import { append, partitionOf } from '../topics.test-support.ts'
import { AcknowledgeType } from './record-state.ts'
import { Member, startShareGroup } from './share-group.test-support.ts'

const { ACCEPT, RELEASE } = AcknowledgeType

it('counts unfinished records by their deliveries', async () => {
  const node = await startShareGroup()
  await append(node, 'orders', batch(['a', 'b', 'c', 'd']))
  await new Member(node, 'a').fetch()
  const { partitions } = node.broker.shares
  const sharePartition = partitions.find('workers', partitionOf(node, 'orders'))!
  void sharePartition.acknowledge('a', [{ first: 1, last: 2, types: [RELEASE, ACCEPT] }])
  await node.settle()
  expect(partitions.deliveries()).toEqual([
    { group: 'workers', topic: 'orders', partition: 0, deliveries: [{ deliveryCount: 1, acquired: 2, waiting: 1 }] },
  ])
  await new Member(node, 'b').fetch()
  expect(sharePartition.deliveries).toEqual([
    { deliveryCount: 1, acquired: 2, waiting: 0 },
    { deliveryCount: 2, acquired: 1, waiting: 0 },
  ])
})
