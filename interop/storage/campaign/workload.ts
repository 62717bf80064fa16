// Creates the topics, runs the writers, and reads everything back from every replica.
import { isDeepStrictEqual } from 'node:util'
import { sleep } from '../../harness/process.ts'
import { Seeded } from '../faults/schedule.ts'
import { Client, type LogRecord, type Partition, type Replica } from './client.ts'
import { type Contents, isCompacted, Ledger, METADATA, OFFSETS, TRANSACTIONAL } from './ledger.ts'
import type { ClusterPlan, RoundPlan } from './plan.ts'
import { PROGRESS_TIMEOUT_MS, Violation } from './verdict.ts'
import {
  BULK_TOPIC,
  COUNTER_CONFIG,
  configChanger,
  GROUP,
  idempotentProducer,
  offsetCommitter,
  openSession,
  pipelinedProducer,
  plainProducer,
  TOPIC_RESOURCE,
  transactionalProducer,
  type Writer,
  type WriterContext,
} from './writers.ts'

const BROKER_RESOURCE = 4
const RETRY_BACKOFF_MS = 300
/** Keeps the logs small enough to read in full after every round. */
const LARGE_BATCH_PAUSE_MS = 700

export const TOPICS: readonly { topic: string; numPartitions: number; configs: Record<string, string> }[] = [
  { topic: 'orders', numPartitions: 3, configs: { [COUNTER_CONFIG.name]: '0' } },
  { topic: 'rolling', numPartitions: 1, configs: { 'segment.ms': '700' } },
  { topic: 'compacted', numPartitions: 1, configs: { 'cleanup.policy': 'compact', 'segment.ms': '1000' } },
  { topic: 'transactional', numPartitions: 1, configs: { 'segment.ms': '4000' } },
]

const WRITERS: readonly ((context: WriterContext) => Writer)[] = [
  (context) => idempotentProducer(context, 'orders-0'),
  (context) => idempotentProducer(context, 'orders-1'),
  (context) => plainProducer(context, 'orders-2'),
  (context) => idempotentProducer(context, 'rolling-0'),
  (context) => plainProducer(context, 'compacted-0'),
  transactionalProducer,
  offsetCommitter,
  configChanger,
]

const PIPELINED_PARTITIONS = ['orders-0', 'orders-1', 'orders-2']

/** Repeats `attempt` until it succeeds. */
export async function insist<T>(
  action: string,
  attempt: () => Promise<T>,
  deadline: number = Date.now() + PROGRESS_TIMEOUT_MS,
): Promise<T> {
  for (;;) {
    try {
      return await attempt()
    } catch (error) {
      if (error instanceof Violation) throw error
      if (Date.now() > deadline) throw new Violation('no way forward', `cannot ${action}: ${String(error)}`)
      await sleep(RETRY_BACKOFF_MS)
    }
  }
}

export class Workload {
  readonly ledger: Ledger = new Ledger()
  readonly #addresses: ReadonlyMap<number, string>
  readonly #usesSasl: boolean
  readonly #client: Client
  readonly #contexts: readonly WriterContext[]
  #writers: readonly Writer[] = []
  #loops: Promise<void>[] = []
  #isRunning = false

