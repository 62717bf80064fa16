// Clients that use a cluster while a test does harm to it. librdkafka and Kafka's Java client write with idempotence,
// and read as one consumer group. Ottla's client sends one record after the other and measures how long it has to wait.

import { Kafka, type Producer } from '@ottla/client'
import { expect } from 'vitest'
import type { Driver } from '../harness/drivers/driver.ts'
import { clients } from '../harness/drivers/index.ts'
import { sleep, until } from '../harness/process.ts'
import { describeDuplicates, type StoredRecord } from './duplicates.ts'

const TOPIC = 'orders'
const GROUP = 'billing'
const PARTITIONS = 3
const LIBRDKAFKA = 'confluent-python'
/** A limit for a program that hangs, many times longer than the work takes. */
const LIMIT_MS = 120_000

/** One client of another project. It writes numbered records without a pause, and is a member of the group. */
class OtherClient {
  readonly acknowledged: string[] = []
  readonly errors: string[] = []
  readonly #name: string
  readonly #driver: Driver
  #isOver = false
  #writing: Promise<void>[] = []
  #rounds = 0

  constructor(name: string, bootstrap: string) {
    this.#name = name
    this.#driver = clients.find((client) => client.name === name)!.start(bootstrap)
  }

  async begin(producers: number): Promise<void> {
    const group = { member: this.#name, group: GROUP, topic: TOPIC, sessionTimeoutMs: 10_000, commit: true }
    await this.#driver.call('join', group)
    this.#writing = Array.from({ length: producers }, () => this.#write())
  }

  async seen(): Promise<readonly string[]> {
    return (await this.#driver.call('status', { member: this.#name })).values
  }

  async endWriting(): Promise<void> {
    this.#isOver = true
    await Promise.all(this.#writing)
  }

  async close(): Promise<void> {
    await this.#driver.call('leave', { member: this.#name })
    await this.#driver.close()
  }

  async #write(): Promise<void> {
    while (!this.#isOver) {
      const prefix = `${this.#name}-${this.#rounds++}-`
      const generate = { count: 400, prefix, paceMs: 5 }
      try {
        const { count } = await this.#driver.call('produce', { topic: TOPIC, generate, idempotent: true }, LIMIT_MS)
        for (let at = 0; at < count; at++) this.acknowledged.push(`${prefix}${at}`)
      } catch (error) {
        this.errors.push((error as Error).message)
        // The call of a driver that has ended fails at once, and would starve the event loop.
        await sleep(1000)
      }
    }
  }
}

/** Sends one record after the other to partition 0, and remembers when each was acknowledged. */
class Probe {
  readonly times: number[] = []
  readonly acknowledged: string[] = []
  readonly errors: string[] = []
  readonly #producer: Producer
  #isOver = false
  readonly #running: Promise<void>

  constructor(kafka: Kafka) {
    this.#producer = kafka.producer()
    this.#running = this.#run()
  }

  async end(): Promise<void> {
    this.#isOver = true
    await this.#running
  }

  async #run(): Promise<void> {
    for (let count = 0; !this.#isOver; count++) {
      try {
        await this.#producer.send(TOPIC, { value: `probe-${count}`, partition: 0 })
        this.times.push(performance.now())
        this.acknowledged.push(`probe-${count}`)
      } catch (error) {
        this.errors.push((error as Error).message)
      }
      await sleep(5)
    }
  }
}

export class ClusterLoad {
  readonly #kafka: Kafka
  readonly #copies: number
  readonly #others: readonly OtherClient[]
  readonly #probe: Probe

  private constructor(kafka: Kafka, bootstrap: string, copies: number) {
    this.#kafka = kafka
    this.#copies = copies
    this.#others = [LIBRDKAFKA, 'java-4.4.0'].map((name) => new OtherClient(name, bootstrap))
    this.#probe = new Probe(kafka)
  }

