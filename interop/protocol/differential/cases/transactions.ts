// Transactions of older clients, which add each partition themselves, and of newer clients (KIP-890). Also each error
// that a producer can get.
import { batch } from '../../../harness/bytes.ts'
import { sleep } from '../../../harness/process.ts'
import type { Plain } from '../message.ts'
import { type Body, type Conversation, produceBody, type Talk, TIME } from '../talk.ts'
import { coordinatorReady, enter } from './groups.ts'
import { producerIdsReady } from './records.ts'

const TRANSACTIONAL = 16
const CONCURRENT_TRANSACTIONS = /"(partitionE|e)rrorCode":51\b/

interface Producer {
  readonly producerId: Plain
  readonly producerEpoch: number
}

/** Waits until `__transaction_state` exists. The first request to a new server creates it. */
export async function transactionsReady(talk: Talk): Promise<void> {
  for (let turn = 0; turn < 200; turn++) {
    await talk.quietly('FindCoordinator', 2, { key: 'warm', keyType: 1 })
    // Each of these ids belongs to another partition of the topic.
    const found = await talk.quietly('DescribeTransactions', 0, { transactionalIds: ['a', 'b', 'c', 'd'] })
    if (typeof found !== 'string' && !/"errorCode":(14|15|16)\b/.test(JSON.stringify(found))) return
    await sleep(50)
  }
  throw new Error('the transaction coordinator is not ready')
}

/** Asks again until the producer's last transaction is complete. Apache Kafka refuses requests before that. */
async function settled(talk: Talk, api: string, version: number, what: string, body: Body): Promise<Body> {
  for (let turn = 0; turn < 200; turn++) {
    const response = await talk.quietly(api, version, body)
    if (!CONCURRENT_TRANSACTIONS.test(JSON.stringify(response))) {
      talk.note(`${api} v${version} ${what}`, response)
      return typeof response === 'string' ? {} : response
    }
    await sleep(10)
  }
  throw new Error(`${api} ${what}: the last transaction does not end`)
}

class Client {
  readonly #talk: Talk
  readonly #topic: string
  readonly id: string
  producer: Producer = { producerId: -1, producerEpoch: -1 }

  constructor(talk: Talk, topic: string, id: string) {
    this.#talk = talk
    this.#topic = topic
    this.id = id
  }

