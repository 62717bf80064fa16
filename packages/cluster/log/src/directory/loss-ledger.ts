/**
 * The durable list of records that the logs of a directory have lost. Recovery destroys its own evidence, for example
 * by deleting the write-ahead log, so it records each loss first.
 *
 *   suspected ──▶ reported ──▶ accepted
 *
 * A `suspected` loss concerns this replica only, and is removed once another replica has restored the records. If none
 * can, it is `reported` to operators. An `accepted` loss is removed when the log has been salvaged. A reported loss
 * concerns the whole partition, so it outlives a replica that moves to another broker, as a `FormerLoss`.
 */
import { Mutex, readWhole, replaceWhole, type Uuid } from '@ottla/base'
import { TRANSACTION_TOPIC } from '@ottla/base/system-topics'
import type { DataLoss } from '@ottla/protocol'
import type { LossDetails, RecoveryAction } from '../recovery/decision.ts'
import type { LogWorld } from '../types.ts'
import { isNoSpace } from './no-space.ts'
import { decodeVersionedFile, encodeVersionedFile } from './versioned-file.ts'

const LEDGER_FILE = 'ottla-data-loss'
const VERSION = 1

export interface LossEntry extends DataLoss, LossDetails {
  readonly status: 'suspected' | 'reported' | 'accepted'
}

export interface FormerLoss extends DataLoss {
  /** `topic-partition`. */
  readonly partition: string
  readonly topicId: Uuid
}

interface StoredLedger {
  readonly losses: readonly LossEntry[]
  readonly unfenced: readonly string[]
  readonly former?: readonly FormerLoss[]
}

/** Changes take effect in memory at once, and on disk with `save`. */
export class LossLedger {
  readonly #world: LogWorld
  readonly #logDir: string
  readonly #path: string
  readonly #mutex = new Mutex()
  #byPartition = new Map<string, readonly LossEntry[]>()
  #unfenced = new Set<string>()
  #former: readonly FormerLoss[] = []
  #isDirty = false

  constructor(world: LogWorld, logDir: string) {
    this.#world = world
    this.#logDir = logDir
    this.#path = `${logDir}/${LEDGER_FILE}`
  }

  /** Throws DiskError and UnsupportedFormatError. */
  async load(): Promise<void> {
    const { disk, logger } = this.#world
    const bytes = await readWhole(disk, this.#path)
    if (bytes === null) return
    const content = decodeVersionedFile<StoredLedger>(this.#path, bytes, VERSION)
    if (content === null) {
      const message = 'the data loss ledger is damaged. Search the earlier logs for "data loss", then delete the file'
      logger.log('error', message, { file: this.#path })
    }
    this.#byPartition = Map.groupBy(content?.losses ?? [], ({ partition }) => partition)
    this.#unfenced = new Set(content?.unfenced)
    this.#former = content?.former ?? []
  }

  all(): LossEntry[] {
    return [...this.#byPartition.values()].flat()
  }

  of(partition: string): readonly LossEntry[] {
    return this.#byPartition.get(partition) ?? []
  }

  /** Adds the losses that `decideRecovery` has declared, and returns their entries. */
  add(actions: readonly RecoveryAction[]): LossEntry[] {
    return actions.flatMap((action) => (action.type === 'declare-loss' ? this.#add(action.loss) : []))
  }

  /** A repeated recovery finds the same loss again, so an entry replaces one with the same status and reason. */
  #add(loss: Omit<LossEntry, 'id'>): LossEntry {
    const entry = { ...loss, id: this.#world.random.bytes(8).toString('hex') }
    const others = this.of(loss.partition).filter(
      ({ status, reason }) => status !== loss.status || reason !== loss.reason,
    )
    this.#set(loss.partition, [...others, entry])
    this.#requireFencing(entry)
    return entry
  }

  /** Replaces the entry with the same id, if there is one. */
  update(entry: LossEntry): void {
    const entries = this.of(entry.partition)
    const index = entries.findIndex(({ id }) => id === entry.id)
    if (index < 0) return
    this.#set(entry.partition, entries.with(index, entry))
    this.#requireFencing(entry)
  }

  /**
   * The partitions of the transaction state that continue without some records, and whose producers are not fenced yet.
   * This outlives the entry, because an operator can accept a loss while the partition has no leader.
   */
  get unfenced(): ReadonlySet<string> {
    return this.#unfenced
  }

  markFenced(partition: string): void {
    if (this.#unfenced.delete(partition)) this.#isDirty = true
  }

  /** Completes the entries that were added before the end of the log was known. */
  setLogEnd(partition: string, endOffset: number): void {
    for (const entry of this.of(partition)) {
      if (entry.ranges.length > 0 || entry.salvage !== undefined) continue
      this.update({ ...entry, ranges: [{ from: endOffset, to: null }] })
    }
  }

  remove(partition: string, matches: (entry: LossEntry) => boolean): void {
    const entries = this.of(partition)
    if (entries.some(matches)) {
      this.#set(
        partition,
        entries.filter((entry) => !matches(entry)),
      )
    }
  }

  /** Call this when a log is discarded. `topicId` is null unless its partition lives on elsewhere. */
  release(partition: string, topicId: Uuid | null): void {
    for (const { id, ranges, reason, status, salvage } of this.of(partition)) {
      // Damage that awaits a salvage leaves with the damaged files.
      if (topicId === null || status !== 'reported' || salvage !== undefined) continue
      this.#former = [...this.#former, { id, ranges, reason, partition, topicId }]
    }
    this.remove(partition, () => true)
  }

  get former(): readonly FormerLoss[] {
    return this.#former
  }

  removeFormer(matches: (loss: FormerLoss) => boolean): void {
    if (!this.#former.some(matches)) return
    this.#former = this.#former.filter((loss) => !matches(loss))
    this.#isDirty = true
  }

  /** Resolves to false on a full disk, and the next call tries again. Throws DiskError for other errors. */
  async save(): Promise<boolean> {
    return await this.#mutex.runExclusive(async () => {
      if (!this.#isDirty) return true
      this.#isDirty = false
      try {
        await this.#write(this.all())
        return true
      } catch (error) {
        this.#isDirty = true
        if (!isNoSpace(error)) throw error
        return false
      }
    })
  }

  async #write(losses: readonly LossEntry[]): Promise<void> {
    const { disk } = this.#world
    const stored = { losses, unfenced: [...this.#unfenced], former: this.#former } satisfies StoredLedger
    if (Object.values(stored).some(({ length }) => length > 0)) {
      return await replaceWhole(disk, this.#path, encodeVersionedFile(VERSION, stored))
    }
    await disk.remove(this.#path)
    await disk.syncDir(this.#logDir)
  }

  #requireFencing({ partition, status, salvage }: LossEntry): void {
    const isFinal = status === 'accepted' || (status === 'reported' && salvage === undefined)
    if (isFinal && partition.replace(/-\d+$/, '') === TRANSACTION_TOPIC) this.#unfenced.add(partition)
  }

  #set(partition: string, entries: readonly LossEntry[]): void {
    if (entries.length === 0) this.#byPartition.delete(partition)
    else this.#byPartition.set(partition, entries)
    this.#isDirty = true
  }
}
