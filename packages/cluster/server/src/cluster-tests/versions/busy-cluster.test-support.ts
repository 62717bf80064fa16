/** Three nodes with state of every kind, and the values with which a request finds this state. */
import { type Logger, randomUuid } from '@ottla/base'
import type { Consumer, Kafka } from '@ottla/client'
import { anyBroker, groupCoordinator, leaderOf, transactionCoordinator } from '@ottla/client/internal'
import * as protocol from '@ottla/protocol'
import { CLUSTER_ID, hostOf, SimCluster } from '../cluster.test-support.ts'
import { requestOf, type Values } from './requests.test-support.ts'

export const NODES: readonly number[] = [1, 2, 3]
export const PORTS = { broker: 9094, controller: 9093 } as const
export const GROUPS = ['classic', 'consumer', 'share', 'streams', 'empty'] as const
/** The host of the client without permissions. */
export const STRANGER = 'stranger'
const PLAIN = 'org.apache.kafka.common.security.plain.PlainLoginModule required'
const PROPERTIES = {
  'listener.security.protocol.map': 'PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,USERS:SASL_PLAINTEXT',
  'sasl.enabled.mechanisms': 'PLAIN',
  'listener.name.users.plain.sasl.jaas.config': `${PLAIN} user_root="secret" user_${STRANGER}="secret";`,
  'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
  'super.users': 'User:root;User:ANONYMOUS',
  'delegation.token.secret.key': 'a secret of the brokers',
  'auto.create.topics.enable': 'false',
  'group.initial.rebalance.delay.ms': '0',
  'offsets.topic.num.partitions': '1',
  'transaction.state.log.num.partitions': '1',
  'share.coordinator.state.topic.num.partitions': '1',
}

export class BusyCluster {
  readonly cluster: SimCluster
  /** What the nodes have logged as errors. */
  readonly errors: string[] = []
  readonly root: Kafka
  readonly #members = new Map<string, Consumer>()
  #serial = 0

  private constructor(cluster: SimCluster) {
    this.cluster = cluster
    this.root = this.login('root')
    const logger: Logger = {
      enabled: (level) => level === 'error',
      log: (level, message, fields) => {
        const cause = fields?.['error']
        if (level === 'error') {
          this.errors.push(`${message}: ${cause instanceof Error ? cause.message : JSON.stringify(fields)}`)
        }
      },
      child: () => logger,
    }
    cluster.logger = logger
  }

