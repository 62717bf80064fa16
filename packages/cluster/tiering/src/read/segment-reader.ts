/** Reads one remote segment. The store's contents are untrusted, and invalid objects cause a BadObjectError. */
import {
  type AbortedTransaction,
  decodeAborted,
  decodeProducerSnapshot,
  emptyReadResult,
  isBatchOfEntry,
  OffsetIndex,
  parseEpochCheckpoint,
  type ReadResult,
  type RemoteHistory,
  successfulRead,
  TimeIndex,
  validBatches,
} from '@ottla/log'
import {
  BATCH_HEADER_SIZE,
  batchBaseOffset,
  batchMagic,
  batchSizeInBytes,
  ErrorCode,
  isHeaderComplete,
  lastOffsetOf,
  minBatchSize,
} from '@ottla/protocol'
import type { TieringContext } from '../context.ts'
import type { RemoteSegment } from '../metadata/remote-segments.ts'
import { BadObjectError, type IndexName, type Manifest } from '../store/layout.ts'
import { awaitDownload, type Download, type Steps } from './download-cache.ts'

/** The size of one object store request. Also the maximum size of a read, unless a single batch is larger. */
export const CHUNK_BYTES: number = 2 * 1024 * 1024
/** A read starts at an index entry, so it needs about this many bytes more than it returns. */
const INDEX_SLACK_BYTES = 8192

export interface ReadRequest {
  readonly offset: number
  readonly maxBytes: number
  readonly limitOffset: number
  readonly minOneBatch: boolean
}

export interface SegmentRead {
  /** Without batches, `nextOffset` is `limitOffset` if the segment has no record in between. */
  readonly records: ReadResult
  /** Where the next read will begin. */
  readonly position: number
}

export type ReaderContext = Pick<TieringContext, 'metrics' | 'settings' | 'store'>

export class SegmentReader {
  readonly #context: ReaderContext
  readonly #segment: RemoteSegment

  constructor(context: ReaderContext, segment: RemoteSegment) {
    this.#context = context
    this.#segment = segment
  }

  *read({ offset, maxBytes, limitOffset, minOneBatch }: ReadRequest): Steps<SegmentRead> {
    const { size } = this.#segment
    const limitBytes = Math.min(maxBytes, CHUNK_BYTES)
    const index = yield* this.offsetIndex()
    // Begin before the batch with `offset`, because only its predecessor can show that its offset was lowered.
    const slot = index.slotOf(offset - 1)
    let position = index.positionAt(slot)
    let expectedOffset: number | null = slot < 0 ? this.#segment.startOffset : null
    while (position < size) {
      const bytes = yield* this.#batchesAt(position, limitBytes + INDEX_SLACK_BYTES)
      if (expectedOffset === null && !isBatchOfEntry(bytes, index, slot, size - position)) {
        throw this.#corruptionError(position, 'index')
      }
      let [from, to] = [0, 0]
      expectedOffset ??= batchBaseOffset(bytes, 0)
      for (; to < bytes.length; to += batchSizeInBytes(bytes, to)) {
        const [next, end] = [lastOffsetOf(bytes, to) + 1, to + batchSizeInBytes(bytes, to)]
        if (batchBaseOffset(bytes, to) !== expectedOffset && batchMagic(bytes, to) === 2) {
          yield* this.#checkGap(position + to, position + end, batchBaseOffset(bytes, to) > expectedOffset, next)
        }
        if (next > limitOffset || (next > offset && end - from > limitBytes && (to > from || !minOneBatch))) break
        if (next <= offset) from = end
        expectedOffset = next
      }
      position += to
      if (to > from) {
        const records = bytes.subarray(from, to)
        return {
          records: successfulRead([records], to - from, batchBaseOffset(records, 0), expectedOffset, true),
          position,
        }
      }
      if (to < bytes.length) {
        return {
          records: emptyReadResult(batchBaseOffset(bytes, to) >= limitOffset ? limitOffset : offset, ErrorCode.NONE),
          position,
        }
      }
    }
    return { records: emptyReadResult(limitOffset, ErrorCode.NONE), position }
  }

  /** The chunk that has this position. */
  *chunk(position: number): Steps<Buffer> {
    const segment = this.#segment
    const start = position - (position % CHUNK_BYTES)
    const range = { position: start, length: Math.min(CHUNK_BYTES, segment.size - start) }
    return yield* awaitDownload(
      this.#download(String(start), range.length, () => this.#context.store.records(segment, range)),
    )
  }

