/** Creates, deletes and lists topics. Each request is repeated until its outcome is certain. */
import {
  CreatePartitionsRequestType,
  CreatePartitionsResponseType,
  CreateTopicsRequestType,
  CreateTopicsResponseType,
  createCreatePartitionsRequest,
  createCreatePartitionsRequestCreatePartitionsTopic,
  createCreateTopicsRequest,
  createCreateTopicsRequestCreatableTopic,
  createCreateTopicsRequestCreatableTopicConfig,
  createDeleteTopicsRequest,
  createDeleteTopicsRequestDeleteTopicState,
  createIncrementalAlterConfigsRequest,
  createIncrementalAlterConfigsRequestAlterableConfig,
  createIncrementalAlterConfigsRequestAlterConfigsResource,
  createMetadataRequest,
  createRemoveRaftVoterRequest,
  DeleteTopicsRequestType,
  DeleteTopicsResponseType,
  ErrorCode,
  errorInfo,
  IncrementalAlterConfigsRequestType,
  IncrementalAlterConfigsResponseType,
  MetadataRequestType,
  MetadataResponseType,
  RemoveRaftVoterRequestType,
  RemoveRaftVoterResponseType,
} from '@ottla/protocol'
import type { CreateTopicOp, History, Op, TopicsOp } from '../history.ts'
import { type Client, networkErrorName } from './client.ts'

/** The first version that deletes a topic by its id. */
const FIRST_DELETE_BY_ID_VERSION = 6
const TOPIC_RESOURCE = 2
const CONFIG_OP_SET = 0

export class Admin {
  readonly #client: Client
  readonly #history: History

  constructor(client: Client, history: History) {
    this.#client = client
    this.#history = history
  }

