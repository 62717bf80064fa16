import { silentLogger } from '@ottla/base'
import { StreamsGroupHeartbeatRequestType, type StreamsGroupHeartbeatResponse } from '@ottla/protocol'
import { startKafka } from '@ottla/testing'
import { expect, it } from 'vitest'
import { Kafka } from '../index.ts'
import { Engine, groupCoordinator, nodeWorld } from '../internal.ts'

it('describes the group of a Kafka Streams application like other groups', async () => {
  const server = await startKafka({
    topics: [
      { name: 'large', partitions: 2 },
      { name: 'small', partitions: 1 },
    ],
  })
  await using kafka = new Kafka({ brokers: server.brokers })
  const engine = new Engine({ brokers: server.brokers }, nodeWorld({ logger: silentLogger }))
  const type = StreamsGroupHeartbeatRequestType
  const beat = async (body: Parameters<typeof type.create>[0]): Promise<StreamsGroupHeartbeatResponse> =>
    await engine.call(type, type.create({ groupId: 'app', memberId: 'm', ...body }), groupCoordinator('app'))
  const subtopology = {
    subtopologyId: '0',
    sourceTopics: ['large', 'small'],
    sourceTopicRegex: [],
    stateChangelogTopics: [],
    repartitionSinkTopics: [],
    repartitionSourceTopics: [],
    copartitionGroups: [],
    unknownTags: null,
  }
  const topology = { epoch: 0, subtopologies: [subtopology], unknownTags: null }
  const tasks = { activeTasks: [], standbyTasks: [], warmupTasks: [] }
  await beat({ rebalanceTimeoutMs: 60_000, processId: 'p', topology, ...tasks })

  const { groups } = kafka.admin()
  expect(await groups.list()).toMatchObject([{ groupId: 'app', type: 'streams', state: 'Stable' }])
  const [group] = await groups.describe('app')
  expect(group).toMatchObject({
    type: 'streams',
    protocolType: 'streams',
    state: 'Stable',
    members: [{ memberId: 'm' }],
  })
  expect(group!.members[0]!.assignment).toEqual([
    { topic: 'large', partition: 0 },
    { topic: 'large', partition: 1 },
    { topic: 'small', partition: 0 },
  ])
  expect(await groups.lag('app')).toHaveLength(3)
  await beat({ memberEpoch: -1 })
  expect(await groups.delete('app')).toEqual(['app'])
  engine.close()
  await server.stop()
})
