// Groups of Kafka Streams applications (KIP-1071): topologies of all kinds with good and bad topics, members that share
// tasks, and the admin requests for these groups.
import type { Body, Conversation, Talk } from '../talk.ts'
import { coordinatorReady } from './groups.ts'

export const streamsGroups: Conversation = {
  name: 'streams-groups',
  talk: async (talk) => {
    await coordinatorReady(talk)
    await talk.topic('sg-four', 4)
    await talk.topic('sg-two', 2)
    await topologies(talk)
    await refusals(talk)
    await lives(talk)
    await standbys(talk)
    await staticMembers(talk)
  },
}

interface Subtopology {
  readonly sources?: readonly string[]
  readonly sinks?: readonly string[]
  /** Repartition topics, with their numbers of partitions. 0: the broker decides. */
  readonly repartition?: Readonly<Record<string, number>>
  readonly changelogs?: Readonly<Record<string, number>>
  readonly together?: readonly Body[]
  readonly regex?: readonly string[]
}

const infos = (topics: Readonly<Record<string, number>> = {}): Body[] =>
  Object.entries(topics).map(([name, partitions]) => ({
    name,
    partitions,
    replicationFactor: 0,
    topicConfigs: [{ key: 'retention.ms', value: '-1' }],
  }))

function topology(subtopologies: readonly Subtopology[], epoch = 0): Body {
  return {
    epoch,
    subtopologies: subtopologies.map((one, i) => ({
      subtopologyId: String(i),
      sourceTopics: [...(one.sources ?? [])],
      sourceTopicRegex: [...(one.regex ?? [])],
      repartitionSinkTopics: [...(one.sinks ?? [])],
      repartitionSourceTopics: infos(one.repartition),
      stateChangelogTopics: infos(one.changelogs),
      copartitionGroups: [...(one.together ?? [])],
    })),
  }
}

const NO_TASKS: Body = { activeTasks: [], standbyTasks: [], warmupTasks: [] }

function joinBody(groupId: string, memberId: string, more: Body = {}): Body {
  const process = { processId: `process of ${memberId}`, clientTags: [] }
  return { groupId, memberId, memberEpoch: 0, rebalanceTimeoutMs: 60_000, ...NO_TASKS, ...process, ...more }
}

/** Without this, answers would depend on the time. */
async function quick(talk: Talk, groupId: string, more: Readonly<Record<string, string>> = {}): Promise<void> {
  const values = { 'streams.initial.rebalance.delay.ms': '0', 'streams.assignment.interval.ms': '0', ...more }
  const configs = Object.entries(values).map(([name, value]) => ({ name, configOperation: 0, value }))
  const resources = [{ resourceType: 32, resourceName: groupId, configs }]
  await talk.quietly('IncrementalAlterConfigs', 1, { resources, validateOnly: false })
  await talk.metadataBarrier()
}

const CASES: Readonly<Record<string, readonly Subtopology[]>> = {
  'one topic': [{ sources: ['sg-four'] }],
  'several topics': [{ sources: ['sg-two', 'sg-four'] }],
  'a topic that is missing': [{ sources: ['sg-missing', 'sg-four', 'sg-absent'] }],
  'many topics that are missing': [{ sources: ['sg-m5', 'sg-m4', 'sg-m3', 'sg-m2', 'sg-m1'] }],
  'no source topics': [{ changelogs: { 'sg-log': 0 } }],
  'no subtopologies': [],
  'topics with other numbers of partitions together': [
    {
      sources: ['sg-two', 'sg-four'],
      together: [{ sourceTopics: [0, 1], sourceTopicRegex: [], repartitionSourceTopics: [] }],
    },
  ],
  'a repartition topic that nobody writes': [{ sources: ['sg-two'], repartition: { 'sg-r0': 0 } }],
  'a loop': [{ repartition: { 'sg-r1': 0 }, sinks: ['sg-r1'] }],
  'a repartition topic with the wrong number of partitions': [
    { sources: ['sg-four'], sinks: ['sg-r2'] },
    {
      sources: ['sg-two'],
      repartition: { 'sg-r2': 3 },
      together: [{ sourceTopics: [0], sourceTopicRegex: [], repartitionSourceTopics: [0] }],
    },
  ],
  'repartition topics with different numbers of partitions': [
    { sources: ['sg-four'], sinks: ['sg-r3', 'sg-r4'] },
    {
      repartition: { 'sg-r3': 3, 'sg-r4': 5 },
      together: [{ sourceTopics: [], sourceTopicRegex: [], repartitionSourceTopics: [0, 1] }],
    },
  ],
  'a changelog that exists with another number of partitions': [{ sources: ['sg-four'], changelogs: { 'sg-two': 0 } }],
  'a changelog with a number of partitions': [{ sources: ['sg-four'], changelogs: { 'sg-log': 4 } }],
  'a pattern': [{ regex: ['sg-.*'] }],
  'an internal topic': [{ sources: ['__consumer_offsets'] }],
  'an invalid name': [{ sources: ['sg four', '..'] }],
}

