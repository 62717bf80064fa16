/** The remote part of one replica's log. */
import type { Logger } from '@ottla/base'
import type { Partition } from '@ottla/broker'
import {
  type AbortedTransaction,
  emptyReadResult,
  type PartitionLog,
  type ReadResult,
  type RemoteFetch,
  type RemoteLog,
  RemoteLogError,
  type RemoteRecords,
  type RemoteStart,
} from '@ottla/log'
import { batchMagic, batchSizeInBytes, describeLostOffsets, ErrorCode, isTransactional } from '@ottla/protocol'
import type { TieringBroker, TieringContext } from '../context.ts'
import { type Gap, remoteGaps, remoteSpans, type Span, spanFrom, uploadedEnd } from '../metadata/lineage.ts'
import { type PartitionSegments, type RemoteSegment, SegmentState } from '../metadata/remote-segments.ts'
import { isLostObject } from '../store/segment-store.ts'
import { type AdmissionControl, UNRESTRICTED } from './admission-control.ts'
import { CopyVerifier } from './copy-verifier.ts'
import { CacheTooSmallError, type DownloadCache, type Steps } from './download-cache.ts'
import { MissingSegments } from './missing-segments.ts'
import { CHUNK_BYTES, type ReaderContext, type ReadRequest, SegmentReader } from './segment-reader.ts'

const PREFETCH_CHUNKS = 4
/** The minimum interval between log messages for one partition. */
const LOG_INTERVAL_MS = 60_000

interface RemoteLogContext extends ReaderContext {
  readonly broker: Pick<TieringBroker, 'clock' | 'fetchPurgatory' | 'id' | 'shares'>
  readonly logger: Logger
  readonly topic: Pick<TieringContext['topic'], 'catchUp' | 'isLoaded' | 'segments'>
}

export class RemoteReplicaLog implements RemoteLog {
  readonly verifier: CopyVerifier
  readonly missing: MissingSegments
  /** The reason why the leader's last upload has failed. */
  uploadProblem: string | null = null
  readonly #context: RemoteLogContext
  readonly #cache: DownloadCache
  readonly #admissionControl: AdmissionControl
  readonly #partition: Partition
  readonly #log: PartitionLog
  readonly #segments: PartitionSegments
  #nextLogAtMs = 0
  /** The gaps that remained after catching up with the metadata topic. */
  #gaps: readonly Gap[] = []
  /** True if the store has no segments for `#gaps` either. */
  #areGapsLost = false
  /** The last fetch that found an object missing or damaged, until that offset is read or deleted. */
  #lost: { readonly offset: number; readonly maxBytes: number; readonly message: string } | null = null

