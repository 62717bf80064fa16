/** Stops an application that may have missed the deletes of a table. */
import type { Kafka } from '@ottla/client'
import type { ManifestEntries, ManifestInput, ManifestStore } from '@ottla/platform/manifest'
import { MIN_BACKLOG_MS, TableBacklog } from '@ottla/platform/table-backlog'

/** Keeps the manifest's topic small. It must stay well below half of `MIN_BACKLOG_MS`. */
const CHECKPOINT_INTERVAL_MS = 600_000

export class TableBacklogs {
  readonly #store: ManifestStore
  readonly #kafka: Kafka
  readonly #tables: readonly (ManifestInput & { readonly backlog: TableBacklog })[]
  #checkpoints: ManifestEntries['checkpoints'] = {}
  #signal: AbortSignal | undefined

  constructor(kafka: Kafka, applicationId: string, store: ManifestStore, inputs: readonly ManifestInput[]) {
    this.#kafka = kafka
    this.#store = store
    const tables = inputs.filter(({ roles }) => roles.includes('table'))
    this.#tables = tables.map((input) => ({
      ...input,
      backlog: new TableBacklog({
        kafka,
        groupId: applicationId,
        topic: input.topic,
        clock: kafka.engine.world.clock,
        ignoresUncompacted: true,
        followsRestores: true,
        signal: () => this.#signal,
        load: () => this.#checkpoints[input.topic] ?? null,
        store: (checkpoint) => {
          this.#checkpoints = { ...this.#checkpoints, [input.topic]: checkpoint }
          return store.write('checkpoints', this.#checkpoints)
        },
      }),
    }))
  }

  /** Call before joining the group. Resolves to false if it has marked the application as inexact. */
  async checkStart({ manifest, checkpoints }: ManifestEntries): Promise<boolean> {
    this.#checkpoints = manifest?.isReset === false ? checkpoints : {}
    for (const { topic, topicId, backlog } of this.#tables) {
      // No instance joins without this check, so the group has not skipped anything on its way there.
      await backlog.advanceToCommitted()
      if (await backlog.mayMissDeletes(topicId)) {
        await this.#markInexact(topic)
        return false
      }
      await (this.#checkpoints[topic]?.topicId === topicId ? backlog.update(topicId) : backlog.restart(topicId))
    }
    return true
  }

  /** Call regularly while the application runs. */
  async check(signal: AbortSignal): Promise<void> {
    this.#signal = signal
    for (const { topic, topicId, backlog } of this.#tables) {
      if (!backlog.isDue || this.#isRecent(topic)) continue
      this.#checkpoints = (await this.#store.read({ signal })).checkpoints
      if (this.#isRecent(topic)) continue
      // The check comes first, because the application may have caught up by skipping the tombstones.
      if (await backlog.mayMissDeletes(topicId, MIN_BACKLOG_MS)) return await this.#markInexact(topic)
      await backlog.update(topicId)
    }
  }

  #isRecent(topic: string): boolean {
    return this.#kafka.engine.world.clock.now() - (this.#checkpoints[topic]?.atMs ?? 0) < CHECKPOINT_INTERVAL_MS
  }

  async #markInexact(topic: string): Promise<void> {
    const reason = `it was further behind than delete.retention.ms of topic ${topic}, so it may have missed deletes`
    await this.#store.write('inexact', reason)
    // This lets a user accept that.
    await this.#store.write('checkpoints', {})
  }
}