  static async start(): Promise<BusyCluster> {
    const cluster = await SimCluster.format(1, new Map(NODES.map((id) => [id, 'broker,controller'])))
    for (const id of NODES) {
      const listeners = ['PLAINTEXT://@:9092', `CONTROLLER://@:${PORTS.controller}`, `USERS://@:${PORTS.broker}`]
      cluster.properties.set(id, { ...PROPERTIES, listeners: listeners.join().replaceAll('@', hostOf(id)) })
    }
    const busy = new BusyCluster(cluster)
    await cluster.startAll()
    await cluster.clock.drive(busy.#fill())
    await cluster.clock.runFor(10_000)
    return busy
  }

  login(username: string): Kafka {
    const brokers = NODES.map((id) => `${hostOf(id)}:${PORTS.broker}`)
    return this.cluster.client({ brokers, sasl: { mechanism: 'plain', username, password: 'secret' } })
  }

  async #fill(): Promise<void> {
    const { root } = this
    const admin = root.admin()
    await admin.topics.create([
      { name: 't', partitions: 1, replicationFactor: 3 },
      { name: 'moving', assignments: [[1]] },
    ])
    for (const name of ['t', 'moving']) await root.producer().sendBatch(name, [{ value: 'a' }, { value: 'b' }])
    await admin.acls.create({ resource: 'topic', name: 't', principal: 'User:alice', operation: 'read' })
    // `setPassword` would hash on a real thread, which the simulated clock does not wait for.
    const scram = protocol.AlterUserScramCredentialsRequestType
    const bytes = Buffer.alloc(32, 1)
    const alice = {
      name: 'alice',
      mechanism: 1,
      iterations: 4096,
      salt: bytes,
      saltedPassword: bytes,
      unknownTags: null,
    }
    await root.engine.call(scram, scram.create({ upsertions: [alice] }), anyBroker)
    await admin.quotas.set({ user: 'alice' }, { producer_byte_rate: 1000 })
    await admin.tokens.create({ renewers: ['User:alice'] })
    await admin.groups.commit('empty', [{ topic: 't', partition: 0, offset: 1 }])
    const subtopologies = [
      protocol.createStreamsGroupHeartbeatRequestSubtopology({ subtopologyId: '0', sourceTopics: ['t'] }),
    ]
    const streamsGroup = {
      subtopologies,
      processId: 'p',
      userEndpoint: null,
      onIncorrectlyPartitioned: () => {},
      onStandbyTasks: () => {},
    }
    const kinds = { classic: { groupProtocol: 'classic' }, consumer: {}, streams: { streamsGroup } } as const
    for (const [groupId, options] of Object.entries(kinds)) {
      const consumer = root.consumer({ groupId, topics: ['t'], autoOffsetReset: 'earliest', ...options })
      this.#members.set(groupId, consumer)
      consumer.run({ eachRecord: () => {} }).catch(() => {})
    }
    root
      .shareConsumer({ groupId: 'share', topics: ['t'] })
      .run({ eachRecord: () => {} })
      .catch(() => {})
  }

