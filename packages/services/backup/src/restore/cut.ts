/**
 * Determines where each partition ends, and the outcome of the transactions that are open at that point.
 *
 * A run does not read its end offsets atomically, and transaction markers are not written atomically either. A
 * transaction therefore counts as decided if one of its markers is below a cut, or if a decided transaction has
 * committed an offset past its records. The cuts advance until they cover all records of decided transactions. This
 * terminates, because they only add records written before a decision. Other open transactions are aborted.
 */

import { forEachConcurrently } from '@ottla/base'
import { GROUP_TOPIC } from '@ottla/base/system-topics'
import { batchBaseOffset, batchMaxTimestamp, batchNextOffset } from '@ottla/protocol'
import type { Archive } from '../archive.ts'
import { type Marker, type OpenTransaction, type SavedGroup } from '../format.ts'
import { isTransactionData, markerOf, OpenTransactions, producerOf, transactionOf } from '../transactions.ts'
import { CONCURRENCY, partitionName } from '../work.ts'
import { GroupOffsets } from './group-offsets.ts'
import type { SavedLog } from './logs.ts'

/** Markers written this long after the restore point cannot affect it. */
const MARKER_HORIZON_MS = 60_000
/** Before Kafka 4.0, transactions have no epoch of their own. Markers within this time count as one transaction. */
const MARKER_MATCH_WINDOW_MS = 50

/** A transaction in one partition that is still open at the initial cut, or begins after it. */
interface PendingTransaction extends OpenTransaction {
  /** The offset after its last batch. 0 if that is below the first cut. */
  next: number
  marker: (Marker & { readonly offset: number }) | null
  /** null while undecided. */
  isCommit: boolean | null
}

export interface Cut {
  readonly log: SavedLog
  /** The batches that begin below this offset are restored. */
  offset: number
  readonly pending: PendingTransaction[]
}

/** The transactions that need a marker after the cut. */
export function outcomesAtCut({ offset, pending }: Cut): (OpenTransaction & { readonly isCommit: boolean })[] {
  return pending
    .filter(({ first, marker }) => first < offset && (marker?.offset ?? Infinity) >= offset)
    .map((transaction) => ({ ...transaction, isCommit: transaction.isCommit === true }))
}

export class CutFinder {
  /** Keyed by partition name. */
  readonly all: Map<string, Cut> = new Map()
  readonly #archive: Archive
  readonly #restorePointMs: number
  readonly #warn: (text: string, topic: string) => void
  /** The last marker of each producer below the first cuts, or of a decided transaction. */
  readonly #latestMarkers = new Map<string, Marker>()

  constructor(archive: Archive, atMs: number, warn: (text: string, topic: string) => void) {
    this.#archive = archive
    this.#restorePointMs = atMs
    this.#warn = warn
  }

