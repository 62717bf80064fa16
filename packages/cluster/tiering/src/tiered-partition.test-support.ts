/** A tiered partition on a simulated disk, with a simulated object store. */
import { MetricRegistry } from '@ottla/base'
import type { Partition } from '@ottla/broker'
import { BROKER, batch, EPOCH, lead, makeDisk, openLog } from '@ottla/broker/test-support'
import { SimBucket, type SimClock } from '@ottla/io-sim'
import type { LogConfig, PartitionLog, RemoteLog } from '@ottla/log'
import type { TieringSettings } from './context.ts'
import { uploadedEnd } from './metadata/lineage.ts'
import { type RemoteSegment, RemoteSegments, SegmentState } from './metadata/remote-segments.ts'
import { TieringMetrics } from './metrics.ts'
import type { ReaderContext } from './read/segment-reader.ts'
import { SegmentStore } from './store/segment-store.ts'

const settings: TieringSettings = {
  keyPrefix: '',
  chunkBytes: 1 << 20,
  cacheBytes: 64 << 20,
  uploadBytesPerSecond: Infinity,
  metadataTopic: { partitions: 1, replicationFactor: 1, minIsr: 1, retentionMs: -1 },
}

export interface TieredPartition extends ReaderContext {
  readonly clock: SimClock
  readonly bucket: SimBucket
  readonly partition: Partition
  readonly log: PartitionLog
  readonly segments: RemoteSegments
}

/** Offsets 0 to 2 each fill one closed segment. The follower never fetches, so the test sets the high watermark. */
export async function tieredPartition(config: Partial<LogConfig> = {}): Promise<TieredPartition> {
  const disk = makeDisk()
  const { clock } = disk
  const log = await openLog(disk, { remoteStorage: true, ...config })
  const { partition } = lead(log, { replicas: [BROKER, 2], isr: [BROKER, 2] })
  for (const value of ['a', 'b', 'c']) {
    log.append(batch([value], {}, Math.floor(clock.now())), { origin: 'client', leaderEpoch: EPOCH })
    log.roll()
    await clock.drive(log.flush())
  }
  await clock.runFor(1000)
  const bucket = new SimBucket()
  const store = new SegmentStore(bucket.connect(clock), settings, { check: async () => {}, problem: null })
  const metrics = new TieringMetrics(new MetricRegistry(), () => [])
  return { clock, bucket, partition, log, segments: new RemoteSegments(), settings, store, metrics }
}

/** Commits all records and uploads the closed segments. */
export async function uploadAll({ clock, log, partition, segments, store }: TieredPartition): Promise<void> {
  log.updateHighWatermark(log.endOffset)
  for (const local of log.localSegments().filter(({ isFinished }) => isFinished)) {
    const segment: RemoteSegment = {
      partition,
      id: `${local.baseOffset}`.padEnd(22, 'A'),
      startOffset: local.baseOffset,
      nextOffset: local.nextOffset,
      size: local.size,
      maxTimestamp: await clock.drive(local.newestMs()),
      epochs: [{ epoch: EPOCH, startOffset: local.baseOffset }],
      hasAborts: log
        .abortedTransactions(0, local.nextOffset)
        .some(({ lastOffset }) => lastOffset >= local.baseOffset && lastOffset < local.nextOffset),
      brokerId: BROKER,
      startedMs: clock.now(),
      customMetadata: null,
      state: SegmentState.COPY_FINISHED,
    }
    await clock.drive(local.withFiles((files) => store.put(segment, files)))
    segments.of(partition).add(segment)
  }
}

/** Lets the log see what is uploaded, without the ability to read it. */
export function attachUploadedEnd({ log, partition, segments }: TieredPartition): void {
  const endFrom = (from: number): number => uploadedEnd(log, segments.of(partition), from)
  log.remote = { uploadedEnd: endFrom, verifiedEnd: endFrom } as unknown as RemoteLog
}
