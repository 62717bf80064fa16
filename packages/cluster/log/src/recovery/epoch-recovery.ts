/** Loads the leader epoch cache at startup, and verifies it against every batch that recovery reads. */
import { replaceWhole } from '@ottla/base'
import { batchBaseOffset, batchLeaderEpoch, batchMagic } from '@ottla/protocol'
import { type EpochEntry, parseEpochCheckpoint } from '../directory/checkpoint-file.ts'
import { isNoSpace } from '../directory/no-space.ts'
import { LeaderEpochs } from '../leader-epochs.ts'
import { LEADER_EPOCH_FILE, LOG_SUFFIX } from '../segment/format.ts'
import { scanBatches, scanOptionsFrom } from '../segment/scan.ts'
import type { Segment } from '../segment/segment.ts'
import type { PartitionFiles } from './partition-files.ts'

export class EpochRecovery {
  epochs: LeaderEpochs
  /** True if the checkpoint was readable. Otherwise recovery must read every batch. */
  readonly isCheckpointReadable: boolean
  /**
   * The checkpointed log start, unless the epochs begin earlier. Both files are written before a deletion is
   * acknowledged, and neither has a checksum. One wrong digit must not delete records here and then on the followers.
   */
  readonly logStartOffset: number
  #hasMismatch = false
  /**
   * Batches before the first epoch are no sign of damage. The metadata log has them at every start, because it does not
   * checkpoint its start offset.
   */
  #hasEarlierBatches = false

  private constructor(epochs: LeaderEpochs | null, logStartOffset: number) {
    this.epochs = epochs ?? new LeaderEpochs([])
    this.isCheckpointReadable = epochs !== null
    this.logStartOffset = Math.min(logStartOffset, epochs?.entries[0]?.startOffset ?? Infinity)
  }

  static async load(files: PartitionFiles, logStartOffset: number): Promise<EpochRecovery> {
    // A log without a segment needs no checkpoint.
    const isNew = files.offsetsOf(LOG_SUFFIX).length === 0
    const bytes = await files.read(LEADER_EPOCH_FILE)
    const entries = bytes === null ? null : parseEpochCheckpoint(bytes.toString('utf8'))
    const epochs = entries === null ? (isNew ? new LeaderEpochs([]) : null) : new LeaderEpochs(entries)
    return new EpochRecovery(epochs, logStartOffset)
  }

  /**
   * Checks a batch. It must have the epoch from the checkpoint, or begin a new one. Batches below the log start are
   * ignored.
   */
  observe(buffer: Buffer, position: number): void {
    if (batchMagic(buffer, position) < 2) return
    const [epoch, offset] = [batchLeaderEpoch(buffer, position), batchBaseOffset(buffer, position)]
    this.epochs.assign(epoch, offset)
    const knownEpoch = this.epochs.epochForOffset(offset)
    if (offset < this.logStartOffset || knownEpoch === epoch) return
    if (knownEpoch === -1) this.#hasEarlierBatches = true
    else this.#hasMismatch = true
  }

  /**
   * True if the segment may have records from before the first epoch. A deletion of records trims the epochs before it
   * checkpoints the log start, and a crash can separate the two.
   */
  mayLackEpochsOf({ baseOffset, nextOffset }: Pick<Segment, 'baseOffset' | 'nextOffset'>): boolean {
    const firstEpochStart = this.epochs.entries[0]?.startOffset ?? 0
    return Math.max(baseOffset, this.logStartOffset) < Math.min(nextOffset, firstEpochStart)
  }

  /** False if the checkpoint could be read, and has another epoch for this batch. */
  agreesWith(buffer: Buffer, position: number): boolean {
    const offset = batchBaseOffset(buffer, position)
    if (!this.isCheckpointReadable || batchMagic(buffer, position) < 2 || offset < this.logStartOffset) return true
    return this.epochs.epochForOffset(offset) === batchLeaderEpoch(buffer, position)
  }

  /**
   * Rebuilds the epochs from all batches if a batch contradicted or preceded the checkpoint. Resolves to true only for
   * a contradiction.
   */
  async repair({ disk, dir }: PartitionFiles, segments: readonly Segment[], isTiered: boolean): Promise<boolean> {
    if (!this.#hasMismatch && !this.#hasEarlierBatches) return false
    // No batch can correct the epochs of records that are only in an object store.
    const first = segments[0]?.baseOffset ?? 0
    const isRemote = ({ startOffset }: EpochEntry): boolean => isTiered && startOffset < first
    this.epochs = new LeaderEpochs(this.epochs.entries.filter(isRemote))
    for (const segment of segments) {
      const file = await disk.open(segment.path(dir, LOG_SUFFIX), 'read')
      try {
        await scanBatches(file, scanOptionsFrom(segment, 0), (buffer, position) => {
          if (batchMagic(buffer, position) === 2) {
            this.epochs.assign(batchLeaderEpoch(buffer, position), batchBaseOffset(buffer, position))
          }
        })
      } finally {
        await file.close()
      }
    }
    this.epochs.markDirty()
    return this.#hasMismatch
  }

  /**
   * Limits the epochs to the range of the log and writes them if they changed. On a full disk the log writes them
   * later, with its next records.
   */
  async finish(files: PartitionFiles, logStartOffset: number, endOffset: number): Promise<void> {
    const { epochs } = this
    epochs.truncateFromEnd(endOffset + 1)
    epochs.truncateFromStart(logStartOffset)
    if (!epochs.dirty) return
    try {
      await replaceWhole(files.disk, files.path(LEADER_EPOCH_FILE), epochs.content())
      epochs.markWritten(epochs.version)
    } catch (error) {
      if (!isNoSpace(error)) throw error
    }
  }
}
