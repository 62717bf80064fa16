import type {
  Consumer,
  EachBatchPayload,
  EachMessagePayload,
  Kafka,
  KafkaMessage,
  PartitionAssigner,
} from '@ottla/client/kafkajs'
import { Activity, CONSUMER_TIMING } from './activity.ts'
import type { ConsumerProgram } from './consumer-programs.ts'
import { type Environment, invoke } from './environment.ts'

const LIFECYCLE_EVENTS = ['CONNECT', 'DISCONNECT', 'STOP', 'CRASH', 'GROUP_JOIN', 'REBALANCING'] as const
type Outcome = 'commit' | 'abort'

/** Runs each step once the consumer is idle, so that batches have the same boundaries in every run. */
export class ConsumerRun {
  readonly #environment: Environment
  readonly #program: ConsumerProgram
  readonly #topic: string
  readonly #groupId: string
  readonly #kafka: Kafka
  readonly #consumer: Consumer
  readonly #activity = new Activity()
  /** Observations since the last step. Their order is compared within a partition, and among lifecycle events (-1). */
  readonly #observed: { partition: number; label: string; value: unknown }[] = []
  readonly #handlerCalls: number[] = []
  readonly #endOffsets: number[] = []
  readonly #resumers = new Map<number, () => void>()
  #lastBatch: EachBatchPayload | null = null
  #isRunning = false
  #joins = 0
  #transactions = 0

