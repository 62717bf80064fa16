/**
 * A coordinator keeps its state in the partitions of one internal topic: groups in `__consumer_offsets`, transactions
 * in `__transaction_state`. The broker that leads a partition serves the ids that hash to it.
 */
import type { MetadataDelta, MetadataImage } from '@ottla/metadata'
import type { ReplicatedLog } from '@ottla/state-machine'

/** Converts the records of a coordinator to key and value, and back. A null value deletes the key. */
export interface RecordCodec<R> {
  encode(record: R): { readonly key: Buffer; readonly value: Buffer | null }
  /** null for an unknown type of record, which the reader skips. */
  decode(key: Buffer | null, value: Buffer | null): R | null
  /** Names the owner of a record in a log line, such as `group billing`. */
  describe?(record: R): string
}

/** The calls that the broker makes to a coordinator. */
export interface Coordinator<R> {
  readonly codec: RecordCodec<R>
  /** This broker became leader of the partition. Resolves when the state is loaded or cannot be loaded. */
  onElection(partition: number, log: ReplicatedLog<R>, leaderEpoch: number): Promise<void>
  /**
   * This broker is no longer leader of the partition. Waiting clients get an error and look for the new coordinator.
   */
  onResignation(partition: number): void
  /** Called with each new metadata image. Must not block: the next image is applied after it. */
  onMetadataUpdate(delta: Pick<MetadataDelta, 'topics'>, image: MetadataImage): void
  /** Called when the broker shuts down. */
  close(): void
}