  offsetIndex(): Steps<OffsetIndex> {
    const { startOffset, size, nextOffset } = this.#segment
    return this.#index('offset', (bytes) => OffsetIndex.parse(bytes, startOffset, size, nextOffset))
  }

  timeIndex(): Steps<TimeIndex> {
    return this.#index('timestamp', (bytes) =>
      TimeIndex.parse(bytes, this.#segment.startOffset, this.#segment.nextOffset),
    )
  }

  /** The aborted transactions whose marker is in this segment. */
  *aborted(): Steps<readonly AbortedTransaction[]> {
    return this.#segment.hasAborts ? yield* this.#index('transaction', decodeAborted) : []
  }

  /** The state of the log at the end of this segment. */
  *history(): Steps<Omit<RemoteHistory, 'logStartOffset'>> {
    const epochs = yield* this.#index('leaderEpoch', (bytes) => parseEpochCheckpoint(bytes.toString('utf8')))
    return { epochs, producers: yield* this.#index('producerSnapshot', decodeProducerSnapshot) }
  }

  /** One or more complete and valid batches. They are about `length` bytes. */
  *#batchesAt(position: number, length: number): Steps<Buffer> {
    const { size, startOffset } = this.#segment
    let bytes = yield* this.#readBytes(position, length)
    const first = isHeaderComplete(bytes, 0) ? batchSizeInBytes(bytes, 0) : 0
    if (first === 0 || first < minBatchSize(batchMagic(bytes, 0)) || first > size - position) {
      throw this.#corruptionError(position, 'length')
    }
    if (first > this.#context.settings.cacheBytes / 2) {
      throw new BadObjectError(
        `a batch of ${first} bytes exceeds the download cache. Set ottla.remote.cache.bytes to at least four times that size`,
      )
    }
    if (first > bytes.length) bytes = yield* this.#readBytes(position, first)
    const { end, fault } = validBatches(bytes, { baseOffset: startOffset, writtenSize: size })
    if (end === 0) throw this.#corruptionError(position, fault!)
    return bytes.subarray(0, end)
  }

  /**
   * The checksum of a batch does not cover its base offset. Compaction and mirrors leave real gaps. But after a changed
   * offset, the batch overlaps the next one.
   */
  *#checkGap(position: number, end: number, isLater: boolean, nextOffset: number): Steps<void> {
    const segment = this.#segment
    const header = end < segment.size ? yield* this.#readBytes(end, BATCH_HEADER_SIZE) : null
    const following = header !== null && isHeaderComplete(header, 0) ? batchBaseOffset(header, 0) : segment.nextOffset
    if (!isLater || nextOffset > following) throw this.#corruptionError(position, 'offset')
  }

  /** Fewer bytes only at the end of the segment. */
  *#readBytes(position: number, length: number): Steps<Buffer> {
    const end = Math.min(position + length, this.#segment.size)
    const parts: Buffer[] = []
    for (let at = position; at < end; at += parts.at(-1)!.length) {
      const from = at % CHUNK_BYTES
      parts.push((yield* this.chunk(at)).subarray(from, from + end - at))
    }
    return parts.length === 1 ? parts[0]! : Buffer.concat(parts)
  }

  *#index<T>(name: IndexName, parse: (bytes: Buffer) => T | null): Steps<T> {
    const { store } = this.#context
    const segment = this.#segment
    const manifest = yield* awaitDownload<Manifest>(this.#download('manifest', 0, () => store.manifest(segment)))
    return yield* awaitDownload(
      this.#download(name, manifest[name]?.length ?? 0, async () => {
        const parsed = parse(await store.index(segment, manifest, name))
        if (parsed === null) throw new BadObjectError(`index ${name} of segment ${segment.startOffset} is damaged`)
        return parsed
      }),
    )
  }

  #download<T>(name: string, bytes: number, load: () => Promise<T>): Download<T> {
    const { metrics } = this.#context
    const { partition, id } = this.#segment
    return {
      key: `${partition.topicId}/${id}/${name}`,
      bytes,
      load: async () => {
        metrics.mark(partition.topic, 'RemoteFetchRequestsPerSec')
        const value = await load()
        metrics.mark(partition.topic, 'RemoteFetchBytesPerSec', bytes)
        return value
      },
    }
  }

  #corruptionError(position: number, fault: string): BadObjectError {
    const { startOffset, id } = this.#segment
    return new BadObjectError(
      `remote segment ${startOffset} with id ${id} is damaged at position ${position} (${fault})`,
    )
  }
}