  constructor(
    context: RemoteLogContext,
    cache: DownloadCache,
    admissionControl: AdmissionControl,
    partition: Partition,
  ) {
    this.#context = context
    this.#cache = cache
    this.#admissionControl = admissionControl
    this.#partition = partition
    this.#log = partition.log!
    this.#segments = context.topic.segments.of(partition)
    this.verifier = new CopyVerifier(context.store, this.#log, this.#segments)
    this.missing = new MissingSegments(context, partition)
  }

  get problem(): string | null {
    // Without the config, recovery takes the segments that local retention has removed for lost ones.
    if (!this.#log.isTiered && this.#log.damage !== null && (this.endOffset ?? 0) > this.#log.logStartOffset) {
      return 'the topic is not tiered, but has remote segments. If its config was lost, set remote.storage.enable=true instead of accepting a loss, and local.retention.ms=1 until the records are readable'
    }
    if (!this.#log.isTiered || this.#log.state === 'corrupt') return null
    if (this.#partition.awaitsRemoteLog) return this.#describeLostLog()
    // In the wrong store, intact objects seem lost, so no advice to discard them may come first.
    const problem =
      this.#context.store.identity.problem ?? (this.#gaps.length > 0 ? this.#describeGaps() : this.missing.problem)
    if (problem !== null) return problem
    if (this.#lost !== null && this.#lost.offset >= this.#log.logStartOffset) {
      const { offset, message } = this.#lost
      const { topic, index } = this.#partition
      const end = spanFrom(this.#log, this.#segments, offset)?.to ?? offset + 1
      return `offset ${offset} cannot be read from the object store: ${message}. Restore the objects, or discard them and all earlier records with: ottla topic trim ${topic} -p ${index} --before ${end}`
    }
    if (this.uploadProblem !== null && this.#partition.isLeader) {
      return `segments cannot be uploaded: ${this.uploadProblem}`
    }
    if (this.#hasLostHistory()) {
      return 'the log was lost and has restarted at offset 0. Its earlier segments are still in the object store until retention passes their offsets, but cannot be served'
    }
    return this.verifier.problem
  }

  #describeLostLog(): string {
    const { store } = this.#context
    if (!this.#partition.lacksRemoteObjects) {
      return 'the log has lost records, and is unavailable until the object store and the metadata of its segments can be read'
    }
    const problem = `the log has lost records, and ${store.urlOf(this.#partition)} lacks its segments. Mount or restore them. Accepting the loss gives them up for good`
    return store.identity.problem === null ? problem : `${problem}. ${store.identity.problem}`
  }

  /** True if `problem` may name a failure that the return of the store would end. */
  get isFailing(): boolean {
    const hasUploadFailed = this.uploadProblem !== null && this.#partition.isLeader
    const isUnreadable = this.#lost !== null || this.#gaps.length > 0 || this.verifier.problem !== null
    const isIncomplete = this.missing.hasAny || this.#context.store.identity.problem !== null
    return hasUploadFailed || isUnreadable || isIncomplete || this.#partition.awaitsRemoteLog
  }

  /** True if `checkGaps` has anything to examine or to withdraw. */
  get isGapCheckDue(): boolean {
    return this.#gaps.length > 0 || this.#findGaps().length > 0
  }

  /** Reports the leader's gaps, and calls `restore` to fill them. Rejects if any may remain. */
  async checkGaps(restore: () => Promise<void>): Promise<void> {
    if (this.#findGaps().length > 0) await this.#context.topic.catchUp(this.#partition)
    this.#gaps = this.#findGaps()
    if (this.#gaps.length > 0) await restore()
    this.#gaps = this.#findGaps()
    this.#areGapsLost = this.#gaps.length > 0
    if (this.#areGapsLost) throw new Error(this.#describeGaps())
  }

  /** A follower's log start and epochs may be stale. */
  #findGaps(): Gap[] {
    return this.#partition.isLeader && this.#isLoaded ? remoteGaps(this.#log, this.#segments) : []
  }

  #describeGaps(): string {
    const { topic, index } = this.#partition
    const url = this.#context.store.urlOf(this.#partition)
    const remedy = this.#areGapsLost
      ? `Restore the objects in ${url}, or discard these and all earlier records with: ottla topic trim ${topic} -p ${index} --before ${this.#gaps.at(-1)!.to}`
      : `The broker is trying to restore the metadata from ${url}`
    return `no remote segment is known for ${describeLostOffsets(this.#gaps)}. ${remedy}`
  }

  #hasLostHistory(): boolean {
    if (!this.#partition.isLeader || !this.#isLoaded || this.#log.logStartOffset > 0) return false
    const firstEpoch = this.#log.epochForOffset(0)
    return this.#segments.all.some(
      ({ state, epochs }) => state === SegmentState.COPY_FINISHED && epochs.every(({ epoch }) => epoch < firstEpoch),
    )
  }

  /** Retries the read that has failed, so that a restored object is noticed even if no client reads it. */
  async recheckLost(): Promise<void> {
    const lost = this.#lost
    if (lost === null) return
    const { offset, maxBytes } = lost
    if (offset >= this.#log.logStartOffset) {
      const request = { offset, maxBytes, limitOffset: Infinity, minOneBatch: true, readCommitted: true }
      await this.#cache.complete(this.#fetch(request, null))
    }
    if (this.#lost === lost) this.#lost = null
  }

  get isRecheckDue(): boolean {
    return this.#lost !== null
  }

  /** With partially loaded metadata, a segment may seem complete although a later record deleted it. */
  get #isLoaded(): boolean {
    return this.#context.topic.isLoaded(this.#partition)
  }

  get endOffset(): number | null {
    return this.#isLoaded ? (this.startsFrom(0).at(-1)?.offset ?? 0) : null
  }

  uploadedEnd(from: number): number {
    return this.#isLoaded ? uploadedEnd(this.#log, this.#segments, from) : from
  }

  verifiedEnd(from: number, to: number): number {
    return this.#isLoaded ? this.verifier.verifiedEnd(from, to) : from
  }

  tryRead(request: RemoteFetch): RemoteRecords | null {
    const admission = request.isOnlyPartition ? UNRESTRICTED : this.#admissionControl.take(request.client, this)
    if (admission === null) return null
    try {
      const steps = this.#fetch(request, admission.isContended ? null : request.client)
      const found = this.#cache.attempt(steps, request.client, this.#wake, admission.reserve)
      if (found !== null) admission.onServed(found.records.nextOffset >= this.#log.localStartOffset)
      return found
    } catch (error) {
      admission.onServed(true)
      const { errorCode, message } = this.#reportFailure(error)
      if (isLostObject(error) && !(error instanceof CacheTooSmallError)) {
        this.#lost = { offset: request.offset, message, maxBytes: request.maxBytes }
      }
      return { records: emptyReadResult(request.offset, errorCode), aborted: [] }
    }
  }

  read(offset: number, maxBytes: number): Promise<ReadResult> {
    return this.#complete(this.#records({ offset, maxBytes, limitOffset: Infinity, minOneBatch: true }, null))
  }

  rangeOfTime(timestamp: number, from: number): Promise<{ readonly from: number; readonly to: number } | null> {
    return this.#complete(this.#rangeOfTime(timestamp, from))
  }

  maxTimestamp(): number {
    let latest = -1
    for (const { segment } of this.#spans(this.#log.logStartOffset)) latest = Math.max(latest, segment.maxTimestamp)
    return latest
  }

  startsFrom(minOffset: number): RemoteStart[] {
    if (!this.#isLoaded) return []
    const { metrics } = this.#context
    const { topic } = this.#partition
    const startOf = (segment: RemoteSegment): RemoteStart => ({
      offset: segment.nextOffset,
      epoch: segment.epochs.findLast(({ startOffset }) => startOffset < segment.nextOffset)?.epoch ?? -1,
      load: async () => {
        metrics.mark(topic, 'BuildRemoteLogAuxStateRequestsPerSec')
        return await this.#complete(this.#reader(segment).history()).catch((error: unknown) => {
          metrics.mark(topic, 'BuildRemoteLogAuxStateErrorsPerSec')
          throw error
        })
      },
    })
    return Array.from(this.#segments.finishedAfter(minOffset - 1), startOf).sort((a, b) => a.offset - b.offset)
  }

  readonly #wake = (): void => {
    const { fetchPurgatory, shares } = this.#context.broker
    fetchPurgatory.wake(this.#partition)
    shares.wake(this.#partition)
  };

  *#fetch(
    request: ReadRequest & Pick<RemoteFetch, 'readCommitted'>,
    prefetchClient: string | null,
  ): Steps<RemoteRecords> {
    const records = yield* this.#records(request, prefetchClient)
    const needsAborts = request.readCommitted && records.chunks.some(hasTransaction)
    return { records, aborted: needsAborts ? yield* this.#aborted(records, request.offset) : [] }
  }

  /** Prefetches on behalf of `client`, unless it is null. */
  *#records(request: ReadRequest, client: string | null): Steps<ReadResult> {
    let { offset } = request
    for (const span of this.#spans(offset)) {
      const limitOffset = Math.min(span.to, request.limitOffset)
      const { records, position } = yield* this.#reader(span.segment).read({ ...request, offset, limitOffset })
      if (records.sizeInBytes > 0 && client !== null) this.#readAhead(span, position, client)
      if (records.sizeInBytes > 0 || records.nextOffset < span.to) return records
      offset = span.to
    }
    return emptyReadResult(offset, ErrorCode.NONE)
  }

  #readAhead({ segment, to }: Span, position: number, client: string): void {
    const next = to < this.#log.localStartOffset ? spanFrom(this.#log, this.#segments, to)?.segment : undefined
    for (let at = position; at <= position + PREFETCH_CHUNKS * CHUNK_BYTES; at += CHUNK_BYTES) {
      const [target, targetPosition] = at < segment.size ? [segment, at] : [next, at - segment.size]
      if (target === undefined || targetPosition >= target.size) return
      if (target === next) this.#cache.readAhead(this.#reader(target).offsetIndex(), client)
      this.#cache.readAhead(this.#reader(target).chunk(targetPosition), client)
    }
  }

  /** The marker of a transaction may be in any later segment, also in a local one. */
  *#aborted({ baseOffset, nextOffset }: ReadResult, offset: number): Steps<AbortedTransaction[]> {
    const byMarker = new Map<number, AbortedTransaction>()
    const sorted = (): AbortedTransaction[] => [...byMarker.values()].sort((a, b) => a.firstOffset - b.firstOffset)
    for (const { segment, to } of this.#spans(offset)) {
      for (const entry of yield* this.#reader(segment).aborted()) {
        if (entry.lastOffset >= to) break
        if (entry.lastOffset >= baseOffset && entry.firstOffset < nextOffset) byMarker.set(entry.lastOffset, entry)
        // All later entries begin after the records.
        if (entry.lastStableOffset >= nextOffset) return sorted()
      }
    }
    for (const entry of this.#log.abortedTransactions(baseOffset, nextOffset)) byMarker.set(entry.lastOffset, entry)
    return sorted()
  }

  *#rangeOfTime(timestamp: number, offset: number): Steps<{ from: number; to: number } | null> {
    for (const { segment, from, to } of this.#spans(offset)) {
      if (segment.maxTimestamp < timestamp) continue
      const index = yield* this.#reader(segment).timeIndex()
      return { from: Math.max(from, index.offsetAt(index.slotBelow(timestamp))), to }
    }
    return null
  }

  /** The spans from `offset` to the local start. Throws RemoteLogError at a gap, so that no reader skips records. */
  *#spans(offset: number): Generator<Span> {
    if (!this.#isLoaded) {
      throw new RemoteLogError(ErrorCode.REPLICA_NOT_AVAILABLE, 'the remote segment metadata is not loaded yet')
    }
    let next = offset
    for (const span of remoteSpans(this.#log, this.#segments, offset)) {
      if (span.from > next) break
      yield span
      next = span.to
    }
    if (next >= this.#log.localStartOffset) return
    const isLost = this.#areGapsLost && this.#gaps.some(({ from, to }) => from <= next && next < to)
    const errorCode = isLost ? ErrorCode.CORRUPT_MESSAGE : ErrorCode.KAFKA_STORAGE_ERROR
    throw new RemoteLogError(
      errorCode,
      `cannot read from tiered storage: no remote segment is known for offset ${next}`,
    )
  }

  #reader(segment: RemoteSegment): SegmentReader {
    return new SegmentReader(this.#context, segment)
  }

  async #complete<R>(steps: Steps<R>): Promise<R> {
    try {
      return await this.#cache.complete(steps)
    } catch (error) {
      throw this.#reportFailure(error)
    }
  }

  /** Clients retry KAFKA_STORAGE_ERROR, and report CORRUPT_MESSAGE to the application. */
  #reportFailure(error: unknown): RemoteLogError {
    const { broker, logger, metrics } = this.#context
    const isLost = isLostObject(error)
    const code = isLost ? ErrorCode.CORRUPT_MESSAGE : ErrorCode.KAFKA_STORAGE_ERROR
    const failure =
      error instanceof RemoteLogError ? error : new RemoteLogError(code, (error as Error).message, { cause: error })
    if (failure.errorCode === ErrorCode.REPLICA_NOT_AVAILABLE) return failure
    const { topic, index } = this.#partition
    metrics.mark(topic, 'RemoteFetchErrorsPerSec')
    if (broker.clock.monotonic() >= this.#nextLogAtMs) {
      this.#nextLogAtMs = broker.clock.monotonic() + LOG_INTERVAL_MS
      const fields = { partition: `${topic}-${index}`, problem: failure.message }
      logger.log(isLost ? 'error' : 'warn', 'failed to read records from the object store', fields)
    }
    return failure
  }
}

function hasTransaction(batches: Buffer): boolean {
  for (let at = 0; at < batches.length; at += batchSizeInBytes(batches, at)) {
    if (batchMagic(batches, at) === 2 && isTransactional(batches, at)) return true
  }
  return false
}