  /** Prepares the state that one request may use up. Returns the values for this request. */
  async valuesFor(api: string, groupId: string, topic: string): Promise<Values> {
    const { image } = this.cluster.node(1).broker.metadata
    const topicId = image.topics.topic(topic)?.id ?? randomUuid(this.root.engine.world.random)
    const { memberId = 'nobody', generationId = -1 } = this.#members.get(groupId)?.groupMetadata ?? {}
    const values = { ...commonValues(groupId, topic, topicId), memberId, generationId, memberEpoch: generationId }
    const all = { ...values, generationIdOrMemberEpoch: generationId }
    return { ...all, ...(await this.#special(api, all, `new-${this.#serial++}`)) }
  }

  async #special(api: string, values: Values, fresh: string): Promise<Values> {
    const admin = this.root.admin()
    const exists = values['topic'] === 't'
    if (/Txn|Transactions|Producers/.test(api)) return await this.#openTransaction(values)
    if (/(Renew|Expire)DelegationToken/.test(api)) return exists ? { hmac: (await admin.tokens.create()).hmac } : {}
    if (/^(ShareFetch|ShareAcknowledge)$/.test(api)) return await this.#shareSession(api, values)
    if (/^(Consumer|Share|Streams)GroupHeartbeat$/.test(api) && !exists) {
      return { ...JOIN, groupId: fresh, memberId: fresh }
    }
    if (/^(Heartbeat|SyncGroup|LeaveGroup)$/.test(api) && !exists) return await this.#join(fresh)
    if (QUORUM.test(api) || (api === 'Fetch' && !exists)) return { ...BY_API[api], ...(await this.#quorum()) }
    if (/^(AlterPartition|BrokerHeartbeat|AllocateProducerIds|AssignReplicasToDirs)$/.test(api)) return this.#leader()
    switch (api) {
      case 'OffsetDelete':
        await admin.groups.commit(fresh, [{ topic: 't', partition: 0, offset: 1 }])
        return values['groupId'] === 'empty' ? { groupId: fresh } : {}
      case 'DescribeCluster':
        return { endpointType: exists ? 1 : 2 }
      case 'CreateTopics':
        return exists ? {} : { 'topics.name': fresh }
      case 'DeleteTopics': {
        if (!exists) return { 'topics.name': null }
        const [created] = await admin.topics.create(fresh)
        return { topicNames: fresh, 'topics.name': null, topicId: created!.id }
      }
      case 'CreatePartitions':
        if (exists) await admin.topics.create(fresh)
        return { 'topics.name': fresh, assignments: null }
      case 'JoinGroup':
        return exists ? {} : { groupId: fresh, memberId: '' }
      case 'DeleteGroups':
        await admin.groups.commit(fresh, [{ topic: 't', partition: 0, offset: 1 }])
        return exists ? {} : { groupsNames: fresh }
      case 'ListPartitionReassignments':
        await admin.replicas.reassign({ topic: 'moving', partition: 0, replicas: [1 + (this.#serial % 3)] })
        return { 'topics.name': 'moving' }
      default:
        return BY_API[api] ?? {}
    }
  }

  async #join(groupId: string): Promise<Values> {
    const type = protocol.JoinGroupRequestType
    const protocols = [protocol.createJoinGroupRequestProtocol({ name: 'p' })]
    const request = type.create({
      groupId,
      sessionTimeoutMs: 6000,
      rebalanceTimeoutMs: 6000,
      protocolType: 'other',
      protocols,
    })
    const { memberId, generationId } = await this.root.engine.call(type, request, groupCoordinator(groupId), {
      maxVersion: 3,
    })
    return { groupId, memberId, generationId, protocolType: 'other', protocolName: 'p' }
  }

  /** The values of an observer that knows the leader of the quorum. */
  async #quorum(): Promise<Values> {
    const { leaderId, leaderEpoch } = await this.root.admin().cluster.quorum()
    const log = { topic: '__cluster_metadata', topicName: '__cluster_metadata', name: '__cluster_metadata' }
    const epochs = { leaderEpoch, currentLeaderEpoch: leaderEpoch, replicaEpoch: leaderEpoch, lastFetchedEpoch: 0 }
    return { ...log, ...epochs, topicId: 'AAAAAAAAAAAAAAAAAAAAAQ', leaderId, voterId: -1, replicaId: 9 }
  }

  /** The values of the broker that leads the partition. */
  #leader(): Values {
    const { topics, cluster } = this.cluster.node(1).broker.metadata.image
    const { leader, leaderEpoch, partitionEpoch } = topics.topic('t')!.partitions.get(0)!
    const { epoch, directories } = cluster.broker(leader)!
    const broker = { brokerId: leader, brokerEpoch: epoch, currentMetadataOffset: epoch, id: directories[0]! }
    return { ...broker, leaderEpoch, partitionEpoch, newIsr: [leader], wantFence: false, wantShutDown: false }
  }

  async #openTransaction(values: Values): Promise<Values> {
    const { engine } = this.root
    const to = transactionCoordinator('txn')
    const init = protocol.InitProducerIdRequestType
    const { producerId, producerEpoch } = await engine.call(
      init,
      init.create({ transactionalId: 'txn', transactionTimeoutMs: 60_000 }),
      to,
    )
    const ids = { transactionalId: 'txn', producerId, producerEpoch }
    const offsets = protocol.AddOffsetsToTxnRequestType
    await engine.call(offsets, offsets.create({ ...ids, groupId: values['groupId'] as string }), to, { maxVersion: 3 })
    const old = {
      v3AndBelowTransactionalId: 'txn',
      v3AndBelowProducerId: producerId,
      v3AndBelowProducerEpoch: producerEpoch,
    }
    return { ...ids, ...old, coordinatorEpoch: 1000 }
  }

  async #shareSession(api: string, values: Values): Promise<Values> {
    const { engine } = this.root
    // For other groups, the share partition has no state. That is UNKNOWN_SERVER_ERROR on purpose.
    const session = {
      groupId: 'share',
      memberId: randomUuid(engine.world.random),
      acknowledgementBatches: [],
      forgottenTopicsData: [],
    }
    if (api === 'ShareFetch') return session
    const type = protocol.ShareFetchRequestType
    const shape = { flags: false, nulls: false, values: { ...values, ...session } }
    const body = (version: number) => requestOf(type, version, shape) as protocol.ShareFetchRequest
    await engine.attempt(type, body, leaderOf('t', 0), { errorOf: () => 0 })
    return { ...session, shareSessionEpoch: 1 }
  }
}

const QUORUM = /Quorum|Vote|Snapshot/
const JOIN: Values = {
  memberEpoch: 0,
  topicPartitions: [],
  activeTasks: [],
  standbyTasks: [],
  warmupTasks: [],
  stateChangelogTopics: [],
  repartitionSourceTopics: [],
  copartitionGroups: [],
  taskOffsets: null,
  taskEndOffsets: null,
}
const CONFIG: Values = { 'configs.name': 'retention.ms', 'configs.value': '100000000' }
const BY_API: Readonly<Record<string, Values>> = {
  Fetch: { forgottenTopicsData: [], sessionEpoch: 0 },
  ListOffsets: { timestamp: -1 },
  FindCoordinator: { key: 'classic' },
  InitProducerId: { enable2Pc: false, keepPreparedTxn: false },
  AlterConfigs: CONFIG,
  IncrementalAlterConfigs: CONFIG,
  AlterPartitionReassignments: { 'topics.name': 'moving' },
  DescribeClientQuotas: { match: 'alice' },
  AlterClientQuotas: { key: 'producer_byte_rate', value: 1000 },
  AlterUserScramCredentials: { deletions: [], mechanism: 1, name: 'bob' },
  DescribeUserScramCredentials: { name: 'alice' },
  DescribeTopicPartitions: { cursor: null },
  ApiVersions: { clusterId: null },
  StreamsGroupHeartbeat: { topology: null, shutdownApplication: false },
  BrokerRegistration: { 'listeners.name': 'PLAINTEXT', features: [], isMigratingZkBroker: false },
}

function commonValues(groupId: string, topic: string, topicId: string): Values {
  const each = (value: Values[string], names: string): Values =>
    Object.fromEntries(names.split(' ').map((name) => [name, value]))
  return {
    ...each(topic, 'name topic topicName topicNames resourceName subscribedTopicNames sourceTopics'),
    ...each(groupId, 'groupId groups groupIds groupsNames coordinatorKeys'),
    ...each(0, 'partitions partitionIndexes'),
    ...each(100, 'maxWaitMs maxRecords batchSize responsePartitionLimit'),
    ...each(6000, 'timeoutMs sessionTimeoutMs rebalanceTimeoutMs transactionTimeoutMs iterations'),
    ...each(1 << 20, 'maxBytes partitionMaxBytes renewPeriodMs'),
    ...each(
      1,
      'numPartitions replicationFactor resourceTypeFilter patternTypeFilter endpointType maxVersionLevel upgradeType',
    ),
    ...each(2, 'resourceType count resourceTypes'),
    ...each(3, 'operation permissionType resourcePatternType'),
    ...each('User', 'principalType ownerPrincipalType'),
    ...each('root', 'principalName ownerPrincipalName'),
    ...each('user', 'entityType'),
    ...each('p', 'processId clientSoftwareName clientSoftwareVersion'),
    ...each(Buffer.alloc(32, 1), 'salt saltedPassword'),
    // No node has this id, so the cluster survives the requests that remove or replace nodes.
    ...each(9, 'brokerId controllerId voterId candidateId'),
    ...CONFIG,
    topicId,
    clusterId: CLUSTER_ID,
    acks: -1,
    replicaId: -1,
    replicas: [2, 3],
    assignments: [],
    transactionalIds: 'txn',
    protocolType: 'consumer',
    'protocols.name': 'cooperative-sticky',
    principal: 'User:alice',
    entityName: 'alice',
    host: '*',
    path: '/kafka',
    feature: 'group.version',
    subtopologyId: '0',
    mechanism: 'PLAIN',
  }
}