  constructor(environment: Environment, program: ConsumerProgram) {
    this.#environment = environment
    this.#program = program
    this.#topic = environment.resolve('$orders')
    this.#groupId = environment.resolve('$group')
    this.#kafka = environment.kafka({ clientId: 'main', socketFactory: this.#activity.socketFactory })
    const restartOnFailure = async (error: Error): Promise<boolean> => {
      this.#observe(-1, 'restartOnFailure', error)
      if (program.restartOnFailure === 'reject') throw new Error('undecided')
      return program.restartOnFailure === 'yes'
    }
    const retry = {
      retries: program.retries,
      initialRetryTime: 1,
      maxRetryTime: 1,
      ...(program.restartOnFailure !== 'default' && { restartOnFailure }),
    }
    this.#consumer = environment.own(
      this.#kafka.consumer({ groupId: this.#groupId, retry, ...this.#groupOptions(), ...program.options }),
    )
    this.#listen()
  }

  async execute(): Promise<void> {
    const environment = this.#environment
    await environment.createTopic(this.#topic, this.#program.partitions)
    for (const step of [...this.#program.steps, ['disconnect'] as const]) {
      const result = await invoke(step[0] in this.#steps ? this.#steps : this.#consumer, step)
      await this.#settle()
      environment.record(JSON.stringify(step), result)
      for (const { label, value } of this.#observed.splice(0).sort((a, b) => b.partition - a.partition)) {
        environment.record(label, value)
      }
      environment.record('paused', this.#consumer.paused())
      await environment.recordCommitted()
    }
  }

  readonly #steps = {
    append: (partition: number, count: number, outcome: Outcome | 'plain') => this.#append(partition, count, outcome),
    subscribeToPattern: (fromBeginning: boolean) =>
      this.#consumer.subscribe({ topics: [new RegExp(`^${this.#topic}`)], fromBeginning }),
    run: async (handler: string, options: object) => {
      this.#isRunning = true
      await this.#consumer.run({ ...options, [handler]: this.#handle }).catch((error: unknown) => {
        this.#isRunning = false
        throw error
      })
    },
    stop: () => this.#shutDown('stop'),
    disconnect: () => this.#shutDown('disconnect'),
    rebalance: () => this.#rebalance(),
    resolveLate: () => this.#lastBatch?.resolveOffset(this.#lastBatch.batch.lastOffset()),
    resumeFromHandler: () => {
      for (const resume of this.#resumers.values()) resume()
    },
  }

  /** The custom assigner gives all partitions to the first member. */
  #groupOptions(): object {
    if (!this.#program.hasCustomAssigner) return CONSUMER_TIMING
    const { MemberAssignment, MemberMetadata } = this.#environment.library.AssignerProtocol
    const fields = { version: 0, userData: Buffer.from('data') }
    const assigner: PartitionAssigner = ({ cluster }) => ({
      name: 'first',
      version: 0,
      protocol: ({ topics }) => ({ name: 'first', metadata: MemberMetadata.encode({ ...fields, topics }) }),
      assign: async ({ members, topics }) => {
        const all = topics.map(
          (topic) => [topic, cluster.findTopicPartitionMetadata(topic).map(({ partitionId }) => partitionId)] as const,
        )
        return members.map(({ memberId }) => {
          const assignment = Object.fromEntries(memberId.startsWith('main') ? all : [])
          return { memberId, memberAssignment: MemberAssignment.encode({ ...fields, assignment }) }
        })
      },
    })
    return { ...CONSUMER_TIMING, partitionAssigners: [assigner] }
  }

  #listen(): void {
    const consumer = this.#consumer
    const { events } = consumer
    for (const name of LIFECYCLE_EVENTS) {
      consumer.on(events[name], ({ type, payload }) => this.#observe(-1, type, payload))
    }
    for (const name of [events.START_BATCH_PROCESS, events.END_BATCH_PROCESS]) {
      consumer.on(name, ({ payload }) => this.#observe((payload as { partition: number }).partition, name, payload))
    }
    if (this.#program.partitions === 1) {
      consumer.on(events.COMMIT_OFFSETS, ({ type, payload }) => {
        // KafkaJS leaks whichever types it was given, including its internal Long class.
        const offsets = payload.topics.flatMap(({ partitions }) => partitions.map(({ offset }) => String(offset)))
        this.#observe(0, type, offsets)
      })
    }
    consumer.on(events.FETCH, () => this.#activity.fetched())
    consumer.on(events.GROUP_JOIN, () => {
      this.#joins++
      this.#lastBatch = null
    })
    consumer.on(events.CRASH, ({ payload }) => (this.#isRunning = payload.restart))
  }

  #observe(partition: number, label: string, value: unknown): void {
    this.#observed.push({ partition, label, value })
    this.#activity.changed()
  }

  #settle(): Promise<void> {
    return this.#activity.settle(() => this.#isRunning)
  }

  async #shutDown(method: 'stop' | 'disconnect'): Promise<void> {
    this.#isRunning = false
    await this.#consumer[method]().finally(this.#activity.begin())
  }

  async #append(partition: number, count: number, outcome: Outcome | 'plain'): Promise<void> {
    const topic = this.#topic
    const start = this.#endOffsets[partition] ?? 0
    const messages = Array.from({ length: count }, (_, index) => ({
      partition,
      value: index === 3 ? null : `v${start + index}`,
      timestamp: '1700000000000',
      ...(index === 1 && { key: 'key', headers: { single: 'a', repeated: ['b', 'c'] } }),
    }))
    // A running consumer that reads uncommitted records may or may not get the marker in the same fetch.
    if (outcome === 'plain' || (this.#isRunning && this.#program.options['readUncommitted'] === true)) {
      this.#endOffsets[partition] = start + count
      await (await this.#environment.fixtureProducer()).send({ topic, messages })
      return
    }
    this.#endOffsets[partition] = start + count + 1
    const transaction = await (await this.#environment.fixtureProducer(this.#transactionalOptions())).transaction()
    await transaction.send({ topic, messages })
    await transaction[outcome]()
    for (;;) {
      const ends = await this.#environment.inspector.fetchTopicOffsets(topic)
      if (ends.some((end) => end.partition === partition && Number(end.high) > start + count)) return
    }
  }

  #transactionalOptions(): object {
    return { transactionalId: `${this.#topic}-${this.#transactions++}` }
  }

  /** A second member joins and leaves, without committing. Handlers that fail meanwhile would race with it. */
  async #rebalance(): Promise<void> {
    const remaining = this.#program.script.slice(this.#handlerCalls[0] ?? 0).flat()
    if (!this.#isRunning || remaining.some(([action]) => action === 'throw' || action === 'shutDown')) return
    const kafka = this.#environment.kafka({ clientId: 'visitor' })
    const visitor = this.#environment.own(kafka.consumer({ groupId: this.#groupId, ...this.#groupOptions() }))
    await visitor.subscribe({ topic: this.#topic })
    for (const change of [
      () => visitor.run({ autoCommit: false, eachMessage: async () => {} }),
      () => visitor.disconnect(),
    ]) {
      const joins = this.#joins
      await change()
      await this.#activity.until(() => this.#joins > joins)
      await this.#settle()
    }
  }

  readonly #handle = async (payload: EachBatchPayload | EachMessagePayload): Promise<void> => {
    const isBatch = 'batch' in payload
    const { partition } = isBatch ? payload.batch : payload
    const messages = isBatch ? [...payload.batch.messages] : [payload.message]
    const index = this.#handlerCalls[partition] ?? 0
    this.#handlerCalls[partition] = index + 1
    this.#observe(partition, `delivered from ${partition}`, messages.map(comparedFields))
    if (isBatch && partition === 0) this.#lastBatch = payload
    if (isBatch) this.#observe(partition, 'batch', describeBatch(payload))
    const actions = {
      ...this.#actions(payload, partition, Number(messages[0]!.offset)),
      ...(isBatch && batchActions(payload)),
    }
    const end = this.#activity.begin()
    try {
      for (const action of this.#program.script[index] ?? [['resolveAll']]) {
        // A failure during shutdown races with the end of the shutdown in KafkaJS.
        if (action[0] === 'throw' && this.#isRunning) throw this.#failure(action[1] as string)
        if (action[0] in actions) this.#observe(partition, action.join(' '), await invoke(actions, action))
      }
    } finally {
      end()
    }
  }

  #actions(payload: EachBatchPayload | EachMessagePayload, partition: number, first: number): object {
    const topic = this.#topic
    return {
      heartbeat: () => payload.heartbeat(),
      pause: () => void this.#resumers.set(partition, payload.pause()),
      resume: () => this.#consumer.resume([{ topic, partitions: [partition] }]),
      seek: (offset: string) => this.#consumer.seek({ topic, partition, offset }),
      commitOffsets: (delta: number) =>
        this.#consumer.commitOffsets([{ topic, partition, offset: String(first + delta) }]),
      shutDown: (method: 'stop' | 'disconnect') => void this.#shutDown(method),
      sendOffsets: async (delta: number, outcome: Outcome) => {
        const options = this.#transactionalOptions()
        const producer = this.#environment.own(this.#kafka.producer(options))
        await producer.connect()
        const transaction = await producer.transaction()
        const topics = [{ topic, partitions: [{ partition, offset: String(first + delta) }] }]
        await transaction.sendOffsets({ consumerGroupId: this.#groupId, topics })
        await transaction[outcome]()
        await this.#environment.awaitMarkers(options)
      },
    }
  }

  #failure(kind: string): unknown {
    const { KafkaJSError, KafkaJSNonRetriableError } = this.#environment.library
    return {
      Error: new Error('failed'),
      TypeError: new TypeError('failed'),
      object: { status: 'error', message: 'failed' },
      string: 'failed',
      nonRetriable: new KafkaJSNonRetriableError('failed'),
      retriable: new KafkaJSError('failed'),
    }[kind]
  }
}

function batchActions(payload: EachBatchPayload): object {
  const { messages } = payload.batch
  return {
    resolve: (delta: number) => payload.resolveOffset(String(Number(messages[0]!.offset) + delta)),
    resolveAll: () => payload.resolveOffset(messages.at(-1)!.offset),
    processUntilStale: () => {
      const state = { isRunning: payload.isRunning(), isStale: payload.isStale() }
      if (state.isRunning && !state.isStale) {
        for (const { offset } of messages) payload.resolveOffset(offset)
      }
      return state
    },
    commitOffsetsIfNecessary: () => payload.commitOffsetsIfNecessary(),
    commitUncommitted: () => payload.commitOffsetsIfNecessary(payload.uncommittedOffsets()),
    uncommittedOffsets: () => payload.uncommittedOffsets(),
  }
}

function describeBatch({ batch }: EachBatchPayload): unknown[] {
  return [
    batch.highWatermark,
    batch.isEmpty(),
    batch.firstOffset(),
    batch.lastOffset(),
    batch.offsetLag(),
    batch.offsetLagLow(),
  ]
}

function comparedFields(message: KafkaMessage & { isControlRecord?: boolean }): unknown[] {
  const { offset, key, value, headers, timestamp, attributes, isControlRecord } = message
  return [offset, key, value, headers, timestamp, attributes, isControlRecord]
}
