/**
 * Verifies availability during a long fault. A real producer and consumer use a fully replicated topic with one
 * partition per broker. They connect before the fault, so they must discover the new leaders.
 */
import { sleep } from '@ottla/base'
import type { KafkaError, Producer } from '@ottla/client'
import { ClientProcess } from './client/client-process.ts'
import type { World } from './world.ts'

export const CANARY_TOPIC = 'canary'
/** The deadline for a new leader: twice the sum of the longest session, disk and replica lag timeouts. */
const RECOVERY_TIMEOUT_MS = 120_000
/** The default of Kafka's clients. Our faster refresh would hide a deposed leader that keeps its clients. */
const CLIENT_OPTIONS = { metadataMaxAgeMs: 300_000 }

/** The cluster does not serve its clients, although a majority of the nodes is healthy. */
export class UnavailableError extends Error {
  override name = 'UnavailableError'
}

export class Canary {
  readonly #world: World
  readonly #brokers: readonly number[]
  readonly #writer: ClientProcess
  /** A process of its own, so that it does not learn new leaders from the producer. */
  readonly #reader: ClientProcess
  readonly #producer: Producer
  readonly #consumedValues = new Set<string>()
  #lastErrorSuffix = ''

  private constructor(world: World, brokers: readonly number[]) {
    this.#world = world
    this.#brokers = brokers
    this.#writer = new ClientProcess(world, 'canary-writer', 0, CLIENT_OPTIONS)
    this.#reader = new ClientProcess(world, 'canary-reader', 0, CLIENT_OPTIONS)
    this.#producer = this.#writer.kafka.producer({ deliveryTimeoutMs: RECOVERY_TIMEOUT_MS })
  }

  /** Call this once per run. Throws UnavailableError. */
  static async start(world: World, brokers: readonly number[]): Promise<Canary> {
    const canary = new Canary(world, brokers)
    const { kafka } = canary.#reader
    const assignments = brokers.map((_, index) => [...brokers.slice(index), ...brokers.slice(0, index)])
    const configs = { 'min.insync.replicas': String(world.minIsr) }
    await canary.#createWithRetry(() => kafka.admin().topics.create({ name: CANARY_TOPIC, assignments, configs }))
    kafka
      .consumer({ topics: [CANARY_TOPIC], autoOffsetReset: 'earliest' })
      .run({ eachRecord: ({ value }) => void canary.#consumedValues.add(String(value)) })
      .catch(canary.#recordError)
    await canary.assertAvailable('before the fault')
    return canary
  }

  /**
   * Resolves when each partition has acknowledged a new record, and the consumer has got it. Throws UnavailableError.
   */
  async assertAvailable(when: string): Promise<void> {
    const { clock } = this.#world
    const deadline = clock.monotonic() + RECOVERY_TIMEOUT_MS
    const acknowledged = new Set<string>()
    const values = this.#brokers.map((_, partition) => `${partition} ${when}`)
    for (const [partition, value] of values.entries()) {
      this.#producer.send(CANARY_TOPIC, { partition, value }).then(() => acknowledged.add(value), this.#recordError)
    }
    for (;;) {
      const missing = values.findIndex((value) => !acknowledged.has(value) || !this.#consumedValues.has(value))
      if (missing < 0) return
      if (clock.monotonic() > deadline) {
        const what = acknowledged.has(values[missing]!) ? 'delivers' : 'accepts'
        throw new UnavailableError(
          `${CANARY_TOPIC}-${missing} ${what} no record for ${RECOVERY_TIMEOUT_MS} ms ${when}${this.#lastErrorSuffix}`,
        )
      }
      await sleep(clock, 100)
    }
  }

  close(): void {
    this.#writer.kill()
    this.#reader.kill()
  }

  /** Retries, because a node may still be recovering from the previous fault. A missing topic fails the first sends. */
  async #createWithRetry(create: () => Promise<unknown>): Promise<void> {
    const { clock } = this.#world
    for (
      const deadline = clock.monotonic() + RECOVERY_TIMEOUT_MS;
      clock.monotonic() < deadline;
      await sleep(clock, 1_000)
    ) {
      try {
        await create()
        return
      } catch (error) {
        if ((error as KafkaError).code === 'TOPIC_ALREADY_EXISTS') return
        this.#recordError(error as Error)
      }
    }
  }

  readonly #recordError = (error: Error): void => {
    this.#lastErrorSuffix = ` (${error.message})`
  }
}
