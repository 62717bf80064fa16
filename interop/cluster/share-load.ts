// A share group works through a queue while a test restarts the nodes of a cluster.

import { Kafka } from '@ottla/client'
import { expect } from 'vitest'
import { sleep, until } from '../harness/process.ts'

const TOPIC = 'jobs'
const GROUP = 'workers'
const PARTITIONS = 3
/** A limit for a program that hangs, many times longer than the work takes. */
const LIMIT_MS = 120_000

export class ShareLoad {
  readonly #kafka: Kafka
  readonly #worker: ReturnType<Kafka['shareConsumer']>
  readonly #running: Promise<unknown>
  readonly #sent: string[] = []
  readonly #delivered = new Set<string>()
  /** By partition: the offset below which the cluster has reported every job as finished. */
  readonly #startOffsets = new Map<number, number>()
  readonly #problems: string[] = []
  #isOver = false

  private constructor(kafka: Kafka) {
    this.#kafka = kafka
    this.#worker = kafka.shareConsumer({ groupId: GROUP, topics: [TOPIC] })
    this.#running = Promise.all([this.#produce(), this.#work()]).catch((error: Error) =>
      this.#problems.push(error.message),
    )
  }

  static async begin(bootstrap: string, replicationFactor: number): Promise<ShareLoad> {
    const kafka = new Kafka({ brokers: bootstrap.split(','), logger: 'error' })
    const { topics, configs } = kafka.admin()
    await topics.create({ name: TOPIC, partitions: PARTITIONS, replicationFactor })
    // With `earliest`, a node that loses the group's state delivers finished jobs again.
    await configs.change({ type: 'group', name: GROUP }, { set: { 'share.auto.offset.reset': 'earliest' } })
    return new ShareLoad(kafka)
  }

  /** Resolves when all jobs sent so far have been delivered, and remembers which of them are finished. */
  async checkpoint(): Promise<void> {
    const expected = [...this.#sent]
    const missing = (): string[] => expected.filter((job) => !this.#delivered.has(job))
    await until(
      'the share group receives every job',
      LIMIT_MS,
      () => (this.#delivered.size > 0 && missing().length === 0 ? true : undefined),
      () => `${missing().length} are missing, from ${missing()[0]} on. ${this.#problems.join(', ')}`,
    )
    for (const { partition, committed } of await this.#kafka.admin().groups.lag(GROUP)) {
      this.#startOffsets.set(partition, Math.max(committed ?? 0, this.#startOffsets.get(partition) ?? 0))
    }
  }

  async end(): Promise<void> {
    this.#isOver = true
    await this.checkpoint()
    this.#worker.stop()
    await this.#running
    await this.#kafka.close()
    const advanced = [...this.#startOffsets.values()].filter((offset) => offset > 0)
    expect.soft(advanced, 'the share group has finished jobs in every partition').toHaveLength(PARTITIONS)
    expect.soft(this.#problems, `none of ${this.#sent.length} jobs fails, or returns once finished`).toEqual([])
  }

  async #produce(): Promise<void> {
    const producer = this.#kafka.producer()
    for (let count = 0; !this.#isOver; count++) {
      await producer.send(TOPIC, { value: `job-${count}`, partition: count % PARTITIONS })
      this.#sent.push(`job-${count}`)
      await sleep(20)
    }
  }

  async #work(): Promise<void> {
    await this.#worker.run({
      eachRecord: ({ value, partition, offset }) => {
        const isFinished = offset < (this.#startOffsets.get(partition) ?? 0)
        if (isFinished) this.#problems.push(`${TOPIC}-${partition} delivered the finished offset ${offset}`)
        this.#delivered.add(String(value))
        return offset % 7 === 0 ? 'reject' : undefined
      },
    })
  }
}