async function topologies(talk: Talk): Promise<void> {
  let count = 0
  for (const version of talk.versions('StreamsGroupHeartbeat')) {
    for (const [what, subtopologies] of Object.entries(CASES)) {
      const groupId = `sg-topology-${count++}`
      await quick(talk, groupId)
      const body = joinBody(groupId, 'm', { topology: topology(subtopologies) })
      const response = await talk.ask('StreamsGroupHeartbeat', version, what, body)
      await talk.ask('StreamsGroupDescribe', version, what, { groupIds: [groupId], includeAuthorizedOperations: true })
      if (response?.['errorCode'] === 0) {
        await talk.quietly('StreamsGroupHeartbeat', version, { groupId, memberId: 'm', memberEpoch: -1 })
      }
    }
  }
}

async function refusals(talk: Talk): Promise<void> {
  const groupId = 'sg-refusals'
  await quick(talk, groupId)
  const right = topology([{ sources: ['sg-four'] }])
  const offsets = [{ subtopologyId: '0', partition: 0, offset: '5' }]
  const join = async (what: string, more: Body): Promise<void> => {
    await talk.ask('StreamsGroupHeartbeat', 1, what, joinBody(groupId, 'm', { topology: right, ...more }))
  }
  await join('without a group', { groupId: '' })
  await join('without a member', { memberId: '' })
  await join('without a topology', { topology: null })
  await join('without a timeout', { rebalanceTimeoutMs: -1 })
  await join('with tasks', { activeTasks: [{ subtopologyId: '0', partitions: [0] }] })
  await join('without tasks', { activeTasks: null, standbyTasks: null, warmupTasks: null })
  await join('with an empty rack', { rackId: '' })
  await join('with an empty instance', { instanceId: '' })
  await join('with task offsets', { taskOffsets: offsets })
  await join('with task end offsets', { taskEndOffsets: offsets })
  await join('with epoch -3', { memberEpoch: -3 })
  await join('with epoch 5 and a topology', { memberEpoch: 5 })
  await join('with epoch 5', { memberEpoch: 5, topology: null })
  await join('as a leaving member', { memberEpoch: -1, topology: null })
  await join('as it should be', {})
  await join('again', {})
  await join('with another topology', { topology: topology([{ sources: ['sg-two'] }]) })
  await join('with a later topology', { topology: topology([{ sources: ['sg-two'] }], 1) })
  const beat = async (what: string, more: Body): Promise<void> => {
    await talk.ask('StreamsGroupHeartbeat', 1, what, { groupId, memberId: 'm', memberEpoch: 2, ...more })
  }
  await beat('beats', {})
  await beat('beats as another member', { memberId: 'x' })
  await beat('beats with a later epoch', { memberEpoch: 9 })
  await beat('beats with an old epoch', { memberEpoch: 1 })
  await beat('beats with some tasks', { activeTasks: [] })
  await beat('beats with a task of an unknown subtopology', {
    ...NO_TASKS,
    activeTasks: [{ subtopologyId: '7', partitions: [0] }],
  })
  await beat('beats with an unknown task', { ...NO_TASKS, activeTasks: [{ subtopologyId: '0', partitions: [4] }] })
  await beat('beats with warm-up tasks', { ...NO_TASKS, warmupTasks: [{ subtopologyId: '0', partitions: [0] }] })
  // Later conversations list all groups. Without this, the state of the group would depend on the time.
  await talk.quietly('StreamsGroupHeartbeat', 1, { groupId, memberId: 'm', memberEpoch: -1 })
  const group = { groupId: 'sg-others' }
  await talk.quietly('OffsetCommit', 8, commitBody('sg-others', 'sg-four', '', -1))
  await talk.ask(
    'StreamsGroupHeartbeat',
    1,
    'joins a group with offsets',
    joinBody('sg-others', 'm', { topology: right }),
  )
  await talk.ask('ConsumerGroupHeartbeat', 1, 'to a streams group', {
    ...group,
    memberId: 'aaaaaaaaaaaaaaaaaaaaaQ',
    rebalanceTimeoutMs: 60_000,
    subscribedTopicNames: ['sg-four'],
    topicPartitions: [],
  })
  await talk.ask('DescribeGroups', 6, 'a streams group', { groups: ['sg-others'] })
  await talk.ask('ConsumerGroupDescribe', 1, 'a streams group', { groupIds: ['sg-others'] })
  await talk.ask('StreamsGroupDescribe', 1, 'unknown groups', { groupIds: ['sg-nobody', ''] })
  await talk.quietly('StreamsGroupHeartbeat', 1, { ...group, memberId: 'm', memberEpoch: -1 })
}

