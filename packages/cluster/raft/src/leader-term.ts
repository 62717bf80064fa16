/** The controller's view of the metadata log during one epoch in which this node is the leader. */
import { assert } from '@ottla/base'
import { ErrorCode, type MetadataRecord } from '@ottla/protocol'
import {
  AppendError,
  type LogSnapshot,
  type ReadBatch,
  type ReplicatedLog,
  type ReplicatedLogListener,
} from '@ottla/state-machine'
import { metadataBatch } from './control-batches.ts'
import type { StoredLog } from './stored-log.ts'

/** The largest batch of the metadata log. Kafka has the same limit. */
const MAX_BATCH_BYTES: number = 8 * 1024 * 1024

export class LeaderTerm implements ReplicatedLog<MetadataRecord> {
  readonly epoch: number
  readonly #log: StoredLog
  readonly #unsubscribe: () => void
  #listeners: readonly ReplicatedLogListener[] = []
  #ended: { readonly error: AppendError; readonly endOffset: number; readonly committedOffset: number } | null = null

  /** The quorum creates the term after it has appended the LeaderChange record of the epoch. */
  constructor(log: StoredLog, epoch: number) {
    this.epoch = epoch
    this.#log = log
    this.#unsubscribe = log.subscribe({
      committed: (offset) => {
        for (const listener of this.#listeners) listener.committed(offset)
      },
      lost: (fromOffset, error) => {
        for (const listener of this.#listeners) listener.failed(fromOffset, error)
      },
    })
  }

  get endOffset(): number {
    return this.#ended?.endOffset ?? this.#log.endOffset
  }

  get committedOffset(): number {
    return this.#ended?.committedOffset ?? this.#log.highWatermark
  }

  get ended(): AppendError | null {
    return this.#ended?.error ?? null
  }

  append(records: readonly MetadataRecord[], now: number): number {
    if (this.#ended !== null) throw this.#ended.error
    assert(records.length > 0, 'a batch of the metadata log has records')
    const position = { baseOffset: this.#log.endOffset, leaderEpoch: this.epoch, timestampMs: now }
    const batch = metadataBatch(position, records)
    if (batch.length > MAX_BATCH_BYTES) {
      throw new AppendError(
        ErrorCode.RECORD_LIST_TOO_LARGE,
        `one change requires ${records.length} metadata records with ${batch.length} bytes, but the limit is ${MAX_BATCH_BYTES}. Split the request into smaller ones`,
      )
    }
    return this.#log.append(batch)
  }

  subscribe(listener: ReplicatedLogListener): () => void {
    if (this.#ended !== null) return () => {}
    this.#listeners = [...this.#listeners, listener]
    return () => {
      this.#listeners = this.#listeners.filter((other) => other !== listener)
    }
  }

  async *read(fromOffset: number): AsyncGenerator<ReadBatch<MetadataRecord>> {
    for await (const { baseOffset, lastOffset, appendTimestamp, records } of this.#log.readCommitted(fromOffset)) {
      yield {
        baseOffset,
        endOffset: lastOffset + 1,
        producerId: -1,
        producerEpoch: -1,
        marker: null,
        isTransactional: false,
        timestamp: appendTimestamp,
        records: records.map((record, index) => ({ offset: baseOffset + index, record })),
      }
    }
  }

  loadSnapshot(): Promise<LogSnapshot<MetadataRecord> | null> {
    return this.#log.snapshots.load()
  }

  /** Only the quorum calls this, when this node is no longer the leader in this epoch. Idempotent. */
  end(error: AppendError): void {
    if (this.#ended !== null) return
    const { endOffset, committedOffset } = this
    this.#ended = { error, endOffset, committedOffset }
    this.#unsubscribe()
    const listeners = this.#listeners
    this.#listeners = []
    for (const listener of listeners) listener.ended(error)
  }
}
