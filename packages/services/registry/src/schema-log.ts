/** `_schemas` in a Kafka cluster: reads all records in order, and appends new ones. */
import type { Kafka } from '@ottla/client'
import { TopicLog } from '@ottla/client/internal'
import type { SchemaRecord } from './records.ts'
import type { State } from './state.ts'

export class SchemaLog {
  readonly #log: TopicLog
  readonly #state: State

  private constructor(log: TopicLog, state: State) {
    this.#log = log
    this.#state = state
  }

  /** Creates the topic if it is missing. Resolves when the state has all records. */
  static async open(kafka: Kafka, topic: string, state: State): Promise<SchemaLog> {
    const { logger } = kafka.engine.world
    const log = await TopicLog.open(kafka, {
      topic,
      apply: (key, value, { offset, timestamp }) => {
        try {
          state.apply(key, value, timestamp)
        } catch (error) {
          // Another program has written it. All other schemas must stay readable.
          logger.log('warn', 'a record of the schemas is not valid', { topic, offset, error: String(error) })
        }
      },
    })
    return new SchemaLog(log, state)
  }

  /** Resolves when the state has all records that the topic has now. */
  async catchUp(): Promise<void> {
    await this.#log.catchUp()
  }

  /** Writes records in this order. Resolves when the state has them. */
  async append(records: readonly SchemaRecord[]): Promise<void> {
    await this.#log.append(
      records.map(({ key, value }) => [this.#state.keyText(key), value === null ? null : JSON.stringify(value)]),
    )
  }
}
