import type { Kafka } from '@ottla/client'
import { CliError } from '@ottla/host/process'
import { formatDuration, printNote } from '../client/print.ts'

const HOUR_MS = 3_600_000

export const ALLOW_EXPIRED_OPTION = [
  '--allow-expired',
  "write records even if they are older than the topic's retention, which then deletes them",
] as const

interface Options {
  /** The configs with which the command creates the topic, if it does not exist. */
  readonly configs: Readonly<Record<string, string>>
  readonly allowExpired?: boolean | undefined
}

/** Refuses the records that a topic would delete as soon as they are written. */
export class TimestampCheck {
  readonly #kafka: Kafka
  readonly #topic: string
  readonly #options: Options
  /** Infinity if nothing expires, and null if the user may not read the configs. */
  #retentionMs: number | null | undefined

  constructor(kafka: Kafka, topic: string, options: Options) {
    this.#kafka = kafka
    this.#topic = topic
    this.#options = options
  }

  /** Call before writing a record. Throws a CliError if it would expire. Only the first timestamp returns a promise. */
  check(timestamp: number | bigint): Promise<void> | undefined {
    if (Number(timestamp) < 0 || this.#options.allowExpired === true) return undefined
    if (this.#retentionMs === undefined) return this.#load().then(() => this.check(timestamp))
    // Without this margin, a user who may only write could never set a timestamp.
    if (Number(timestamp) >= Date.now() - (this.#retentionMs ?? HOUR_MS)) return undefined
    const record = `a record from ${new Date(Number(timestamp)).toISOString()}`
    const topic = this.#topic
    throw new CliError(
      this.#retentionMs === null
        ? `cannot check whether ${topic} retains ${record}, because its configs cannot be read. To write it anyway, add --allow-expired`
        : `${topic} retains records for ${formatDuration(this.#retentionMs)}, so ${record} would be deleted within minutes. To keep old records, add -c retention.ms=-1 for a new topic, or run \`ottla topic config ${topic} retention.ms=-1\`. To write them anyway, add --allow-expired`,
    )
  }

  async #load(): Promise<void> {
    // Loaded on demand, because most records have no timestamp of their own.
    const { fetchRetention } = await import('@ottla/platform')
    const { maxAgeMs, usesLogAppendTime } = await fetchRetention(this.#kafka, this.#topic, this.#options.configs)
    if (usesLogAppendTime) {
      printNote(`warning: ${this.#topic} uses LogAppendTime, so the broker replaces the timestamps of these records`)
    }
    this.#retentionMs = maxAgeMs
  }
}