  async init(version: number, what: string, more: Body = {}): Promise<void> {
    const body = { transactionalId: this.id, transactionTimeoutMs: 60_000, ...more }
    const response = await settled(this.#talk, 'InitProducerId', version, `${this.id} ${what}`, body)
    if (response['errorCode'] === 0) this.#learn(response)
  }

  async add(version: number, what: string, more: Partial<Producer> & { topics?: Body[] } = {}): Promise<void> {
    const { topics = [{ name: this.#topic, partitions: [0, 1] }], ...producer } = more
    const { producerId, producerEpoch } = { ...this.producer, ...producer }
    await settled(this.#talk, 'AddPartitionsToTxn', version, `${this.id} ${what}`, {
      v3AndBelowTransactionalId: this.id,
      v3AndBelowProducerId: producerId,
      v3AndBelowProducerEpoch: producerEpoch,
      v3AndBelowTopics: topics,
    })
  }

  /** The request that the leader of a partition sends. */
  async addAsLeader(version: number, what: string, verifyOnly: boolean, more: Partial<Producer> = {}): Promise<void> {
    const topics = [{ name: this.#topic, partitions: [0] }]
    const transactions = [{ transactionalId: this.id, ...this.producer, ...more, verifyOnly, topics }]
    await settled(this.#talk, 'AddPartitionsToTxn', version, `${this.id} ${what}`, { transactions })
  }

  async send(version: number, what: string, baseSequence: number, more: Partial<Producer> = {}): Promise<void> {
    const { producerId, producerEpoch } = { ...this.producer, ...more }
    const producer = { producerId: Number(producerId), producerEpoch, baseSequence }
    const records = batch([what], { timestamp: TIME, attributes: TRANSACTIONAL, ...producer })
    const body = produceBody(this.#topic, records, 0, { transactionalId: this.id })
    await settled(this.#talk, 'Produce', version, `${this.id} ${what}`, body)
  }

  async addOffsets(version: number, what: string, more: Body = {}): Promise<void> {
    const body = { transactionalId: this.id, ...this.producer, groupId: `${this.id}-group`, ...more }
    await settled(this.#talk, 'AddOffsetsToTxn', version, `${this.id} ${what}`, body)
  }

  async commitOffsets(version: number, what: string, committedOffset: number, more: Body = {}): Promise<void> {
    const partitions = [{ partitionIndex: 0, committedOffset, committedMetadata: 'm' }]
    await settled(this.#talk, 'TxnOffsetCommit', version, `${this.id} ${what}`, {
      transactionalId: this.id,
      groupId: `${this.id}-group`,
      ...this.producer,
      memberId: '',
      topics: [{ name: this.#topic, partitions }],
      ...more,
    })
  }

  async end(version: number, what: string, committed: boolean, more: Partial<Producer> = {}): Promise<void> {
    const body = { transactionalId: this.id, ...this.producer, committed, ...more }
    const response = await settled(this.#talk, 'EndTxn', version, `${this.id} ${what}`, body)
    if (version >= 5 && response['errorCode'] === 0) this.#learn(response)
  }

  /** The state of the id, when no markers are under way. */
  async describe(what: string): Promise<void> {
    for (let turn = 0; turn < 200; turn++) {
      const response = await this.#talk.quietly('DescribeTransactions', 0, { transactionalIds: [this.id] })
      if (!JSON.stringify(response).includes('"Prepare')) {
        this.#talk.note(`DescribeTransactions v0 ${this.id} ${what}`, response)
        return
      }
      await sleep(10)
    }
    throw new Error(`${this.id}: the transaction does not end`)
  }

  #learn({ producerId, producerEpoch }: Body): void {
    this.producer = { producerId: producerId ?? -1, producerEpoch: Number(producerEpoch) }
  }
}

async function older(talk: Talk, topic: string, version: number): Promise<void> {
  const client = new Client(talk, topic, `tx-old-${version}`)
  const add = Math.min(version, 3)
  const commit = Math.min(version, 4)
  await client.end(version, 'ends before it begins', true)
  await client.init(version, 'starts')
  await client.end(version, 'commits nothing', true)
  await client.end(version, 'aborts nothing', false)
  await client.send(7, 'too early', 0)
  await client.add(add, 'adds')
  await client.add(add, 'adds again')
  await client.add(add, 'of another producer', { producerId: 123_456 })
  await client.add(add, 'of a later epoch', { producerEpoch: 9 })
  const unknown = { name: `${topic}-unknown`, partitions: [0] }
  await client.add(add, 'adds an unknown topic', { topics: [{ name: topic, partitions: [0, 7] }, unknown] })
  await client.add(add, 'adds nothing', { topics: [] })
  await client.send(7, 'first', 0)
  await client.send(7, 'second', 1)
  await client.describe('after two records')
  await client.commitOffsets(commit, 'commits offsets too early', 3)
  await client.addOffsets(Math.min(version, 4), 'adds offsets')
  await client.addOffsets(Math.min(version, 4), 'adds offsets of another producer', { producerId: 123_456 })
  await client.addOffsets(Math.min(version, 4), 'adds offsets of an old epoch', { producerEpoch: -1 })
  await client.commitOffsets(commit, 'commits offsets', 3)
  if (commit >= 3) {
    await client.commitOffsets(commit, 'as an unknown member', 4, { memberId: 'm', generationIdOrMemberEpoch: 3 })
  }
  await client.end(version, 'of another producer', true, { producerId: 123_456 })
  await client.end(version, 'of a later epoch', true, { producerEpoch: 9 })
  await client.end(version, 'commits', true)
  await client.end(version, 'commits again', true)
  await client.end(version, 'aborts after the commit', false)
  await client.describe('after the commit')
  await client.add(add, 'adds for an abort')
  await client.send(7, 'third', 2)
  await client.end(version, 'aborts', false)
  await client.end(version, 'aborts again', false)
  await client.add(add, 'adds for a successor')
  const old = client.producer
  await client.init(version, 'starts again')
  await client.add(add, 'after its successor', old)
  await client.end(version, 'ends after its successor', true, old)
  await client.send(7, 'after its successor', 3, old)
}

async function newer(talk: Talk, topic: string): Promise<void> {
  const client = new Client(talk, topic, 'tx-new')
  await client.init(5, 'starts')
  await client.end(5, 'aborts nothing', false)
  await client.end(5, 'commits nothing', true)
  const first = client.producer
  await client.send(12, 'before its first batch', 1)
  await client.send(12, 'first', 0)
  await client.commitOffsets(5, 'commits offsets', 3)
  await client.describe('after a record')
  await client.end(5, 'commits', true)
  await client.end(5, 'commits again', true, first)
  await client.end(5, 'aborts after the commit', false, first)
  await client.send(12, 'with an old epoch', 1, first)
  await client.send(12, 'of another producer', 0, { producerId: 123_456 })
  await client.send(12, 'second', 0)
  await client.end(5, 'aborts', false)
  await client.describe('after the abort')
  for (const version of [4, 5]) {
    await client.addAsLeader(version, 'is not there', true)
    await client.addAsLeader(version, 'adds', false)
    await client.addAsLeader(version, 'is there', true)
    await client.addAsLeader(version, 'is there with an old epoch', true, first)
    await client.addAsLeader(version, 'adds with an old epoch', false, first)
    await client.end(5, `aborts after v${version}`, false)
  }
  const { producer } = client
  await client.init(5, 'asks for a new epoch', { ...producer })
  await client.init(5, 'asks again', { ...producer })
  await client.init(5, 'asks with an old epoch', { ...first })
  await client.init(5, 'asks as another producer', { producerId: 123_456, producerEpoch: 0 })
  await client.init(3, 'asks with an old epoch', { ...first })
  await client.init(5, 'takes no time', { transactionTimeoutMs: 0 })
  await client.init(5, 'takes a day', { transactionTimeoutMs: 86_400_000 })
}

/** Offsets that members of a group commit in a transaction (KIP-447), by name and by topic id. */
async function members(talk: Talk, topic: string, topicId: string): Promise<void> {
  const client = new Client(talk, topic, 'tx-member')
  const groupId = `${client.id}-group`
  await client.init(5, 'starts')
  const { memberId, generationId: generationIdOrMemberEpoch } = await enter(talk, groupId)
  const member = { memberId, generationIdOrMemberEpoch }
  const partitions = [{ partitionIndex: 0, committedOffset: 8, committedMetadata: '' }]
  const read = async (what: string): Promise<void> => {
    for (const requireStable of [true, false]) {
      const groups = [{ groupId, topics: null }]
      await talk.ask('OffsetFetch', 9, `${groupId} ${what} ${requireStable}`, { groups, requireStable })
    }
  }
  for (const version of [3, 5, 6]) {
    const commit = async (what: string, more: Body): Promise<void> => {
      const topics = [{ name: topic, topicId, partitions }]
      await client.commitOffsets(version, what, 0, { topics, ...more })
    }
    if (version === 3) await client.addOffsets(3, 'adds the group')
    await commit('as a member', member)
    await commit('of an old generation', { ...member, generationIdOrMemberEpoch: 0 })
    await commit('of a later generation', { ...member, generationIdOrMemberEpoch: 9 })
    await commit('as another member', { ...member, memberId: 'somebody' })
    await commit('as another instance', { ...member, groupInstanceId: 'somewhere' })
    await commit('without a member', {})
    await commit('without an id', { generationIdOrMemberEpoch })
    await commit('without a generation', { memberId })
    await commit('for unknown topics', {
      ...member,
      topics: [
        { name: 'tx-nothing', topicId: 'abcdefghijklmnopqrstuQ', partitions },
        { name: topic, topicId, partitions: [{ partitionIndex: 99, committedOffset: 1, committedMetadata: null }] },
      ],
    })
    await commit('of an unknown group', { ...member, groupId: `${groupId}-${version}` })
    await read(`before the end ${version}`)
    await client.end(version === 3 ? 3 : 5, `commits ${version}`, version !== 5)
    await client.describe(`after ${version}`)
    await read(`after the end ${version}`)
  }
  // Otherwise the member would time out during another conversation.
  await talk.ask('LeaveGroup', 2, `${groupId} leaves`, { groupId, memberId })
}

/** Offsets that a member of a consumer group (KIP-848) commits in a transaction. */
async function newMembers(talk: Talk, topic: string): Promise<void> {
  const client = new Client(talk, topic, 'tx-848')
  const groupId = `${client.id}-group`
  await client.init(5, 'starts')
  const memberId = 'aaaaaaaaaaaaaaaaaaaaaQ'
  const beat = { groupId, memberId, rebalanceTimeoutMs: 60_000, subscribedTopicNames: [topic], topicPartitions: [] }
  const joined = await talk.ask('ConsumerGroupHeartbeat', 1, groupId, { ...beat, memberEpoch: 0 })
  const epoch = Number(joined?.['memberEpoch'])
  for (const version of [3, 5]) {
    if (version === 3) await client.addOffsets(3, 'adds the group')
    for (const [what, generationIdOrMemberEpoch, member] of [
      ['as a member', epoch, memberId],
      ['with an old epoch', epoch - 1, memberId],
      ['with a later epoch', epoch + 1, memberId],
      ['as another member', epoch, 'somebody'],
      ['without a member', -1, ''],
    ] as const) {
      await client.commitOffsets(version, what, 5, { generationIdOrMemberEpoch, memberId: member })
    }
    await client.end(version, `commits ${version}`, true)
    await client.describe(`after ${version}`)
  }
  await talk.ask('ConsumerGroupHeartbeat', 1, `${groupId} leaves`, { groupId, memberId, memberEpoch: -1 })
}

async function shown(talk: Talk, topic: string): Promise<void> {
  const client = new Client(talk, topic, 'tx-shown')
  await client.init(5, 'starts')
  await client.init(5, 'starts again')
  await client.send(12, 'first', 0)
  await talk.ask('DescribeTransactions', 0, 'unknown and empty', { transactionalIds: ['tx-nobody', '', 'tx-shown'] })
  for (const version of talk.versions('ListTransactions')) {
    const list = async (what: string, body: Body): Promise<void> => {
      await talk.ask('ListTransactions', version, what, { stateFilters: [], producerIdFilters: [], ...body })
    }
    await list('open', { stateFilters: ['Ongoing'] })
    await list('unknown states', { stateFilters: ['Ongoing', 'ongoing', 'Dead', 'Nothing'] })
    await list('of a producer', { producerIdFilters: [client.producer.producerId] })
    await list('of nobody', { producerIdFilters: [999_999] })
    if (version >= 1) await list('for an hour', { durationFilter: 3_600_000, stateFilters: ['Ongoing'] })
    if (version >= 2) {
      for (const transactionalIdPattern of ['tx-sh.*', 'tx-sh', '', '(', null]) {
        await list(`pattern ${transactionalIdPattern}`, { transactionalIdPattern, stateFilters: ['Ongoing'] })
      }
    }
  }
  const marker = { transactionResult: false, coordinatorEpoch: 0, topics: [{ name: topic, partitionIndexes: [0, 9] }] }
  for (const version of talk.versions('WriteTxnMarkers')) {
    const write = async (what: string, more: Body): Promise<void> => {
      const markers = [{ ...marker, ...client.producer, transactionVersion: 0, ...more }]
      await talk.ask('WriteTxnMarkers', version, what, { markers })
    }
    await write('with an old epoch', { producerEpoch: 0 })
    if (version >= 2) await write('late', { transactionVersion: 2 })
    await write('of a producer without records', { producerId: 777_000 + version })
    await write('ends the transaction', {})
    await write('ends it again', {})
    await write('of an old coordinator', { coordinatorEpoch: -1 })
  }
  // The markers above did not go through the coordinator. Without this end, the transaction would time out during
  // another conversation, and not at the same moment on both servers.
  await client.end(5, 'aborts', false)
  await client.describe('after the abort')
}

async function read(talk: Talk, topic: string): Promise<void> {
  for (const isolationLevel of [0, 1]) {
    await talk.ask('Fetch', 12, `${topic} with isolation ${isolationLevel}`, {
      maxWaitMs: 0,
      minBytes: 0,
      maxBytes: 1 << 24,
      isolationLevel,
      topics: [{ topic, partitions: [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 1 << 20 }] }],
    })
  }
}

export const transactions: Conversation = {
  name: 'transactions',
  talk: async (talk) => {
    await coordinatorReady(talk)
    await producerIdsReady(talk)
    await transactionsReady(talk)
    for (const version of [0, 1, 2, 3, 4]) {
      const topic = `tx-old-${version}`
      await talk.topic(topic, 2)
      await older(talk, topic, version)
      await read(talk, topic)
    }
    // Apache Kafka's group coordinator learns of a topic after Metadata shows it, and assigns nothing until then.
    await talk.topic('tx-848', 1)
    await talk.topic('tx-new', 2)
    await newer(talk, 'tx-new')
    await read(talk, 'tx-new')
    await members(talk, 'tx-member', await talk.topic('tx-member', 1))
    await newMembers(talk, 'tx-848')
    await talk.topic('tx-shown', 1)
    await shown(talk, 'tx-shown')
    await read(talk, 'tx-shown')
  },
}
