import type { Kafka, OffsetAndMetadata } from '@ottla/client'

/** Purges processed records from repartition topics, which have unlimited retention. */
export class RepartitionPurge {
  readonly #kafka: Kafka
  readonly #topics: ReadonlySet<string>
  readonly #intervalMs: number
  readonly #processed = new Map<string, OffsetAndMetadata>()
  #nextPurgeAt = 0

  constructor(kafka: Kafka, topics: ReadonlySet<string>, intervalMs: number) {
    this.#kafka = kafka
    this.#topics = topics
    this.#intervalMs = intervalMs
  }

  /** Call after each commit. */
  committed(offsets: readonly OffsetAndMetadata[]): void {
    for (const commit of offsets) {
      if (this.#topics.has(commit.topic)) this.#processed.set(`${commit.topic}/${commit.partition}`, commit)
    }
    const { clock, logger } = this.#kafka.engine.world
    if (clock.monotonic() < this.#nextPurgeAt || this.#processed.size === 0) return
    this.#nextPurgeAt = clock.monotonic() + this.#intervalMs
    const before = [...this.#processed.values()]
    this.#processed.clear()
    this.#kafka
      .admin()
      .topics.deleteRecords(before)
      // The next purge deletes these records too.
      .catch((error: unknown) => logger.log('info', 'failed to purge a repartition topic', { reason: String(error) }))
  }
}
