import * as fc from 'fast-check'
import { type Call, call, type Environment, invoke, weighted } from './environment.ts'

export interface AdminProgram {
  readonly kind: 'admin'
  readonly steps: readonly Call[]
}

const { constant, constantFrom, record, tuple } = fc
const topic = weighted<string>([5, constant('$orders')], [2, constant('$new')], [1, constantFrom('denied-$', '')])
const groupId = weighted<string>([8, constant('$group')], [1, constantFrom('denied-$', '')])
const flag = constantFrom(undefined, false, true)
const partitions = tuple(record({ partition: constant(0), offset: constantFrom('0', '2', '-1', '99') }))
const configEntries = constantFrom(
  [],
  [{ name: 'retention.ms', value: '-1' }],
  [{ name: 'retention.ms', value: 'x' }],
  [{ name: 'retention.ms', value: 1 }],
)
const newTopic = record({
  topic,
  numPartitions: constantFrom(undefined, 2, 0),
  replicationFactor: constantFrom(undefined, 1, 3),
  configEntries,
})
const acl = {
  resourceType: constantFrom(2, 2, 2, 99),
  resourceName: constant('$protected'),
  resourcePatternType: constant(3),
  principal: constant('User:anna'),
  host: constant('*'),
  operation: constantFrom(3, 4),
  permissionType: constant(3),
}
const METHODS_WITH_OPTIONS = [
  'createTopics',
  'deleteTopics',
  'createPartitions',
  'fetchOffsets',
  'setOffsets',
  'resetOffsets',
  'describeConfigs',
  'alterConfigs',
  'deleteGroups',
  'deleteTopicRecords',
  'createAcls',
  'deleteAcls',
  'alterPartitionReassignments',
  'on',
]

const step = fc.oneof(
  call('connect'),
  call('disconnect'),
  constantFrom<Call>(['listTopics'], ['listGroups'], ['describeCluster']),
  call('createTopics', record({ topics: tuple(newTopic), validateOnly: flag, waitForLeaders: flag })),
  call('createTopics', constant({ topics: [{ topic: '$new' }] })),
  call('deleteTopics', record({ topics: tuple(constantFrom('$new', 'denied-$')) })),
  call(
    'createPartitions',
    record({ topicPartitions: tuple(record({ topic, count: constantFrom(1, 3) })), validateOnly: flag }),
  ),
  call('fetchTopicMetadata', record({ topics: tuple(topic) })),
  call('fetchTopicOffsets', topic),
  call('fetchTopicOffsetsByTimestamp', topic, constantFrom(null, 0, -1, -2, 1_700_000_000_001, 1_800_000_000_000)),
  call(
    'fetchOffsets',
    record({ groupId, topics: fc.option(tuple(constantFrom('$orders', '$missing'))), resolveOffsets: flag }),
  ),
  call('setOffsets', record({ groupId, topic: constantFrom('$orders', '$orders', '$missing'), partitions })),
  call('resetOffsets', record({ groupId, topic: constantFrom('$orders', '$orders', '$missing'), earliest: flag })),
  call('deleteTopicRecords', record({ topic, partitions })),
  call('describeGroups', tuple(constantFrom('$group', 'denied-$'))),
  call('deleteGroups', tuple(constantFrom('$group', 'denied-$'))),
  call(
    'describeConfigs',
    record({
      resources: tuple(record({ type: constant(2), name: topic, configNames: constantFrom(['retention.ms'], []) })),
      includeSynonyms: flag,
    }),
  ),
  call(
    'alterConfigs',
    record({ resources: tuple(record({ type: constant(2), name: topic, configEntries })), validateOnly: flag }),
  ),
  call('createAcls', record({ acl: tuple(record(acl)) })),
  call('describeAcls', record(acl)),
  call('deleteAcls', record({ filters: tuple(record(acl)) })),
  call(
    'alterPartitionReassignments',
    record({ topics: tuple(record({ topic, partitionAssignment: constant([{ partition: 0, replicas: [1] }]) })) }),
  ),
  call('listPartitionReassignments', record({ topics: tuple(record({ topic, partitions: constant([0]) })) })),
  constantFrom(...METHODS_WITH_OPTIONS).map((method): Call => [method, {}]),
)

export const adminPrograms: fc.Arbitrary<AdminProgram> = record({
  kind: constant('admin'),
  steps: fc.array(step, { minLength: 1, maxLength: 10 }),
})

export async function runAdmin(environment: Environment, program: AdminProgram): Promise<void> {
  const messages = [0, 1, 2].map((index) => ({ partition: 0, value: 'a', timestamp: `170000000000${index}` }))
  await (await environment.fixtureProducer()).send({ topic: await environment.createTopic('$orders', 2), messages })
  const admin = environment.own(environment.kafka({ retry: { retries: 3, initialRetryTime: 10 } }).admin())
  for (const name of [admin.events.CONNECT, admin.events.DISCONNECT]) {
    admin.on(name, ({ type, payload }) => environment.record(type, payload))
  }
  const isOwn = (name: string): boolean => name.startsWith(environment.resolve('$'))
  const scoped = {
    ...admin,
    listTopics: async () => (await admin.listTopics()).filter(isOwn).sort(),
    listGroups: async () => (await admin.listGroups()).groups.filter((group) => isOwn(group.groupId)),
  }
  for (const next of program.steps) {
    environment.record(JSON.stringify(next), await invoke(scoped, next))
    await environment.recordCommitted()
  }
}
