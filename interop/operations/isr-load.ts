// Writes keyed records with acks=all, and watches the ISRs of all topics meanwhile.
import type { Kafka } from '@ottla/client'
import { expect } from 'vitest'
import { TIMEOUT_MS } from '../harness/kubernetes/cluster.ts'
import { sleep } from '../harness/process.ts'

const TOPIC = 'orders'
const PARTITIONS = 12
const MIN_ISR = 2

export class IsrLoad {
  readonly #acknowledged: string[] = []
  #sent = 0

  async createTopic(kafka: Kafka): Promise<void> {
    await kafka.admin().topics.create({ name: TOPIC, partitions: PARTITIONS })
  }

  /** Fails if a write fails during `work`, or if a partition is seen below `min.insync.replicas`. */
  async during(kafka: Kafka, work: () => Promise<void>): Promise<void> {
    await using producer = kafka.producer()
    const problems = new Set<string>()
    const done = new AbortController()
    const repeat = async (step: () => Promise<unknown>): Promise<void> => {
      while (!done.signal.aborted) {
        await step().catch((error: unknown) => problems.add(String(error)))
        await sleep(100)
      }
    }
    const writing = repeat(async () => {
      const value = String(this.#sent++)
      await producer.send(TOPIC, { key: value, value })
      this.#acknowledged.push(value)
    })
    const watching = repeat(async () => {
      for (const { name, partitions } of await kafka.admin().topics.list({ internal: true })) {
        for (const { index, isr } of partitions) {
          if (isr.length < MIN_ISR) problems.add(`${name}-${index} has the ISR [${isr.join()}]`)
        }
      }
    })
    try {
      await work()
    } finally {
      done.abort()
      await Promise.all([writing, watching])
    }
    expect([...problems]).toEqual([])
    await this.verify(kafka)
  }

  /** Waits for enough acknowledgements to span several heartbeats and readiness probes. */
  async progress(): Promise<void> {
    const target = this.#acknowledged.length + 100
    await expect.poll(() => this.#acknowledged.length, { timeout: TIMEOUT_MS }).toBeGreaterThan(target)
  }

  /** The topic must hold each acknowledged record exactly once. */
  async verify(kafka: Kafka): Promise<void> {
    const ends = await kafka.admin().offsets.list(TOPIC, 'end')
    expect(ends.reduce((sum, { offset }) => sum + offset, 0)).toBe(this.#acknowledged.length)
    const stored: string[] = []
    await using consumer = kafka.consumer({ topics: [TOPIC], autoOffsetReset: 'earliest' })
    for await (const { value } of consumer) {
      if (stored.push(String(value)) === this.#acknowledged.length) break
    }
    expect(stored.toSorted()).toEqual(this.#acknowledged.toSorted())
  }
}
