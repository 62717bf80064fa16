import type { ConsumerRecord } from '../../consumer/record.ts'
import { RetryPolicy } from '../../consumer/retry.ts'
import type { Engine } from '../../engine/engine.ts'
import { reasonOf } from '../convert-error.ts'
import { finalError, requiresRejoin } from './crash.ts'

/** Moves a message to `deadLetterTopic` at the point where its failures would crash the consumer. */
export class DeadLetters {
  readonly #policy: RetryPolicy
  readonly #retries: number
  /** The last failed message of each partition. */
  readonly #failures = new Map<string, { readonly offset: number; readonly attempts: number }>()

  constructor(engine: Engine, groupId: string, deadLetterTopic: string, retries: number, createsTopics: boolean) {
    this.#policy = new RetryPolicy(engine, groupId, { deadLetterTopic }, [], createsTopics)
    this.#retries = retries
  }

  /** Resolves once the message is parked. Rethrows the error if it should be retried instead. */
  async handleFailure(partitionKey: string, record: ConsumerRecord, error: unknown): Promise<void> {
    const reason = reasonOf(error)
    // A pattern can match the dead letter topic itself.
    if (requiresRejoin(reason) || this.#policy.isDeadLetterTopic(record.topic)) throw error
    const last = this.#failures.get(partitionKey)
    const attempt = last?.offset === record.offset ? last.attempts + 1 : 1
    this.#failures.set(partitionKey, { offset: record.offset, attempts: attempt })
    if (finalError(reason, attempt - 1, 0, this.#retries) === null) throw error
    await this.#policy.routeFailure(record, { error, isRetriable: false, span: null, attempt }, this.#policy.write)
    this.#failures.delete(partitionKey)
  }

  close(): Promise<void> {
    return this.#policy.close()
  }
}
