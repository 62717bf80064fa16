/** Steady traffic with retention, compaction and transactions, and a churn of clients, groups and topics. */
import assert from 'node:assert/strict'
import { setTimeout as sleep } from 'node:timers/promises'
import { Kafka } from '@ottla/client'

/** Retention periods are minutes instead of days, so that the cluster can reach its steady state within the run. */
export const SETTINGS: Readonly<Record<string, string>> = {
  'log.segment.bytes': '1048576',
  'log.roll.ms': '120000',
  'log.retention.ms': '180000',
  'log.retention.check.interval.ms': '10000',
  'log.cleaner.delete.retention.ms': '60000',
  'offsets.retention.minutes': '2',
  'offsets.retention.check.interval.ms': '30000',
  'producer.id.expiration.ms': '120000',
  'producer.id.expiration.check.interval.ms': '30000',
  'transactional.id.expiration.ms': '120000',
  'transaction.remove.expired.transaction.cleanup.interval.ms': '30000',
  'metadata.log.segment.ms': '120000',
  'metadata.log.max.snapshot.interval.ms': '120000',
  'metadata.max.retention.ms': '180000',
}

const KEYS = 5000
const VALUE_BYTES = 500
const DRAIN_TIMEOUT_MS = 60_000

function records(count: number, round: number): { readonly key: string; readonly value: string }[] {
  return Array.from({ length: count }, (_, index) => ({
    key: `${(round * count + index) % KEYS}`,
    value: `${round}`.padEnd(VALUE_BYTES),
  }))
}

export class Workload {
  /** `acknowledged` and `consumed` cover the topics without compaction, and exclude aborted records. */
  readonly counts = { acknowledged: 0, consumed: 0, transactions: 0, clients: 0 }
  /** Of produce requests. The caller removes those that it has sampled. */
  readonly latenciesMs: number[] = []
  readonly #brokers: string[]
  readonly #signal: AbortSignal

  constructor(brokers: string[], signal: AbortSignal) {
    this.#brokers = brokers
    this.#signal = signal
  }

  /** Runs until the signal aborts. Rejects if an operation fails, or if the consumer's count differs at the end. */
  async run(): Promise<void> {
    const { counts } = this
    await using kafka = this.#connect('soak')
    await kafka.admin().topics.create([
      { name: 'plain', partitions: 12 },
      { name: 'compacted', partitions: 3, configs: { 'cleanup.policy': 'compact' } },
      { name: 'transactional', partitions: 3 },
    ])
    const consumer = kafka.consumer({
      groupId: 'soak',
      topics: ['plain', 'transactional'],
      autoOffsetReset: 'earliest',
      isolationLevel: 'read_committed',
    })
    const reading = consumer.run({ eachRecord: () => counts.consumed++ })
    await Promise.race([
      reading,
      Promise.all([this.#produce(kafka), this.#transact(kafka), this.#repeat(2000, (round) => this.#churn(round))]),
    ])
    const deadline = performance.now() + DRAIN_TIMEOUT_MS
    do await sleep(1000)
    while (counts.consumed < counts.acknowledged && performance.now() < deadline)
    assert.equal(counts.consumed, counts.acknowledged)
  }

  async #produce(kafka: Kafka): Promise<void> {
    const plain = kafka.producer()
    const compressed = kafka.producer({ compression: 'zstd' })
    await this.#repeat(250, async (round) => {
      const startMs = performance.now()
      await plain.sendBatch('plain', records(100, round))
      this.latenciesMs.push(performance.now() - startMs)
      this.counts.acknowledged += 100
      await compressed.sendBatch('compacted', [...records(50, round), { key: `deleted-${round}`, value: null }])
    })
  }

  async #transact(kafka: Kafka): Promise<void> {
    const producer = kafka.producer({ transactionalId: 'soak' })
    const rollback = new Error('a deliberate abort')
    await this.#repeat(1000, async (round) => {
      try {
        await producer.transact(async (transaction) => {
          await transaction.sendBatch('transactional', records(10, round))
          await transaction.sendBatch('compacted', records(10, round))
          if (round % 4 === 0) throw rollback
        })
        this.counts.acknowledged += 10
      } catch (error) {
        if (error !== rollback) throw error
      }
      this.counts.transactions++
    })
  }

  /** A client that deletes its topic, but leaves its group, offsets, producer id and transactional id to expire. */
  async #churn(round: number): Promise<void> {
    const name = `client-${round}`
    await using kafka = this.#connect(name)
    await kafka.admin().topics.create({ name, partitions: 2 })
    await kafka.producer({ transactionalId: name }).transact(async (transaction) => {
      for (const topic of [name, 'compacted']) await transaction.sendBatch(topic, records(10, round))
    })
    const groupProtocol = round % 2 === 0 ? 'classic' : 'consumer'
    const consumer = kafka.consumer({
      groupId: name,
      topics: [name, 'transactional'],
      autoOffsetReset: 'earliest',
      groupProtocol,
    })
    const topics = new Set<string>()
    for await (const { topic } of consumer) {
      if (topics.add(topic).size === 2) break
    }
    await consumer.close()
    await kafka.admin().topics.delete(name)
    this.counts.clients++
  }

  #connect(clientId: string): Kafka {
    return new Kafka({ brokers: this.#brokers, clientId, logger: 'error' })
  }

  async #repeat(pauseMs: number, step: (round: number) => Promise<void>): Promise<void> {
    for (let round = 0; !this.#signal.aborted; round++) {
      await step(round)
      await sleep(pauseMs)
    }
  }
}