function commitBody(groupId: string, name: string, memberId: string, generationIdOrMemberEpoch: number): Body {
  const partitions = [{ partitionIndex: 0, committedOffset: '0' }]
  return { groupId, memberId, generationIdOrMemberEpoch, topics: [{ name, partitions }] }
}

/** Two members of a word count, and all that an administrator can do with their group. */
async function lives(talk: Talk): Promise<void> {
  const groupId = 'sg-life'
  await quick(talk, groupId)
  const words = topology([
    { sources: ['sg-two'], sinks: ['sg-words'] },
    { repartition: { 'sg-words': 0 }, changelogs: { 'sg-counts': 0 } },
  ])
  const endpoint = { userEndpoint: { host: 'here', port: 1234 } }
  const epochs: Record<string, number> = {}
  const beat = async (memberId: string, what: string, more: Body = {}): Promise<void> => {
    const body = { groupId, memberId, memberEpoch: epochs[memberId] ?? 0, ...more }
    const response = await talk.ask('StreamsGroupHeartbeat', 1, `${memberId} ${what}`, body)
    epochs[memberId] = Number(response?.['memberEpoch'])
  }
  const shown = async (what: string): Promise<void> => {
    await talk.ask('StreamsGroupDescribe', 1, what, { groupIds: [groupId], includeTopologyDescription: true })
    await talk.ask('ListGroups', 5, what, { statesFilter: [], typesFilter: ['streams'] })
  }
  await beat('a', 'joins', joinBody(groupId, 'a', { topology: words, ...endpoint }))
  await talk.ready('sg-words', 2)
  await talk.ready('sg-counts', 2)
  await beat('a', 'gets its tasks')
  await shown('one member')
  const tasks = (partitions: readonly number[]): Body => ({
    ...NO_TASKS,
    activeTasks: ['0', '1'].map((subtopologyId) => ({ subtopologyId, partitions: [...partitions] })),
  })
  await beat('a', 'has its tasks', tasks([0, 1]))
  await beat('b', 'joins', joinBody(groupId, 'b', { topology: words, ...endpoint, rackId: 'r' }))
  await shown('two members')
  await beat('a', 'must give up tasks')
  await shown('a member gives up tasks')
  await beat('a', 'gave up tasks', tasks([0]))
  await beat('b', 'gets tasks')
  await beat('a', 'goes on')
  await shown('two members with tasks')
  for (const version of [8, 9]) {
    for (const [what, memberId, epoch] of [
      ['a member', 'a', epochs['a']!],
      ['an old epoch', 'a', 1],
      ['nobody', '', -1],
      ['another member', 'x', 2],
    ] as const) {
      await talk.ask('OffsetCommit', version, `by ${what}`, commitBody(groupId, 'sg-two', memberId, epoch))
    }
  }
  const fetched = { groupId, topics: [{ name: 'sg-two', partitionIndexes: [0, 1] }] }
  await talk.ask('OffsetFetch', 9, 'of a streams group', {
    groups: [{ ...fetched, memberId: 'a', memberEpoch: epochs['a']! }],
  })
  await talk.ask('OffsetFetch', 9, 'with an old epoch', { groups: [{ ...fetched, memberId: 'a', memberEpoch: 1 }] })
  const offsets = { groupId, topics: [{ name: 'sg-two', partitions: [{ partitionIndex: 0 }] }] }
  await talk.ask('OffsetDelete', 0, 'of a running application', offsets)
  await talk.ask('DeleteGroups', 2, 'a running application', { groupsNames: [groupId] })
  await beat('a', 'asks all to stop', { shutdownApplication: true })
  await beat('b', 'must stop')
  await beat('a', 'leaves', { memberEpoch: -1 })
  await beat('b', 'leaves', { memberEpoch: -1 })
  await shown('a stopped application')
  await talk.ask('OffsetDelete', 0, 'of a stopped application', offsets)
  await talk.ask('DeleteGroups', 2, 'a stopped application', { groupsNames: [groupId] })
  await shown('a deleted group')
}

