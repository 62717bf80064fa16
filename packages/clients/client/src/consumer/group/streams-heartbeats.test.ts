import { startKafka } from '@ottla/testing'
import { expect, test, vi } from 'vitest'
import { groupCoordinator } from '../../engine/destination.ts'
import { Kafka } from '../../kafka.ts'
import type { SendToCoordinator } from './heartbeats.ts'
import type { MembershipOptions } from './membership.ts'
import { StreamsHeartbeats } from './streams-heartbeats.ts'

test('a member gets its tasks even if the response with them is lost', async () => {
  await using server = await startKafka({ topics: ['orders'] })
  await using kafka = new Kafka({ brokers: server.brokers })
  const subtopology = {
    subtopologyId: '0',
    sourceTopics: ['orders'],
    sourceTopicRegex: [],
    stateChangelogTopics: [],
    repartitionSinkTopics: [],
    repartitionSourceTopics: [],
    copartitionGroups: [],
    unknownTags: null,
  }
  const options = { rebalanceTimeoutMs: 60_000, clientRack: '' } as MembershipOptions
  const group = {
    subtopologies: [subtopology],
    processId: 'one',
    userEndpoint: null,
    onIncorrectlyPartitioned: () => {},
    onStandbyTasks: () => {},
  }
  const heartbeats = new StreamsHeartbeats(kafka.engine, options, group)
  const sendRequest: SendToCoordinator = (type, request) => kafka.engine.call(type, request, groupCoordinator('app'))
  const identity = { groupId: 'app', memberId: 'member', generationId: 0, groupInstanceId: null }
  const beat = async (): Promise<unknown> => {
    const { memberEpoch, target } = await heartbeats.send({ identity, topics: ['orders'], owned: [] }, sendRequest)
    identity.generationId = memberEpoch
    return target
  }
  const tasks = [{ topic: 'orders', partition: 0 }]
  await vi.waitFor(async () => expect(await beat()).toEqual(tasks), { timeout: 30_000 })
  expect(await beat()).toBeNull()
  heartbeats.reset()
  expect(await beat()).toEqual(tasks)
})