  constructor(addresses: ReadonlyMap<number, string>, usesSasl: boolean, seed: number) {
    this.#addresses = addresses
    this.#usesSasl = usesSasl
    this.#client = this.createClient()
    let serial = 0
    this.#contexts = [...WRITERS, ...PIPELINED_PARTITIONS].map((_, index) => ({
      client: this.createClient(),
      ledger: this.ledger,
      random: new Seeded(seed * 1000 + index),
      nextSerial: () => ++serial,
    }))
    this.replaceWriters()
  }

  createClient(): Client {
    return new Client(this.#addresses, this.#usesSasl)
  }

  /** Call this and `removePipelinedWriters` while the workload is stopped. */
  addPipelinedWriters(): void {
    const contexts = this.#contexts.slice(WRITERS.length)
    const added = PIPELINED_PARTITIONS.map((partition, index) => pipelinedProducer(contexts[index]!, partition))
    this.#writers = [...this.#writers, ...added]
  }

  removePipelinedWriters(): void {
    this.#writers = this.#writers.slice(0, WRITERS.length)
  }

  /** After a loss, producers cannot continue their sequences. */
  replaceWriters(): void {
    this.#writers = WRITERS.map((create, index) => create(this.#contexts[index]!))
  }

  /** Creates whatever is missing. Rejects until all of it exists. */
  async createTopics({ flushSetting }: ClusterPlan): Promise<void> {
    const existing = new Set((await this.#client.partitions()).map(({ topic }) => topic))
    const flushEntry = { name: flushSetting, value: '10000' }
    for (const { topic, numPartitions, configs } of TOPICS.filter((wanted) => !existing.has(wanted.topic))) {
      const configEntries = Object.entries(configs).map(([name, value]) => ({ name, value }))
      if (flushSetting === 'flush.ms') configEntries.push(flushEntry)
      const topics = [{ topic, numPartitions, replicationFactor: this.#addresses.size, configEntries }]
      await this.#client.sendToAny('CreateTopics', { topics, timeout: 10_000 })
    }
    for (const coordinatorType of [0, 1]) {
      await this.#client.sendToAny('GroupCoordinator', { groupId: GROUP, coordinatorType })
    }
    if (flushSetting !== 'log.flush.interval.ms') return
    for (const id of this.#addresses.keys()) {
      await this.#client.send(id, 'AlterConfigs', {
        resources: [{ type: BROKER_RESOURCE, name: String(id), configEntries: [flushEntry] }],
      })
    }
  }

  /** Requires one acknowledgement for every writer. */
  async proveWritable(deadline?: number): Promise<void> {
    await Promise.all(
      this.#writers.map((writer) => insist(`write to ${writer.partition}`, () => writer.write(false), deadline)),
    )
  }

  start(batches: RoundPlan['batches']): void {
    this.#isRunning = true
    this.#loops = this.#writers.map(async (writer, index) => {
      const { random } = this.#contexts[index]!
      while (this.#isRunning) {
        const isLarge = random.chance({ small: 0, mixed: 0.1, large: 1 }[batches])
        // Errors are expected under faults. `proveWritable` catches those that persist.
        await writer.write(isLarge).catch(() => sleep(RETRY_BACKOFF_MS))
        if (this.#isRunning) await sleep(random.between(0, 2 * (isLarge ? LARGE_BATCH_PAUSE_MS : writer.pauseMs)))
      }
    })
  }

  async stop(): Promise<void> {
    this.#isRunning = false
    await Promise.all(this.#loops)
    for (const { client } of this.#contexts) client.disconnect()
    this.#client.disconnect()
  }

  /** Rejects unless all replicas are in sync, readable and equal. */
  async readContents(): Promise<Contents> {
    const partitions = await this.#client.partitions()
    const degraded = partitions.find(({ leader, isr }) => leader < 0 || isr.length < this.#addresses.size)
    if (degraded !== undefined) {
      throw new Error(`${degraded.name} has leader ${degraded.leader} and ISR [${degraded.isr.join()}]`)
    }
    const counters = new Map([
      [OFFSETS, await this.#committedOffset()],
      [METADATA, await this.#configValue()],
    ])
    const logs = new Map<string, readonly LogRecord[]>()
    for (const partition of partitions.filter(({ topic }) => topic !== BULK_TOPIC)) {
      const { name, leader } = partition
      const replicas = await this.#readReplicas(partition, false)
      const reference = replicas.get(leader)!
      for (const [id, replica] of replicas) {
        if (!isDeepStrictEqual(comparable(name, replica), comparable(name, reference))) {
          throw new Violation('replicas differ', `${name} differs between broker ${id} and its leader ${leader}`)
        }
      }
      if (!name.startsWith('__')) logs.set(name, reference.records)
    }
    return { logs, counters }
  }

  /** Ends the open transaction, and reads each replica of the transactional partition with `read_committed`. */
  async readCommitted(): Promise<Replica[]> {
    await insist('end the open transaction', () => openSession(this.#client, GROUP))
    return await insist('read committed records', async () => {
      const partition = (await this.#client.partitions()).find(({ name }) => name === TRANSACTIONAL)!
      return [...(await this.#readReplicas(partition, true)).values()]
    })
  }

  async #readReplicas(partition: Partition, isReadCommitted: boolean): Promise<Map<number, Replica>> {
    const replicas = new Map<number, Replica>()
    for (const id of partition.isr) replicas.set(id, await this.#client.read(id, partition, isReadCommitted))
    return replicas
  }

  async #committedOffset(): Promise<number> {
    type Response = { responses: { partitions: { offset: string }[] }[] }
    const topics = [{ topic: 'orders', partitions: [{ partition: 0 }] }]
    const { responses } = await this.#client.sendToLeader<Response>(OFFSETS, 'OffsetFetch', { groupId: GROUP, topics })
    return Number(responses[0]!.partitions[0]!.offset)
  }

  async #configValue(): Promise<number> {
    type Response = { resources: { configEntries: { configValue: string; isDefault: boolean }[] }[] }
    const resources = [{ type: TOPIC_RESOURCE, name: COUNTER_CONFIG.topic, configNames: [COUNTER_CONFIG.name] }]
    const values = new Set<number>()
    for (const id of this.#addresses.keys()) {
      const response = await this.#client.send<Response>(id, 'DescribeConfigs', { resources })
      const { configValue, isDefault } = response.resources[0]!.configEntries[0]!
      values.add(isDefault ? 0 : Number(configValue))
    }
    if (values.size > 1) throw new Violation('replicas differ', 'the brokers disagree about a topic config')
    return [...values][0]!
  }
}

/** Replicas compact independently, so they need to agree only on the latest record of each key. */
function comparable(partition: string, { records, highWatermark }: Replica): unknown {
  return [highWatermark, isCompacted(partition) ? new Map(records.map((record) => [record.key, record])) : records]
}