async function standbys(talk: Talk): Promise<void> {
  const groupId = 'sg-standby'
  await quick(talk, groupId, { 'streams.num.standby.replicas': '1' })
  const counter = topology([{ sources: ['sg-two'], changelogs: { 'sg-state': 0 } }])
  await talk.topic('sg-state', 2)
  const all = { ...NO_TASKS, activeTasks: [{ subtopologyId: '0', partitions: [0, 1] }] }
  const beat = async (memberId: string, what: string, more: Body): Promise<void> => {
    await talk.ask('StreamsGroupHeartbeat', 1, `${groupId} ${memberId} ${what}`, { groupId, memberId, ...more })
  }
  await beat('a', 'joins', joinBody(groupId, 'a', { topology: counter }))
  await beat('a', 'has its tasks', { memberEpoch: 2, ...all })
  await beat('b', 'joins', joinBody(groupId, 'b', { topology: counter }))
  await talk.ask('StreamsGroupDescribe', 1, groupId, { groupIds: [groupId] })
  for (const memberId of ['a', 'b']) await beat(memberId, 'leaves', { memberEpoch: -1 })
}

async function staticMembers(talk: Talk): Promise<void> {
  const groupId = 'sg-static'
  await quick(talk, groupId)
  const right = topology([{ sources: ['sg-four'] }])
  const instance = { instanceId: 'one' }
  const beat = async (what: string, memberId: string, more: Body): Promise<void> => {
    await talk.ask('StreamsGroupHeartbeat', 1, `${groupId} ${what}`, { groupId, memberId, ...instance, ...more })
  }
  await beat('joins', 'a', joinBody(groupId, 'a', { topology: right, ...instance }))
  await beat('beats', 'a', { memberEpoch: 2 })
  await beat('has a rival', 'b', joinBody(groupId, 'b', { topology: right, ...instance }))
  await beat('beats without its instance', 'a', { memberEpoch: 2, instanceId: null })
  await beat('beats as another instance', 'a', { memberEpoch: 2, instanceId: 'two' })
  await beat('leaves for a short time', 'a', { memberEpoch: -2 })
  await talk.ask('StreamsGroupDescribe', 1, `${groupId} away`, { groupIds: [groupId] })
  await beat('comes back', 'b', joinBody(groupId, 'b', { topology: right, ...instance }))
  await beat('is fenced', 'a', { memberEpoch: 2 })
  await talk.ask('StreamsGroupDescribe', 1, `${groupId} back`, { groupIds: [groupId] })
  await beat('leaves', 'b', { memberEpoch: -1 })
  await talk.ask('StreamsGroupDescribe', 1, `${groupId} left`, { groupIds: [groupId] })
}
