import { ConfigResourceType } from '@ottla/metadata'
import { AclOperation, PatternType, PermissionType, ResourceType } from '@ottla/protocol'
import { expect, it } from 'vitest'
import { bootstrapRecords } from './bootstrap.ts'
import { activated, OPTIONS, registration } from './host.test-support.ts'
import { type Api, errorsOf, forward } from './requests.test-support.ts'

type Request = [Api, object]

const topic = (fields: object): Request => [
  'CreateTopics',
  { topics: [{ name: 'new', numPartitions: 1, replicationFactor: 1, assignments: [], configs: [], ...fields }] },
]
const partitions = (count: number): Request => [
  'CreatePartitions',
  { topics: [{ name: 't', count, assignments: null }] },
]
const password = (fields: object): Request => [
  'AlterUserScramCredentials',
  { upsertions: [{ name: 'bob', mechanism: 1, iterations: 4096, ...fields }] },
]
const quota = (key: string, value: number): Request => [
  'AlterClientQuotas',
  { entries: [{ entity: [{ entityType: 'user', entityName: 'alice' }], ops: [{ key, value, remove: false }] }] },
]
const broker = (fields: object): Request => ['BrokerRegistration', { ...registration(2), ...fields }]
const DENY_READ = { operation: AclOperation.READ, permissionType: PermissionType.DENY }
const ACL = {
  resourceType: ResourceType.TOPIC,
  resourceName: 'pay',
  resourcePatternType: PatternType.PREFIXED,
  principal: 'User:eve',
  host: '*',
  ...DENY_READ,
}
const acl = (fields: object): Request => ['CreateAcls', { creations: [{ ...ACL, ...fields }] }]

async function setUp() {
  const host = await activated({ hasAuthorizer: true, maxBrokerPartitions: 30 })
  await host.join(1)
  const send = async (request: Request) => errorsOf(await forward(host, ...request))
  expect([...(await send(topic({ name: 't' }))), ...(await send(acl({})))]).toEqual([])
  return { host, send }
}

it.for<[string, Request, string]>([
  ['a topic with the name of the metadata log', topic({ name: '__cluster_metadata' }), 'INVALID_REQUEST'],
  ['a topic that overloads a broker', topic({ numPartitions: 30 }), 'POLICY_VIOLATION'],
  ['new partitions that overload a broker', partitions(31), 'POLICY_VIOLATION'],
  ['a password without a user', password({ name: '' }), 'UNACCEPTABLE_CREDENTIAL'],
  [
    'an invalid password that is repeated',
    ['AlterUserScramCredentials', { upsertions: [1, 2].map((mechanism) => ({ name: '', mechanism })) }],
    'UNACCEPTABLE_CREDENTIAL',
  ],
  ['a weakly hashed password', password({ iterations: 4095 }), 'UNACCEPTABLE_CREDENTIAL'],
  ['a password that is too expensive to check', password({ iterations: 16_385 }), 'UNACCEPTABLE_CREDENTIAL'],
  ['a quota of zero', quota('producer_byte_rate', 0), 'INVALID_REQUEST'],
  ['a quota that is not a number', quota('request_percentage', Number.NaN), 'INVALID_REQUEST'],
  ['an unknown quota', quota('typo', 1), 'INVALID_REQUEST'],
  [
    'unregistering the active controller',
    ['UnregisterController', { controllerId: OPTIONS.nodeId }],
    'INVALID_REQUEST',
  ],
  ['a ZooKeeper broker', broker({ isMigratingZkBroker: true }), 'BROKER_ID_NOT_REGISTERED'],
  ['a broker without a metadata version', broker({ features: [] }), 'INVALID_REGISTRATION'],
  [
    'a broker with a copied directory',
    broker({ logDirs: [2, 2].flatMap((id) => registration(id).logDirs) }),
    'INVALID_REGISTRATION',
  ],
])('rejects %s', async ([, request, error]) => {
  const { host, send } = await setUp()
  const { length } = host.log
  expect([await send(request), host.log.length]).toEqual([[error], length])
})

