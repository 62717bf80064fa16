import { type Kafka, KafkaError } from '@ottla/client'
import { formatDuration, printNote } from '../client/print.ts'

const TOPIC_CONFIG_KEYS = ['retention.ms', 'cleanup.policy', 'message.timestamp.type']
const DESCRIBE_TIMEOUT_MS = 5000

/** Warns once if a topic will delete records because of their timestamps, or will replace the timestamps. */
export class TimestampCheck {
  readonly #kafka: Kafka
  readonly #topic: string
  #configs: ReadonlyMap<string, string | null> | null = null
  #loading: Promise<void> | undefined
  #oldestTimestamp = Infinity
  #hasWarned = false

  constructor(kafka: Kafka, topic: string) {
    this.#kafka = kafka
    this.#topic = topic
  }

  /** Does nothing if the topic does not exist yet, or if the user may not read its configs. */
  async #loadConfigs(): Promise<void> {
    try {
      const [described] = await this.#kafka.admin().configs.describe([{ type: 'topic', name: this.#topic }], {
        keys: TOPIC_CONFIG_KEYS,
        totalTimeoutMs: DESCRIBE_TIMEOUT_MS,
      })
      this.#configs = new Map(described!.entries.map(({ name, value }) => [name, value]))
      this.#warn()
    } catch (error) {
      if (!(error instanceof KafkaError)) throw error
    }
  }

  /** Call once the record is stored, because the first record may create the topic. */
  observe(timestamp: number): void {
    if (timestamp >= this.#oldestTimestamp) return
    this.#oldestTimestamp = timestamp
    // `finish` tries again after a failure, and reports it.
    this.#loading ??= this.#loadConfigs().catch(() => {})
    this.#warn()
  }

  /** Waits for the configs. Asks again if necessary, because not every broker knows a new topic at once. */
  async finish(): Promise<void> {
    if (this.#loading === undefined) return
    await this.#loading
    if (this.#configs === null) await this.#loadConfigs()
  }

  #warn(): void {
    if (this.#hasWarned || this.#configs === null) return
    const problem = this.#findProblem(this.#configs)
    if (problem === null) return
    this.#hasWarned = true
    printNote(`warning: ${problem}`)
  }

  #findProblem(configs: ReadonlyMap<string, string | null>): string | null {
    if (configs.get('message.timestamp.type') === 'LogAppendTime') {
      return `${this.#topic} uses LogAppendTime, so the broker replaces the timestamps of these records`
    }
    const retentionMs = Number(configs.get('retention.ms') ?? -1)
    const expires = retentionMs >= 0 && configs.get('cleanup.policy')?.includes('delete') === true
    if (!expires || this.#oldestTimestamp >= Date.now() - retentionMs) return null
    return (
      `${this.#topic} retains records for ${formatDuration(retentionMs)}, so a record from ${new Date(this.#oldestTimestamp).toISOString()} can be deleted within minutes. ` +
      `To keep old records, run \`ottla topic config ${this.#topic} retention.ms=-1\` now`
    )
  }
}
