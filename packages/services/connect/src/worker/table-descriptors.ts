/** The worker's view of the table descriptors. */
import type { Clock, Logger } from '@ottla/base'
import { TABLES_TOPIC } from '@ottla/base/system-topics'
import { type Kafka, KafkaError } from '@ottla/client'
import { openTableDescriptors, type TableDescriptor } from '@ottla/platform'

/** Every copy polls the descriptors, which would otherwise fill the audit log with denials. */
const REFUSAL_BACKOFF_MS = 60_000

/**
 * A worker without permission for their topic sees no descriptors, and publishes none. That is safe: without one, a
 * copy stops where it would have resynced by itself. All methods can reject with a KafkaError.
 */
export class TableDescriptors {
  readonly #store: ReturnType<typeof openTableDescriptors>
  readonly #clock: Clock
  readonly #logger: Logger
  readonly #refusedUntilMs = { read: 0, write: 0 }
  #hasWarned = false

  constructor(kafka: Kafka, clock: Clock, logger: Logger) {
    this.#store = openTableDescriptors(kafka)
    this.#clock = clock
    this.#logger = logger
  }

  /** By topic. */
  async read(): Promise<ReadonlyMap<string, TableDescriptor>> {
    return (await this.#unlessRefused('read', () => this.#store.read())) ?? new Map()
  }

  /** By topic. */
  async of(connector: string): Promise<Map<string, TableDescriptor>> {
    return new Map([...(await this.read())].filter(([, descriptor]) => descriptor.connector === connector))
  }

  /** null withdraws the descriptor. Resolves to false if the cluster refuses. */
  async publish(topic: string, descriptor: TableDescriptor | null): Promise<boolean> {
    return (await this.#unlessRefused('write', () => this.#store.write(topic, descriptor))) !== null
  }

  async #unlessRefused<T>(access: 'read' | 'write', request: () => Promise<T>): Promise<T | null> {
    if (this.#clock.monotonic() < this.#refusedUntilMs[access]) return null
    try {
      return await request()
    } catch (error) {
      if (!(error instanceof KafkaError) || error.retriable) throw error
      if (access === 'read' && error.code !== 'TOPIC_AUTHORIZATION_FAILED') throw error
      this.#refusedUntilMs[access] = this.#clock.monotonic() + REFUSAL_BACKOFF_MS
      const message = `cannot ${access} topic ${TABLES_TOPIC}, so copies of tables will not resync by themselves`
      if (!this.#hasWarned) this.#logger.log('warn', message, { error: error.message })
      this.#hasWarned = true
      return null
    }
  }
}