it.each([
  { resourceName: '' },
  { resourceType: ResourceType.CLUSTER },
  { resourceType: ResourceType.ANY },
  { resourcePatternType: PatternType.MATCH },
  { operation: AclOperation.ANY },
  { permissionType: PermissionType.ANY },
  { principal: 'eve' },
  { host: '' },
  { host: '10.0.0.0/33' },
])('rejects an ACL with %o, which would not apply as intended', async (fields) => {
  expect(await (await setUp()).send(acl(fields))).toEqual(['INVALID_REQUEST'])
})

it('rejects an ACL that no authorizer would enforce', async () => {
  expect(errorsOf(await forward(await activated(), ...acl({})))).toEqual(['SECURITY_DISABLED'])
})

it.each([
  [{}, 0],
  [{ patternTypeFilter: PatternType.MATCH, resourceNameFilter: 'payments' }, 0],
  [{ patternTypeFilter: PatternType.MATCH, resourceNameFilter: 'orders' }, 1],
  [{ patternTypeFilter: PatternType.LITERAL }, 1],
  [{ resourceNameFilter: 'payments' }, 1],
  [{ resourceTypeFilter: ResourceType.GROUP }, 1],
  [{ principalFilter: 'User:bob' }, 1],
  [{ hostFilter: '10.0.0.1' }, 1],
  [{ operation: AclOperation.WRITE }, 1],
  [{ permissionType: PermissionType.ALLOW }, 1],
])('a deletion with the filter %o leaves %i ACLs', async (fields, remaining) => {
  const { host, send } = await setUp()
  const resource = {
    resourceTypeFilter: ResourceType.ANY,
    patternTypeFilter: PatternType.ANY,
    resourceNameFilter: null,
  }
  await send([
    'DeleteAcls',
    { filters: [{ ...resource, principalFilter: null, hostFilter: null, ...DENY_READ, ...fields }] },
  ])
  expect(host.shard.state.acls.size).toBe(remaining)
})

it('rejects new partitions once the mutation quota is spent', async () => {
  const { send } = await setUp()
  await send(quota('controller_mutation_rate', 1))
  expect([await send(partitions(20)), await send(partitions(21)), await send(topic({}))]).toEqual([
    [],
    ['THROTTLING_QUOTA_EXCEEDED'],
    ['THROTTLING_QUOTA_EXCEEDED'],
  ])
})

it.for<[string, string[]]>([
  ['4.2-IV1', ['INVALID_CONFIG']],
  ['4.3-IV0', []],
])('responds to a cordon at metadata.version %s with %j', async ([release, errors]) => {
  const host = await activated({ bootstrapRecords: bootstrapRecords(release)! })
  await host.join(1)
  const configs = [{ name: 'cordoned.log.dirs', configOperation: 0, value: '*' }]
  const resources = [{ resourceType: ConfigResourceType.BROKER, resourceName: '1', configs }]
  expect(errorsOf(await forward(host, 'IncrementalAlterConfigs', { resources }))).toEqual(errors)
})

it.for<[string, string, Request, string]>([
  ['a password', '3.5-IV1', password({}), 'UNSUPPORTED_VERSION'],
  [
    'eligible leader replicas',
    '4.0-IV0',
    [
      'UpdateFeatures',
      { featureUpdates: [{ feature: 'eligible.leader.replicas.version', maxVersionLevel: 1, upgradeType: 1 }] },
    ],
    'INVALID_UPDATE_VERSION',
  ],
])('rejects %s at metadata.version %s, which has no records for that', async ([, release, request, error]) => {
  const host = await activated({ bootstrapRecords: bootstrapRecords(release)! })
  expect(errorsOf(await forward(host, ...request))).toEqual([error])
})
