/** The uploads of a partition in one leader epoch. The oldest segment goes first. */
import { randomUuid } from '@ottla/base'
import type { Partition } from '@ottla/broker'
import type { LocalSegment, SegmentFiles } from '@ottla/log'
import type { TieringContext } from '../context.ts'
import { type RemoteSegment, SegmentState } from '../metadata/remote-segments.ts'
import type { StoreQuota } from '../quota.ts'

/** The finished local segments that have not been uploaded yet. */
export function segmentsToUpload({ log }: Partition): LocalSegment[] {
  const end = log!.remote?.uploadedEnd(log!.localStartOffset) ?? log!.localStartOffset
  return log!.localSegments().filter(({ isFinished, nextOffset }) => isFinished && nextOffset > end)
}

export class Uploads {
  readonly leaderEpoch: number
  readonly #context: TieringContext
  readonly #quota: StoreQuota
  readonly #partition: Partition
  /** The failed upload whose id the retry reuses. Otherwise a store outage would flood the metadata topic. */
  #unfinished: RemoteSegment | null = null

  constructor(context: TieringContext, quota: StoreQuota, partition: Partition) {
    this.#context = context
    this.#quota = quota
    this.#partition = partition
    this.leaderEpoch = partition.leaderEpoch
  }

  /** Uploads one segment. Resolves to false if none is due. */
  async next(): Promise<boolean> {
    const { metrics } = this.#context
    const { topic } = this.#partition
    const local = this.#isAllowed() ? segmentsToUpload(this.#partition)[0] : undefined
    if (local === undefined || !(await this.#isDue(local))) return false
    metrics.mark(topic, 'RemoteCopyRequestsPerSec')
    try {
      await local.withFiles((files) => this.#upload(local, files))
    } catch (error) {
      // Retention or a new leader has made the upload needless.
      if (!this.#isAllowed() || local.nextOffset <= this.#partition.log!.logStartOffset) return true
      metrics.mark(topic, 'RemoteCopyErrorsPerSec')
      throw error
    }
    metrics.mark(topic, 'RemoteCopyBytesPerSec', local.size)
    return true
  }

  #isAllowed(): boolean {
    const { isLeader, leaderEpoch, log, topic } = this.#partition
    const isCopyEnabled = log!.isTiered && !this.#context.broker.metadata.topicConfig(topic).remote.copyDisabled
    return isCopyEnabled && isLeader && leaderEpoch === this.leaderEpoch
  }

  /** A segment waits for its open transactions, and for the topic's configured copy lag (KIP-1241). */
  async #isDue(local: LocalSegment): Promise<boolean> {
    const { metadata, clock } = this.#context.broker
    const log = this.#partition.log!
    if (local.nextOffset > log.lastStableOffset) return false
    const { copyLagMs, copyLagBytes } = metadata.topicConfig(this.#partition.topic).remote
    if (copyLagMs === 0 || copyLagBytes === 0) return true
    const later = log.localSegments().filter(({ baseOffset }) => baseOffset > local.baseOffset)
    if (copyLagBytes > 0 && later.reduce((sum, { size }) => sum + size, 0) >= copyLagBytes) return true
    if (copyLagMs < 0) return false
    // A timestamp in the future must not keep this segment and all later ones on the disk.
    const ageMs = clock.now() - (await local.newestMs())
    return ageMs < 0 || ageMs >= copyLagMs
  }

  /** A partition must not be split across two locations, even if the store is not marked yet, or was marked by hand. */
  async #checkStore(): Promise<void> {
    const { store, topic } = this.#context
    const earlier = [...topic.segments.of(this.#partition).finishedAfter(this.#partition.log!.logStartOffset)]
    const last = earlier.at(-1)
    if (last !== undefined && !(await store.has(last)) && !(await store.has(earlier[0]!))) {
      const { topic: name, index } = this.#partition
      throw new Error(
        `cannot upload: ${store.url} does not contain the earlier segments of this partition. Set the bucket and the prefix that they were uploaded to, mount their volume, or copy them here. If they are lost, run: ottla topic trim ${name} -p ${index} --before ${last.nextOffset}`,
      )
    }
  }

  async #upload(local: LocalSegment, files: SegmentFiles): Promise<void> {
    const { store, topic } = this.#context
    const { damage } = this.#partition.log!
    if (damage !== null) throw new Error(`the local log is damaged: ${damage}`)
    const remoteSegments = topic.segments.of(this.#partition)
    const previous = this.#unfinished
    const isRetry =
      previous?.startOffset === local.baseOffset && remoteSegments.get(previous.id)?.state === SegmentState.COPY_STARTED
    const segment = isRetry ? previous : this.#describe(local, files)
    this.#unfinished = segment
    if (!isRetry) await topic.write([segment], SegmentState.COPY_STARTED)
    await this.#checkStore()
    const read: SegmentFiles['log']['read'] = async (range) => {
      await this.#quota.acquire(range.length, () => this.#isAllowed())
      return await files.log.read(range)
    }
    await store.put(segment, { ...files, log: { size: local.size, read } })
    if (remoteSegments.get(segment.id)?.state !== SegmentState.COPY_STARTED) {
      // The segment may have been deleted before these objects were written.
      if (remoteSegments.get(segment.id)?.state !== SegmentState.COPY_FINISHED) await store.delete(segment)
      return
    }
    if (!files.isUnchanged() || !this.#isAllowed()) {
      throw new Error('cannot upload the segment: the local log changed during the upload')
    }
    // From here on the segment may count as complete, so its objects must not be written again.
    this.#unfinished = null
    await topic.write([segment], SegmentState.COPY_FINISHED)
  }

  #describe({ baseOffset, nextOffset, size }: LocalSegment, files: SegmentFiles): RemoteSegment {
    const { id: brokerId, clock, random } = this.#context.broker
    const epochs = files.epochs
      .filter((_, index) => (files.epochs[index + 1]?.startOffset ?? Infinity) > baseOffset)
      .map(({ epoch, startOffset }) => ({ epoch, startOffset: Math.max(startOffset, baseOffset) }))
    if (epochs.length === 0) {
      throw new Error(
        `the records before offset ${this.#partition.log!.firstOffsetWithEpoch} use a format from before Kafka 0.11, and cannot be uploaded. Later uploads are blocked until retention or ottla topic trim has deleted them`,
      )
    }
    return {
      partition: this.#context.topic.segments.of(this.#partition).partition,
      id: randomUuid(random),
      startOffset: baseOffset,
      nextOffset,
      size,
      maxTimestamp: files.maxTimestamp,
      epochs,
      hasAborts: files.transactionIndex !== null,
      brokerId,
      startedMs: clock.now(),
      customMetadata: null,
      state: SegmentState.COPY_STARTED,
    }
  }
}
