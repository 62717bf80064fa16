import { type Kafka, KafkaError } from '@ottla/client'
import { CliError } from '@ottla/host/process'
import { formatDuration, printNote } from '../client/print.ts'

type Configs = Readonly<Record<string, string | null | undefined>>

const DESCRIBE_OPTIONS = { totalTimeoutMs: 5000 }
const MINUTE_MS = 60_000
const HOUR_MS = 3_600_000

export const ALLOW_EXPIRED_OPTION = [
  '--allow-expired',
  "write records even if they are older than the topic's retention, which then deletes them",
] as const

interface Options {
  /** The configs with which the command creates the topic, if it does not exist. */
  readonly configs: Configs
  readonly allowExpired?: boolean | undefined
}

/** Kafka expires records by their timestamps, so an old record may be deleted as soon as it is written. */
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
    const configs = await this.#fetchConfigs()
    if (configs['message.timestamp.type'] === 'LogAppendTime') {
      printNote(`warning: ${this.#topic} uses LogAppendTime, so the broker replaces the timestamps of these records`)
      this.#retentionMs = Infinity
      return
    }
    const retentionMs = configs['retention.ms'] ?? null
    const keepsAll = configs['cleanup.policy']?.includes('delete') === false || Number(retentionMs) < 0
    this.#retentionMs = keepsAll ? Infinity : retentionMs === null ? null : Number(retentionMs)
  }

  /** A topic that does not exist yet gets the brokers' defaults. */
  async #fetchConfigs(): Promise<Configs> {
    try {
      return await this.#describe('topic', this.#topic)
    } catch (error) {
      if (!(error instanceof KafkaError)) throw error
      if (error.code !== 'UNKNOWN_TOPIC_OR_PARTITION') return {}
    }
    const defaults = await this.#brokerDefaults().catch((error: unknown) => {
      if (!(error instanceof KafkaError)) throw error
      return {}
    })
    return { ...defaults, ...this.#options.configs }
  }

  async #brokerDefaults(): Promise<Configs> {
    const { brokers } = await this.#kafka.admin().cluster.describe()
    const broker = await this.#describe('broker', String(brokers[0]!.id))
    const inMs = (unit: string, factor: number): string | undefined => {
      const value = broker[`log.retention.${unit}`]
      return value ? String(Number(value) * factor) : undefined
    }
    return {
      'retention.ms': inMs('ms', 1) ?? inMs('minutes', MINUTE_MS) ?? inMs('hours', HOUR_MS),
      'cleanup.policy': broker['log.cleanup.policy'],
      'message.timestamp.type': broker['log.message.timestamp.type'],
    }
  }

  async #describe(type: 'topic' | 'broker', name: string): Promise<Configs> {
    const [described] = await this.#kafka.admin().configs.describe([{ type, name }], DESCRIBE_OPTIONS)
    return Object.fromEntries(described!.entries.map((entry) => [entry.name, entry.value]))
  }
}
