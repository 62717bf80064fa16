import type { TopicPartition } from '../engine/call-leaders.ts'
import { KafkaError } from '../errors.ts'
import { keyOf } from './assigned-partition.ts'
import type { PositionReset } from './options.ts'

/** Fails a read whose log is truncated or recreated. Retention only shortens the same log, and is tolerated. */
export class SameLogGuard {
  readonly #stopReading: () => void
  /** The positions that were out of range. Resuming after one means retention, and before it a truncation. */
  readonly #rejectedOffsets = new Map<string, number>()
  #failure: KafkaError | null = null

  constructor(stopReading: () => void) {
    this.#stopReading = stopReading
  }

  /** Throws a KafkaError, unless retention may be the cause. */
  onPositionReset(reset: PositionReset): void {
    if (reset.reason !== 'out-of-range') throw changedLogError(reset)
    this.#rejectedOffsets.set(keyOf(reset.topic, reset.partition), reset.offset)
  }

  /** Stops the read and returns false if the consumer has moved back. */
  checkPosition(at: TopicPartition, position: number): boolean {
    const rejected = this.#rejectedOffsets.get(keyOf(at.topic, at.partition))
    if (rejected === undefined || position >= rejected) return true
    this.onTruncated(at, rejected)
    return false
  }

  onTruncated({ topic, partition }: TopicPartition, offset: number): void {
    this.#failure ??= changedLogError({ topic, partition, offset, reason: 'truncated' })
    this.#stopReading()
  }

  throwIfTruncated(): void {
    if (this.#failure !== null) throw this.#failure
  }
}

function changedLogError({ topic, partition, offset, reason }: PositionReset): KafkaError {
  const code = reason === 'recreated' ? 'INCONSISTENT_TOPIC_ID' : 'OFFSET_OUT_OF_RANGE'
  const message = `${topic}-${partition} was ${reason} while it was being read at offset ${offset}. Start again to read its current records`
  return new KafkaError(code, message, { topic, partition })
}
