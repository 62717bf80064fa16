// Kafka's Java client or librdkafka commits and aborts transactions while a test causes faults in a cluster. Each
// transaction has one record in each partition, and with Java an offset of a group.

import { Kafka } from '@ottla/client'
import { expect } from 'vitest'
import type { Driver } from '../harness/drivers/driver.ts'
import { clients } from '../harness/drivers/index.ts'
import { until } from '../harness/process.ts'

const PARTITIONS = 3
const LAST = 'last'
/** A limit for a program that hangs, many times longer than the work takes. */
const LIMIT_MS = 120_000

export class TransactionLoad {
  /** The name of the topic, the group and the producer. */
  readonly #name: string
  /**
   * After a restart of all brokers, librdkafka 2.16 can wait for a group coordinator that it has decommissioned, beyond
   * the timeout of `send_offsets_to_transaction`. It does the same with Apache Kafka.
   */
  readonly #sendsOffsets: boolean
  readonly #kafka: Kafka
  readonly #driver: Driver
  readonly #committed: string[] = []
  #error: string | null = null
  #isOver = false
  #running: Promise<void> = Promise.resolve()

  private constructor(bootstrap: string, clientName: string, name: string) {
    this.#name = name
    this.#sendsOffsets = clientName.startsWith('java')
    this.#kafka = new Kafka({ brokers: bootstrap.split(','), logger: 'error' })
    this.#driver = clients.find((client) => client.name === clientName)!.start(bootstrap)
  }

  /** Creates the topic with `copies` replicas, and begins. */
  static async begin(
    bootstrap: string,
    copies: number,
    clientName = 'java-4.4.0',
    name = 'payments',
  ): Promise<TransactionLoad> {
    const load = new TransactionLoad(bootstrap, clientName, name)
    await load.#kafka.admin().topics.create({ name: load.#name, partitions: PARTITIONS, replicationFactor: copies })
    load.#running = load.#run()
    return load
  }

  /** Resolves when a transaction has begun and committed after this call. Rejects if the producer has failed. */
  async commits(): Promise<void> {
    const before = this.#committed.length
    await until(`${this.#name} commits`, LIMIT_MS, () => {
      if (this.#error !== null) throw new Error(`${this.#name} failed: ${this.#error}`)
      return this.#committed.length > before + 1 ? true : undefined
    })
  }

  /** Ends the writing, and compares each partition with the transactions that were committed. */
  async end(): Promise<void> {
    this.#isOver = true
    await this.#running
    expect.soft(this.#error, `all of ${this.#committed.length} transactions were committed`).toBeNull()
    if (this.#error === null) {
      await this.#transact(LAST, true, 0)
      const wrong = (await this.#read()).findIndex((values) => values.join() !== this.#committed.join())
      const problem = wrong < 0 ? null : `partition ${wrong} has other records`
      expect.soft(problem, 'each partition has the records of all committed transactions, and no others').toBeNull()
    }
    if (this.#error === null && this.#sendsOffsets) {
      const last = this.#committed.length
      const committed = async (): Promise<true | undefined> =>
        (await this.#kafka.admin().groups.committed(this.#name))[0]?.offset === last ? true : undefined
      const found = await until('the offset of the last transaction', LIMIT_MS, committed).catch(() => false)
      expect.soft(found ? null : `it is not ${last}`, 'the group has the offset of the last transaction').toBeNull()
    }
    await this.#driver.kill()
    await this.#kafka.close()
  }

  async #run(): Promise<void> {
    try {
      for (let round = 1; !this.#isOver; round++) {
        const isCommitted = round % 3 !== 0
        await this.#transact(`${round}`, isCommitted, isCommitted ? this.#committed.length + 1 : 0)
      }
    } catch (error) {
      this.#error = (error as Error).message
    }
  }

  async #transact(value: string, commit: boolean, offset: number): Promise<void> {
    const producer = this.#name
    const records = Array.from({ length: PARTITIONS }, (_, partition) => ({ key: null, value, partition }))
    await this.#driver.call('begin', { producer, transactionalId: producer, topic: this.#name, records }, LIMIT_MS)
    const offsets = { group: this.#name, topic: this.#name, offset }
    await this.#driver.call(
      'end',
      { producer, commit, ...(value === LAST || !this.#sendsOffsets ? {} : { offset: offsets }) },
      LIMIT_MS,
    )
    if (commit && value !== LAST) this.#committed.push(value)
  }

  /** The committed records of each partition before the last transaction. */
  async #read(): Promise<string[][]> {
    const values = Array.from({ length: PARTITIONS }, (): string[] => [])
    let open = PARTITIONS
    await using consumer = this.#kafka.consumer({
      topics: [this.#name],
      autoOffsetReset: 'earliest',
      isolationLevel: 'read_committed',
    })
    for await (const { partition, value } of consumer) {
      if (String(value) !== LAST) values[partition]!.push(String(value))
      else if (--open === 0) break
    }
    return values
  }
}