  /** Creates the topic with `copies` replicas, and begins to write and read. */
  static async begin(bootstrap: string, copies: number, librdkafkaProducers = 1): Promise<ClusterLoad> {
    const kafka = new Kafka({ brokers: bootstrap.split(','), logger: 'error' })
    await kafka.admin().topics.create({ name: TOPIC, partitions: PARTITIONS, replicationFactor: copies })
    const load = new ClusterLoad(kafka, bootstrap, copies)
    const [librdkafka, java] = load.#others
    await librdkafka!.begin(librdkafkaProducers)
    await java!.begin(1)
    return load
  }

  /** Resolves when every partition has all its replicas in sync. */
  async healthy(): Promise<void> {
    let last = ''
    await until(
      'all replicas are in sync',
      LIMIT_MS,
      async () => {
        const topics = await this.#kafka.admin().topics.list({ internal: true })
        const behind = topics.flatMap(({ name, partitions }) =>
          partitions
            .filter(({ isr }) => isr.length < this.#copies)
            .map(({ index, isr }) => `${name}-${index} has only [${isr.join()}]`),
        )
        last = behind.join(', ')
        return behind.length === 0 ? true : undefined
      },
      () => last,
    )
  }

  /** The node id of the leader that the probe writes to. */
  async leader(): Promise<number> {
    const [topic] = await this.#kafka.admin().topics.describe(TOPIC)
    return topic!.partitions[0]!.leader!
  }

  /** Resolves when a record was sent and acknowledged after this call. */
  async acknowledges(): Promise<void> {
    const { times } = this.#probe
    const before = times.length
    // The response to the next record may already be under way.
    await until('a record is acknowledged', LIMIT_MS, () => (times.length > before + 1 ? true : undefined))
  }

  /** The longest time without an acknowledged record since `from` (of `performance.now`), in ms. */
  pauseSince(from: number): number {
    const times = [from, ...this.#probe.times.filter((time) => time >= from)]
    return Math.round(Math.max(...times.slice(1).map((time, at) => time - times[at]!)))
  }

  /** The errors of all sends since the last call. */
  failedSends(): string[] {
    return [...this.#others, this.#probe].flatMap(({ errors }) => errors.splice(0))
  }

  /** Ends the writing, and compares the topic with everything that was acknowledged and read. */
  async end(): Promise<void> {
    await Promise.all([this.#probe.end(), ...this.#others.map((other) => other.endWriting())])
    const stored = Map.groupBy(await this.#readAll(), ({ value }) => value)
    const acknowledged = [...this.#others, this.#probe].flatMap((one) => one.acknowledged)
    const lost = acknowledged.filter((value) => !stored.has(value))
    const doubled = await describeDuplicates(this.#kafka, TOPIC, stored, `${LIBRDKAFKA}-`)
    expect.soft(lost, `none of ${acknowledged.length} acknowledged records is lost`).toHaveLength(0)
    expect.soft(doubled, 'no record is there twice').toEqual([])
    expect.soft(await this.#unread(stored), `the consumer group has read all ${stored.size} records`).toHaveLength(0)
    await Promise.all(this.#others.map((other) => other.close()))
    await this.#kafka.close()
  }

  async #readAll(): Promise<StoredRecord[]> {
    const ends = await this.#kafka.admin().offsets.list(TOPIC, 'end')
    const total = ends.reduce((sum, { offset }) => sum + offset, 0)
    const records: StoredRecord[] = []
    await using consumer = this.#kafka.consumer({ topics: [TOPIC], autoOffsetReset: 'earliest' })
    for await (const { value, partition, offset } of consumer) {
      if (records.push({ value: String(value), partition, offset }) === total) break
    }
    return records
  }

  /** Waits until the group has read everything. Returns the records that it did not read. */
  async #unread(records: ReadonlyMap<string, unknown>): Promise<string[]> {
    let missing: string[] = []
    const reading = until('the group has read everything', LIMIT_MS, async () => {
      const seen = new Set((await Promise.all(this.#others.map((other) => other.seen()))).flat())
      missing = [...records.keys()].filter((value) => !seen.has(value))
      return missing.length === 0 ? true : undefined
    })
    await reading.catch(() => {})
    return missing
  }
}