  /** Resolves when the topic exists and its id is known. */
  async createTopic(
    topic: string,
    partitions: number,
    configs: Readonly<Record<string, string>> = {},
  ): Promise<Op<CreateTopicOp>> {
    const creation: CreateTopicOp = { kind: 'create-topic', topic, partitions, topicId: '' }
    const op = this.#history.begin(this.#client.name, creation)
    const { replicationFactor, minIsr, tiering } = this.#client.world
    const tiered = 'cleanup.policy' in configs ? {} : tiering?.topicConfig
    const request = createCreateTopicsRequest({
      topics: [
        createCreateTopicsRequestCreatableTopic({
          name: topic,
          numPartitions: partitions,
          replicationFactor,
          configs: Object.entries({ 'min.insync.replicas': String(minIsr), ...tiered, ...configs }).map(
            ([name, value]) => createCreateTopicsRequestCreatableTopicConfig({ name, value }),
          ),
        }),
      ],
      timeoutMs: 10_000,
    })
    let inFlight = 0
    let existed = false
    await this.#retryUntilDefinite(op, async () => {
      inFlight++
      const types = { request: CreateTopicsRequestType, response: CreateTopicsResponseType }
      const { response, version, broker } = await this.#client.call(types, 2, () => request)
      inFlight--
      op.broker = broker
      const [created] = response.topics
      if (created!.errorCode === ErrorCode.NONE && version >= 7) op.topicId = created!.topicId
      // An earlier attempt without a response may have created the topic.
      existed = created!.errorCode === ErrorCode.TOPIC_ALREADY_EXISTS
      return existed ? ErrorCode.NONE : created!.errorCode
    })
    if (inFlight > 0) op.hasInFlightRequest = true
    while (op.topicId === '') {
      const listed = await this.listTopics(false)
      for (const [topicId, shown] of listed.listedTopics) {
        if (shown.topic !== topic || !this.#isNew(topicId)) continue
        op.topicId = topicId
        const count = shown.leaderEpochs.length
        if (existed && this.#mayBeCreatedLate(topic, count)) op.partitions = count
      }
      if (op.topicId === '') await this.#client.pause(100)
    }
    return op
  }

  /** A request without a response can reach the controller after its topic was deleted, and create it again. */
  #mayBeCreatedLate(topic: string, partitions: number): boolean {
    return this.#history
      .of('create-topic')
      .some(
        (created) =>
          created.hasInFlightRequest === true && created.topic === topic && created.partitions === partitions,
      )
  }

  #isNew(topicId: string): boolean {
    return this.#history.of('create-topic').every((created) => created.topicId !== topicId)
  }

  /**
   * Resolves when the topic is deleted. Use `byId` for a reused name: a repeated request by name might delete the next
   * topic.
   */
  async deleteTopic(topic: string, topicId: string, byId: boolean): Promise<void> {
    const op = this.#history.begin(this.#client.name, { kind: 'delete-topic', topic, topicId })
    await this.#retryUntilDefinite(op, async () => {
      const types = { request: DeleteTopicsRequestType, response: DeleteTopicsResponseType }
      const { response, broker } = await this.#client.call(types, byId ? FIRST_DELETE_BY_ID_VERSION : 1, (version) =>
        version >= FIRST_DELETE_BY_ID_VERSION
          ? createDeleteTopicsRequest({
              topics: [createDeleteTopicsRequestDeleteTopicState({ name: null, topicId })],
              timeoutMs: 10_000,
            })
          : createDeleteTopicsRequest({ topicNames: [topic], timeoutMs: 10_000 }),
      )
      op.broker = broker
      const { errorCode } = response.responses[0]!
      const isAlreadyDeleted =
        errorCode === ErrorCode.UNKNOWN_TOPIC_ID || errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION
      return isAlreadyDeleted ? ErrorCode.NONE : errorCode
    })
  }

  /** Resolves when the topic has this number of partitions. */
  async createPartitions(topic: string, topicId: string, partitions: number): Promise<void> {
    const op = this.#history.begin(this.#client.name, { kind: 'create-partitions', topic, topicId, partitions })
    const requestTopic = createCreatePartitionsRequestCreatePartitionsTopic({
      name: topic,
      count: partitions,
      assignments: null,
    })
    let attempts = 0
    await this.#retryUntilDefinite(op, async () => {
      attempts++
      const types = { request: CreatePartitionsRequestType, response: CreatePartitionsResponseType }
      const { response, broker } = await this.#client.call(types, 0, () =>
        createCreatePartitionsRequest({ topics: [requestTopic], timeoutMs: 10_000 }),
      )
      op.broker = broker
      const { errorCode } = response.results[0]!
      // An earlier attempt added the partitions. Brokers also retry a request if the controller does not respond.
      const isRepeated = attempts > 1 || this.#history.hasSeveralBrokers
      return errorCode === ErrorCode.INVALID_PARTITIONS && isRepeated ? ErrorCode.NONE : errorCode
    })
  }

  /** Lets the node delete records by retention. Resolves when the configs are set. */
  async setRetention(topic: string, topicId: string, configs: Readonly<Record<string, number>>): Promise<void> {
    const retentionMs = configs['retention.ms'] ?? -1
    const op = this.#history.begin(this.#client.name, { kind: 'retention', topic, topicId, retentionMs })
    const resource = createIncrementalAlterConfigsRequestAlterConfigsResource({
      resourceType: TOPIC_RESOURCE,
      resourceName: topic,
      configs: Object.entries(configs).map(([name, value]) =>
        createIncrementalAlterConfigsRequestAlterableConfig({
          name,
          configOperation: CONFIG_OP_SET,
          value: String(value),
        }),
      ),
    })
    await this.#retryUntilDefinite(op, async () => {
      const types = { request: IncrementalAlterConfigsRequestType, response: IncrementalAlterConfigsResponseType }
      const { response } = await this.#client.call(types, 0, () =>
        createIncrementalAlterConfigsRequest({ resources: [resource] }),
      )
      return response.responses[0]!.errorCode
    })
  }

  /** Removes a controller from the voters. Sends the request once: another change may be under way. */
  async removeVoter(voterId: number, voterDirectoryId: string): Promise<void> {
    const op = this.#history.begin(this.#client.name, { kind: 'remove-voter', voterId })
    const types = { request: RemoveRaftVoterRequestType, response: RemoveRaftVoterResponseType }
    try {
      const { response } = await this.#client.call(types, 0, () =>
        createRemoveRaftVoterRequest({ clusterId: null, voterId, voterDirectoryId }),
      )
      const ok = response.errorCode === ErrorCode.NONE
      this.#history.end(op, ok ? 'ok' : 'unknown', ok ? null : errorInfo(response.errorCode).name)
    } catch (error) {
      this.#history.end(op, 'unknown', networkErrorName(error))
    }
  }

  async listTopics(final: boolean): Promise<Op<TopicsOp>> {
    const op = this.#history.begin(this.#client.name, { kind: 'topics', final, listedTopics: new Map() })
    await this.#retryUntilDefinite(op, async () => {
      const types = { request: MetadataRequestType, response: MetadataResponseType }
      const { response, broker } = await this.#client.call(types, 10, () => createMetadataRequest({ topics: null }))
      op.broker = broker
      op.listedTopics.clear()
      for (const { errorCode, name, topicId, isInternal, partitions } of response.topics) {
        if (errorCode !== ErrorCode.NONE) return errorCode
        if (isInternal || name === null) continue
        op.listedTopics.set(topicId, { topic: name, leaderEpochs: partitions.map(({ leaderEpoch }) => leaderEpoch) })
      }
      return ErrorCode.NONE
    })
    return op
  }

  async #retryUntilDefinite(op: Op, send: () => Promise<number>): Promise<void> {
    for (;;) {
      try {
        const code = await send()
        if (code === ErrorCode.NONE) {
          this.#history.end(op, 'ok')
          return
        }
        // While brokers stop or restart, there may be too few for the replicas.
        const lacksBrokers = code === ErrorCode.INVALID_REPLICATION_FACTOR
        // A topic cannot grow until its reassignments have finished.
        const isReassigning = op.kind === 'create-partitions' && code === ErrorCode.REASSIGNMENT_IN_PROGRESS
        if (!errorInfo(code).retriable && !lacksBrokers && !isReassigning) {
          this.#history.end(op, 'refused', errorInfo(code).name)
          throw new Error(`${op.kind} of ${this.#client.name} was refused: ${errorInfo(code).name}`)
        }
      } catch (error) {
        networkErrorName(error)
      }
      await this.#client.pause(200)
    }
  }
}
