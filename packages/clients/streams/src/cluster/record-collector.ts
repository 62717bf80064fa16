import { KafkaError, type Producer, type ProducerRecord, type RecordMetadata, type Transaction } from '@ottla/client'
import type { OutputRecord } from '../record.ts'
import type { DeadLetterTopic } from './dead-letter-topic.ts'

/** Backpressure: processing pauses above this many unacknowledged records. */
const MAX_UNACKED_RECORDS = 50_000
/** Errors of a single record. The other records of its topic can be stored. */
export const RECORD_ERRORS: ReadonlySet<string> = new Set(['INVALID_RECORD', 'INVALID_TIMESTAMP', 'MESSAGE_TOO_LARGE'])

/** Collects the output of all tasks and sends it in order. */
export class RecordCollector {
  readonly #producer: Producer
  readonly #onStored: (results: readonly RecordMetadata[]) => void
  readonly #deadLetterTopic: DeadLetterTopic | undefined
  readonly #records = new Map<string, OutputRecord[]>()
  readonly #sending = new Set<Promise<void>>()
  #earlierSends: Promise<void> = Promise.resolve()
  #unconfirmed = 0
  #unsent = 0
  #error: unknown = null

  constructor(
    producer: Producer,
    onStored: (results: readonly RecordMetadata[]) => void = () => {},
    deadLetterTopic?: DeadLetterTopic,
  ) {
    this.#deadLetterTopic = deadLetterTopic
    this.#producer = producer
    this.#onStored = onStored
  }

  get isEmpty(): boolean {
    return this.#records.size === 0
  }

  /** True if so many records are waiting that they should be sent now. */
  get isFull(): boolean {
    return this.#unsent > MAX_UNACKED_RECORDS
  }

  add(record: OutputRecord): void {
    this.#unsent++
    const waiting = this.#records.get(record.topic)
    if (waiting === undefined) this.#records.set(record.topic, [record])
    else waiting.push(record)
  }

  /** Sends all records. Throws if earlier ones could not be stored. */
  async send(transaction: Transaction | null): Promise<void> {
    for (const [topic, waiting] of this.#records) {
      // A producer error does not identify the failed record, so skippable records are sent individually.
      const canSkip = transaction === null && waiting.some(({ refused }) => refused !== undefined)
      const groups = canSkip || topic === this.#deadLetterTopic?.name ? waiting.map((record) => [record]) : [waiting]
      for (const group of groups) this.#send(transaction, topic, group)
    }
    this.clear()
    if (this.#unconfirmed > MAX_UNACKED_RECORDS) await this.#producer.flush()
    // The error of a dead letter may still be to come.
    if (this.#error !== null) await Promise.all(this.#sending)
    this.#throwIfFailed()
  }

  /** Resolves when all records are stored. */
  async flush(transaction: Transaction | null): Promise<void> {
    // Loop, because a rejected record can add a dead letter.
    do {
      await this.send(transaction)
      await this.#producer.flush()
      await Promise.all(this.#sending)
    } while (!this.isEmpty)
    this.#throwIfFailed()
  }

  /** Discards records that are not sent yet. */
  clear(): void {
    this.#records.clear()
    this.#unsent = 0
  }

  #send(transaction: Transaction | null, topic: string, group: readonly OutputRecord[]): void {
    this.#unconfirmed += group.length
    const earlierSends = this.#earlierSends
    const stored =
      topic === this.#deadLetterTopic?.name
        ? this.#deadLetterTopic.send(this.#producer, transaction, group[0]!).then((result) => [result])
        : (transaction ?? this.#producer).sendBatch(topic, group as readonly ProducerRecord[])
    const sent = stored.then(
      // A send waits for all its partitions, so a later one can finish first. Offsets must not be reported backwards.
      (results) => earlierSends.then(() => this.#onStored(results)),
      (error: unknown) => this.#handleSendError(error, transaction === null ? group[0]!.refused : undefined),
    )
    this.#earlierSends = earlierSends.then(() => sent)
    this.#sending.add(sent)
    void sent.then(() => {
      this.#sending.delete(sent)
      this.#unconfirmed -= group.length
    })
  }

  #handleSendError(error: unknown, refused: OutputRecord['refused']): void {
    // The group has given the tasks to other members, so the thread has aborted its transaction.
    if (error instanceof KafkaError && error.code === 'ABORTED') return
    // `DeadLetterTopic` has removed the cause, with which the transaction's other records have failed meanwhile.
    if (error instanceof KafkaError && error.code === 'TRANSACTION_ABORTABLE' && error.cause === this.#error) {
      this.#error = error
    }
    try {
      if (refused === undefined || !(error instanceof KafkaError && RECORD_ERRORS.has(error.code))) throw error
      refused(error)
    } catch (failure) {
      this.#error ??= failure
    }
  }

  #throwIfFailed(): void {
    if (this.#error !== null) throw this.#error as Error
  }
}