  /** Fills `all`. Resolves to the offsets of the groups at the cuts. */
  async find(logs: readonly SavedLog[], advance: (logs: number) => void): Promise<SavedGroup[]> {
    await forEachConcurrently(logs, CONCURRENCY, async (log) => {
      this.all.set(partitionName(log), await this.#initialCut(log))
      advance(1)
    })
    const firstMarkers = new Map(this.#latestMarkers)
    const groups = new GroupOffsets(this.#archive, logs)
    for (let hasChanged = true; hasChanged;) {
      this.#settleAll(firstMarkers)
      for (const cut of this.all.values()) {
        if (cut.log.topic === GROUP_TOPIC) await groups.readTo(cut.log, cut.offset, outcomesAtCut(cut))
      }
      hasChanged = false
      for (const commit of groups.commits()) {
        if (commit.isTransactional && this.#includeConsumed(commit)) hasChanged = true
      }
    }
    return groups.groups()
  }

  async #initialCut(log: SavedLog): Promise<Cut> {
    const cut: Cut = { log, offset: await this.#offsetAtTime(log), pending: [] }
    const below = log.chunks.filter(({ to }) => to <= cut.offset)
    for (const { markers } of below) {
      for (const marker of markers) this.#observeMarker(marker)
    }
    const before = new OpenTransactions(below.at(-1)?.open ?? [])
    let open: Map<string, PendingTransaction> | null = null
    const begin = (transaction: OpenTransaction): [string, PendingTransaction] => {
      cut.pending.push({ ...transaction, next: 0, marker: null, isCommit: null })
      return [transaction.producerId, cut.pending.at(-1)!]
    }
    const openAtCut = (): Map<string, PendingTransaction> => (open ??= new Map(before.list().map(begin)))
    for (const chunk of log.chunks.slice(below.length).filter(({ hasTransactions }) => hasTransactions)) {
      for (const batch of await this.#archive.chunk(chunk)) {
        const offset = batchBaseOffset(batch, 0)
        if (offset < cut.offset) {
          this.#observeMarker(before.add(batch))
          continue
        }
        const producerId = producerOf(batch)
        const marker = markerOf(batch)
        const pending = openAtCut()
        if (isTransactionData(batch)) {
          if (!pending.has(producerId)) pending.set(...begin(transactionOf(batch)))
          pending.get(producerId)!.next = batchNextOffset(batch, 0)
        } else if (marker !== null && pending.has(producerId)) {
          pending.get(producerId)!.marker = { ...marker, offset }
          pending.delete(producerId)
        }
      }
      const isPast =
        chunk.to >= cut.offset && chunk.markers.some(({ atMs }) => atMs > this.#restorePointMs + MARKER_HORIZON_MS)
      if (isPast && log.minCut < log.maxCut) break
    }
    openAtCut()
    return cut
  }

  /** Returns the offset of the first batch with a record later than the restore point. */
  async #offsetAtTime({ chunks, minCut, maxCut }: SavedLog): Promise<number> {
    for (const chunk of minCut === maxCut ? [] : chunks) {
      if (chunk.to <= minCut || chunk.maxMs <= this.#restorePointMs) continue
      const isLater = (batch: Buffer): boolean =>
        batchNextOffset(batch, 0) > minCut && batchMaxTimestamp(batch, 0) > this.#restorePointMs
      const later = (await this.#archive.chunk(chunk)).find(isLater)
      if (later !== undefined) return Math.max(minCut, Math.min(maxCut, batchBaseOffset(later, 0)))
    }
    return maxCut
  }

  #observeMarker(marker: Marker | null): void {
    if (marker === null) return
    const known = this.#latestMarkers.get(marker.producerId)
    const isLater = known === undefined || (marker.epoch - known.epoch || marker.atMs - known.atMs) > 0
    if (isLater) this.#latestMarkers.set(marker.producerId, marker)
  }

  /** A decision in one partition can decide transactions in others, so this repeats until nothing changes. */
  #settleAll(firstMarkers: ReadonlyMap<string, Marker>): void {
    let hasChanged = true
    while (hasChanged) {
      hasChanged = false
      for (const cut of this.all.values()) {
        if (this.#settle(cut, firstMarkers)) hasChanged = true
      }
    }
  }

  /** Returns true if it has decided a transaction. */
  #settle(cut: Cut, firstMarkers: ReadonlyMap<string, Marker>): boolean {
    let hasChanged = false
    for (const transaction of cut.pending.filter(({ isCommit }) => isCommit === null)) {
      const { marker, epoch, producerId } = transaction
      const latest = this.#latestMarkers.get(producerId)
      // With KIP-890, the markers of a transaction have the epoch after that of its records.
      const hasEnded = latest !== undefined && latest.epoch > epoch
      if (marker === null) {
        if (hasEnded) this.#decide(cut, transaction, latest.isCommit && latest.epoch === epoch + 1)
      } else if (
        hasEnded ||
        marker.offset < cut.offset ||
        this.#matchesByTime(cut, transaction, firstMarkers.get(producerId))
      ) {
        this.#decide(cut, transaction, marker.isCommit)
      }
      hasChanged ||= transaction.isCommit !== null
    }
    return hasChanged
  }

  #matchesByTime({ log }: Cut, { marker, epoch, producerId }: PendingTransaction, seen: Marker | undefined): boolean {
    if (marker!.epoch !== epoch || seen?.epoch !== epoch || marker!.atMs > seen.atMs + 20 * MARKER_MATCH_WINDOW_MS) {
      return false
    }
    this.#warn(
      `producer ${producerId} has ended transactions near this time using the protocol from before Kafka 4.0. Their markers are matched by time, so one of them may be restored only partially`,
      log.topic,
    )
    return marker!.atMs <= seen.atMs + MARKER_MATCH_WINDOW_MS
  }

  #decide(cut: Cut, transaction: PendingTransaction, isCommit: boolean): void {
    transaction.isCommit = isCommit
    if (isCommit) cut.offset = Math.max(cut.offset, transaction.next)
    this.#observeMarker(transaction.marker)
  }

  /** A transaction consumed up to `offset`, so extends the cut there and resolves the transactions before it. */
  #includeConsumed({ offset, ...partition }: { topic: string; partition: number; offset: number }): boolean {
    const cut = this.all.get(partitionName(partition))
    if (cut === undefined || offset > Math.max(cut.log.maxCut, cut.log.chunks.at(-1)?.to ?? 0)) return false
    const read = cut.pending.filter(
      ({ first, marker, isCommit }) => isCommit === null && marker !== null && first < offset,
    )
    const hasChanged = offset > cut.offset || read.length > 0
    cut.offset = Math.max(cut.offset, offset)
    for (const transaction of read) this.#decide(cut, transaction, transaction.marker!.isCommit)
    return hasChanged
  }
}
