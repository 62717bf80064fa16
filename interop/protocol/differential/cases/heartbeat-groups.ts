// Consumer groups (KIP-848) and share groups (KIP-932), from the first heartbeat to the deletion of the group.
import { expect, vi } from 'vitest'
import type { Body, Conversation, Talk } from '../talk.ts'
import { coordinatorReady } from './groups.ts'

export const heartbeatGroups: Conversation = {
  name: 'heartbeat-groups',
  talk: async (talk) => {
    await coordinatorReady(talk)
    for (const version of talk.versions('ConsumerGroupHeartbeat')) await consumerGroup(talk, version)
    for (const version of talk.versions('ShareFetch')) await shareGroup(talk, version)
  },
}

const [ACCEPT, RELEASE, REJECT] = [1, 2, 3]

/** Otherwise the epochs would depend on timing. */
async function assignImmediately(talk: Talk, groupId: string, kind: 'consumer' | 'share'): Promise<void> {
  const configs = [{ name: `${kind}.assignment.interval.ms`, configOperation: 0, value: '0' }]
  await talk.quietly('IncrementalAlterConfigs', 1, {
    resources: [{ resourceType: 32, resourceName: groupId, configs }],
  })
  await talk.metadataBarrier()
}

async function consumerGroup(talk: Talk, version: number): Promise<void> {
  const groupId = `consumers-${version}`
  const topicId = await talk.topic(groupId, 2)
  await assignImmediately(talk, groupId, 'consumer')
  const join = {
    memberEpoch: 0,
    rebalanceTimeoutMs: 60_000,
    subscribedTopicNames: [groupId],
    serverAssignor: 'range',
    topicPartitions: [],
  }
  const steps: Readonly<Record<string, Body>> = {
    'an unknown group': { memberId: 'a', memberEpoch: 1 },
    'an unknown assignor': { ...join, memberId: 'a', serverAssignor: 'other' },
    'the first member': { ...join, memberId: 'a', instanceId: 'pod' },
    'an instance id in use': { ...join, memberId: 'c', instanceId: 'pod' },
    'a member that must wait': { ...join, memberId: 'b' },
    'a revocation': { memberId: 'a', memberEpoch: 2 },
    'its acknowledgement': { memberId: 'a', memberEpoch: 2, topicPartitions: [{ topicId, partitions: [0] }] },
    'the released partition': { memberId: 'b', memberEpoch: 3 },
    'a future epoch': { memberId: 'b', memberEpoch: 9 },
    'a temporary leave': { memberId: 'a', instanceId: 'pod', memberEpoch: -2 },
    'the return': { ...join, memberId: 'c', instanceId: 'pod' },
    'the replaced member': { memberId: 'a', instanceId: 'pod', memberEpoch: 3 },
    'a leave': { memberId: 'b', memberEpoch: -1 },
    'the last leave': { memberId: 'c', memberEpoch: -1 },
  }
  for (const [what, body] of Object.entries(steps)) {
    await talk.ask('ConsumerGroupHeartbeat', version, what, { groupId, ...body })
    await talk.ask('ConsumerGroupDescribe', version, `after ${what}`, { groupIds: [groupId, ''] })
  }
  await talk.quietly('DeleteGroups', 2, { groupsNames: [groupId] })
}

async function shareGroup(talk: Talk, version: number): Promise<void> {
  const groupId = `workers-${version}`
  const topicName = groupId
  const topicId = await talk.topic(topicName, 2)
  await talk.append(topicName, ['a', 'b', 'c', 'd'])
  await assignImmediately(talk, groupId, 'share')
  await shareCoordinatorReady(talk, groupId, topicId)
  const ask = (api: string, apiVersion: number, what: string, body: Body) =>
    talk.ask(api, apiVersion, `${groupId}: ${what}`, body)
  const member = { groupId, memberId: 'AAAAAAAAAAAAAAAAAAAAAg' }
  const limits = { maxWaitMs: 2000, minBytes: 1, maxBytes: 100_000, maxRecords: 10, batchSize: 10 }
  const fetch = (what: string, shareSessionEpoch: number, topics: Body[] = []) =>
    ask('ShareFetch', version, what, { ...member, ...limits, shareSessionEpoch, topics })
  const acknowledge = (what: string, shareSessionEpoch: number, acknowledgeTypes: number[]) => {
    const acknowledgementBatches = [{ firstOffset: 1, lastOffset: acknowledgeTypes.length, acknowledgeTypes }]
    const topics = [{ topicId, partitions: [{ partitionIndex: 0, acknowledgementBatches }] }]
    return ask('ShareAcknowledge', version, what, { ...member, shareSessionEpoch, topics })
  }
  const describe = async (what: string): Promise<void> => {
    await ask('ShareGroupDescribe', 1, what, { groupIds: [groupId, ''] })
    await ask('DescribeShareGroupOffsets', version - 1, what, { groups: [{ groupId, topics: null }] })
  }
  const partitions = [
    { partitionIndex: 0, startOffset: 1 },
    { partitionIndex: 1, startOffset: 0 },
  ]
  const offsets = { groupId, topics: [{ topicName, partitions }] }

  await ask('AlterShareGroupOffsets', 0, 'a new group', offsets)
  await describe('altered offsets')
  await ask('ShareGroupHeartbeat', 1, 'a join', { ...member, memberEpoch: 0, subscribedTopicNames: [topicName] })
  await ask('ShareGroupHeartbeat', 1, 'a future epoch', { ...member, memberEpoch: 9 })
  await ask('AlterShareGroupOffsets', 0, 'a group with members', offsets)
  await fetch('no session', 1)
  await fetch('an empty partition', 0, [{ topicId, partitions: [{ partitionIndex: 1 }] }])
  await fetch('an added partition', 1, [{ topicId, partitions: [{ partitionIndex: 0 }] }])
  await fetch('a wrong epoch', 9)
  await acknowledge('each type', 2, [RELEASE, ACCEPT, REJECT])
  await acknowledge('a released record', 3, [ACCEPT])
  await describe('records in flight')
  await fetch('a redelivery', 4)
  await acknowledge('the end of the session', -1, [ACCEPT])
  await ask('ShareGroupHeartbeat', 1, 'a leave', { ...member, memberEpoch: -1 })
  await ask('DeleteShareGroupOffsets', 0, 'an empty group', { groupId, topics: [{ topicName }] })
  await describe('deleted offsets')
  await talk.quietly('DeleteGroups', 2, { groupsNames: [groupId] })
}

async function shareCoordinatorReady(talk: Talk, groupId: string, topicId: string): Promise<void> {
  const topics = [{ topicId, partitions: [{ partition: 0 }, { partition: 1 }] }]
  await vi.waitFor(
    async () => {
      await talk.quietly('FindCoordinator', 6, { keyType: 2, coordinatorKeys: [`${groupId}:${topicId}:0`] })
      const summary = await talk.quietly('ReadShareGroupStateSummary', 0, { groupId, topics })
      expect(summary).toMatchObject({ results: [{ partitions: [{ errorCode: 0 }, { errorCode: 0 }] }] })
    },
    { timeout: 60_000, interval: 200 },
  )
}
