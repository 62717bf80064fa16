import { Mutex } from '@ottla/base'
import type { Kafka } from '@ottla/client'
import { TopicLog } from '@ottla/platform'

type Options = Parameters<typeof TopicLog.open>[1]
type Records = Parameters<TopicLog['append']>[0]

/** A topic that stores encryption keys. Most clusters need none, so it is created and read on first use. */
export class KeyTopic {
  readonly #kafka: Kafka
  readonly #options: Options
  #log: Promise<TopicLog> | null = null
  readonly #mutex = new Mutex()

  constructor(kafka: Kafka, options: Options) {
    this.#kafka = kafka
    this.#options = { ...options, failsIfRecreated: true }
  }

  get name(): string {
    return this.#options.topic
  }

  /** Call this before each read, because another registry may have created or destroyed a key. */
  async catchUp(): Promise<TopicLog> {
    this.#log ??= TopicLog.open(this.#kafka, this.#options).catch((error: unknown) => {
      this.#log = null
      throw error
    })
    const log = await this.#log
    await log.catchUp()
    return log
  }

  /** Serializes writes, and catches up before each. `append` resolves once its records are applied. */
  change<T>(work: (append: (records: Records) => Promise<void>) => Promise<T>): Promise<T> {
    return this.#mutex.runExclusive(async () => {
      const log = await this.catchUp()
      return await work((records) => log.append(records))
    })
  }
}

/** A destroyed key leaves the disk only when its segment is closed and compacted. */
export const PROMPT_COMPACTION_CONFIGS: Readonly<Record<string, string>> = {
  'segment.ms': '600000',
  'max.compaction.lag.ms': '600000',
  'min.cleanable.dirty.ratio': '0.01',
}
