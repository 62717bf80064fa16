/**
 * A broker's tiered storage, like Kafka's RemoteLogManager. Its tasks run every `remote.log.manager.task.interval.ms`.
 */

import { type Logger, type ObjectStore, Scheduler, type Timer, type Uuid } from '@ottla/base'
import { REMOTE_LOG_METADATA_TOPIC } from '@ottla/base/system-topics'
import type { BrokerPeers, Partition } from '@ottla/broker'
import { dynamicNumber, type TieringBroker, type TieringContext, type TieringSettings } from './context.ts'
import { MetadataTopic, type MetadataTopicBroker } from './metadata/metadata-topic.ts'
import { SegmentState } from './metadata/remote-segments.ts'
import { type PartitionGauges, TieringMetrics } from './metrics.ts'
import { StoreQuota } from './quota.ts'
import { AdmissionControl } from './read/admission-control.ts'
import { type CacheBroker, DownloadCache } from './read/download-cache.ts'
import { RemoteReplicaLog } from './read/remote-replica-log.ts'
import { SegmentStore } from './store/segment-store.ts'
import { type IdentityBroker, StoreIdentity } from './store/store-identity.ts'
import { DeletedTopics } from './write/deleted-topics.ts'
import { deleteSegments, obsoleteSegments } from './write/deletions.ts'
import { JobQueue } from './write/job-queue.ts'
import { markStore } from './write/mark-store.ts'
import { repairSegment } from './write/repair.ts'
import { restoreSegmentMetadata } from './write/restore-metadata.ts'
import { resumeLostLog } from './write/resume-lost-log.ts'
import { retainedStart } from './write/retention.ts'
import { StraySegments } from './write/stray-segments.ts'
import { segmentsToUpload, Uploads } from './write/uploads.ts'

const CONCURRENT_RETENTION = 4
/** How often a broker with a failing partition asks if the store is back, and how soon a new leader checks it. */
const PROBE_INTERVAL_MS = 1000

export interface TieringOptions {
  readonly broker: TieringBroker & MetadataTopicBroker & CacheBroker & IdentityBroker
  readonly logger: Logger
  readonly settings: TieringSettings
  /** `Tiering.close` closes the store and the peers. */
  readonly store: ObjectStore
  readonly peers: BrokerPeers
  /** See `MetadataLoader.removedTopicIds`. */
  readonly removedTopicIds: ReadonlySet<Uuid>
}

export class Tiering {
  readonly #context: TieringContext
  readonly #identity: StoreIdentity
  readonly #cache: DownloadCache
  readonly #admissionControl: AdmissionControl
  readonly #quota: StoreQuota
  readonly #deletedTopics: DeletedTopics
  readonly #strays: StraySegments
  readonly #uploads = new WeakMap<Partition, Uploads>()
  /** Separate queues, so that a hanging object store does not block retention. */
  readonly #jobs: Readonly<
    Record<
      'retention' | 'verification' | 'upload' | 'marking' | 'deletion' | 'reconciliation' | 'identity' | 'listing',
      JobQueue
    >
  >
  /** The replicas of this broker that are tiered, or have been. */
  #partitions: Partition[] = []
  readonly #timers: readonly Timer[]
  /** True once the failed tasks have been retried against a store that responds. */
  #hasRetried = false

  constructor({ broker, logger, settings, store, peers, removedTopicIds }: TieringOptions) {
    this.#identity = new StoreIdentity(broker, store, settings.keyPrefix)
    this.#context = {
      broker,
      logger,
      settings,
      store: new SegmentStore(store, settings, this.#identity),
      topic: new MetadataTopic(broker, peers, logger, settings.metadataTopic),
      metrics: new TieringMetrics(broker.metrics, () => this.#gauges()),
    }
    this.#cache = new DownloadCache(broker, settings.cacheBytes)
    this.#admissionControl = new AdmissionControl(broker.clock, settings.cacheBytes)
    this.#quota = new StoreQuota(broker, 'copy', settings.uploadBytesPerSecond)
    this.#deletedTopics = new DeletedTopics(this.#context, removedTopicIds)
    this.#strays = new StraySegments(this.#context)
    const jobs = (failure: string, concurrency: () => number): JobQueue =>
      new JobQueue(broker.clock, logger, failure, concurrency)
    this.#jobs = {
      retention: jobs('the retention of a tiered log has failed', () => CONCURRENT_RETENTION),
      verification: jobs(
        'a remote segment cannot be verified. Any local copy stays on the disk',
        () => CONCURRENT_RETENTION,
      ),
      reconciliation: jobs('remote segments cannot be reconciled with their metadata', () => CONCURRENT_RETENTION),
      upload: jobs('segments cannot be uploaded to the object store. They stay on the disk until they are', () =>
        dynamicNumber(broker, 'remote.log.manager.copier.thread.pool.size'),
      ),
      listing: jobs('the remote segments of a partition cannot all be found', () => CONCURRENT_RETENTION),
      identity: jobs('the object store cannot be identified; trying again', () => 1),
      marking: jobs('the segments of a deleted topic cannot be marked; trying again', () => CONCURRENT_RETENTION),
      deletion: jobs('segments cannot be deleted in the object store; trying again', () =>
        dynamicNumber(broker, 'remote.log.manager.expiration.thread.pool.size'),
      ),
    }
    const intervalMs = broker.config.number('remote.log.manager.task.interval.ms')
    const scheduler = new Scheduler({ clock: broker.clock, logger })
    this.#timers = [
      scheduler.every('tiered storage', intervalMs, () => this.#runTasks()),
      scheduler.every('object store probe', PROBE_INTERVAL_MS, () => this.#probeStore()),
      scheduler.every('segments of new leaders', PROBE_INTERVAL_MS, () => this.#checkNewLeaders()),
    ]
  }

  /** Call it when the partitions of the broker have applied a metadata image. */
  update(): void {
    const { broker, topic } = this.#context
    topic.update()
    this.#partitions = [...broker.replicas.all()].filter((partition) => {
      const { log } = partition
      if (log?.isTiered === true) {
        log.remote ??= new RemoteReplicaLog(this.#context, this.#cache, this.#admissionControl, partition)
      }
      if (log?.remote == null) return false
      this.#deletedTopics.setLeader(topic.segments.of(partition), partition.isLeader)
      return true
    })
    if (this.#partitions.length > 0) this.#jobs.upload.add(REMOTE_LOG_METADATA_TOPIC, () => topic.create())
    for (const partition of this.#partitions.filter(({ awaitsRemoteLog }) => awaitsRemoteLog)) {
      const key = `${partition.name} in epoch ${partition.leaderEpoch}`
      this.#jobs.reconciliation.add(key, () => resumeLostLog(this.#context, partition))
    }
    for (const segments of topic.segments.all()) {
      if (this.#deletedTopics.toMark(segments).length === 0) continue
      const { topic: name, topicId, index } = segments.partition
      this.#jobs.marking.add(`${name}-${topicId}-${index}`, () =>
        topic.write(this.#deletedTopics.toMark(segments), SegmentState.DELETE_STARTED),
      )
    }
  }

  /** For a test that has advanced the clock. Resolves when all work that is due has been tried. */
  async runNow(): Promise<void> {
    const { topic } = this.#context
    const idle = (): Promise<unknown> => Promise.all(Object.values(this.#jobs).map((jobs) => jobs.whenIdle()))
    await idle()
    await topic.until(() => this.#partitions.every((partition) => topic.isLoaded(partition)))
    // A segment is rolled, then uploaded, and then removed from the disk.
    for (let step = 0; step < 3; step++) {
      this.#runTasks()
      await idle()
      await this.#jobs.verification.whenIdle()
      for (const { log } of this.#partitions) await log!.rollIfDue()
    }
  }

  close(): void {
    for (const timer of this.#timers) timer.cancel()
    for (const jobs of Object.values(this.#jobs)) jobs.close()
    this.#context.topic.close()
    this.#context.store.close()
  }

  /** Retries failed tasks as soon as the store is back. A failure that outlasts it waits for the regular interval. */
  #probeStore(): void {
    if (!this.#partitions.some((partition) => partition.log?.remote != null && remoteLogOf(partition).isFailing)) {
      this.#hasRetried = false
      return
    }
    this.#jobs.identity.add('probe', async () => {
      const hasRetried = this.#hasRetried
      this.#hasRetried = false
      await this.#identity.check()
      this.#hasRetried = true
      if (!hasRetried) this.#runTasks()
    })
  }

  /** Does not wait for the regular interval, because operators consult the health right after a restart. */
  #checkNewLeaders(): void {
    for (const partition of this.#partitions) {
      const { log } = partition
      if (log?.remote == null || !log.isTiered || !remoteLogOf(partition).missing.isNewLeader) continue
      if (log.state !== 'corrupt' && this.#context.topic.isLoaded(partition)) this.#checkSegments(partition)
    }
  }

  #checkSegments(partition: Partition): void {
    const { missing } = remoteLogOf(partition)
    if (missing.isCheckDue) this.#jobs.listing.add(partition.name, () => missing.check())
  }

  #runTasks(): void {
    const context = this.#context
    const { broker, topic } = context
    const { retention, upload, deletion, reconciliation } = this.#jobs
    this.update()
    if (this.#identity.id === undefined && topic.isFirstLeader) {
      this.#jobs.identity.add('marker', () => markStore(context, this.#identity))
    }
    if (this.#partitions.length > 0) this.#jobs.identity.add('check', () => this.#identity.check())
    for (const partition of this.#partitions.filter(
      (partition) => topic.isLoaded(partition) && partition.log!.state !== 'corrupt',
    )) {
      const key = `${partition.topic}-${partition.index}`
      if (partition.log!.isTiered) retention.add(key, () => this.#applyRetention(partition))
      const remote = remoteLogOf(partition)
      if (remote.isGapCheckDue) {
        reconciliation.add(key, () => remote.checkGaps(() => restoreSegmentMetadata(context, partition)))
      }
      if (!partition.isLeader) continue
      if (partition.log!.isTiered) upload.add(key, () => this.#uploadNext(partition))
      deletion.add(key, () =>
        deleteSegments(context, () => (partition.isLeader ? obsoleteSegments(context, partition) : [])),
      )
    }
    for (const segments of topic.segments.all()) {
      const { topic: name, topicId, index } = segments.partition
      const partition = broker.replicas.get(topicId, index)
      // Tiering was switched off before this broker started, and the segments are still there.
      if (partition?.log != null && segments.all.length > 0) {
        partition.log.remote ??= new RemoteReplicaLog(context, this.#cache, this.#admissionControl, partition)
      }
      const choose = (): typeof segments.all => this.#deletedTopics.toDelete(segments)
      if (choose().length > 0) deletion.add(`${name}-${topicId}-${index}`, () => deleteSegments(context, choose))
    }
    const strays = [...topic.segments.all()].filter((segments) => this.#deletedTopics.isStray(segments))
    reconciliation.add('stray segments', () => this.#strays.report(strays.map(({ partition }) => partition)))
  }

  async #applyRetention(partition: Partition): Promise<void> {
    const { broker, topic } = this.#context
    const log = partition.log!
    if (partition.isLeader) {
      const start = await retainedStart(log, topic.segments.of(partition), broker.clock.now())
      if (start > log.logStartOffset) await partition.deleteRecordsTo(start)
    }
    await log.deleteOldSegments()
    const remote = remoteLogOf(partition)
    const key = `${partition.topic}-${partition.index}`
    if (remote.verifier.hasPending) {
      this.#jobs.verification.add(key, () =>
        remote.verifier.verifyNext((segment) => repairSegment(this.#context, this.#quota, partition, segment)),
      )
    }
    this.#checkSegments(partition)
    if (remote.isRecheckDue) this.#jobs.verification.add(`${key} (unreadable)`, () => remote.recheckLost())
  }

  async #uploadNext(partition: Partition): Promise<boolean> {
    const remote = remoteLogOf(partition)
    try {
      const hasMore = await this.#uploadsOf(partition).next()
      remote.uploadProblem = null
      return hasMore
    } catch (error) {
      remote.uploadProblem = (error as Error).message
      throw error
    }
  }

  #uploadsOf(partition: Partition): Uploads {
    let uploads = this.#uploads.get(partition)
    if (uploads?.leaderEpoch !== partition.leaderEpoch) {
      uploads = new Uploads(this.#context, this.#quota, partition)
      this.#uploads.set(partition, uploads)
    }
    return uploads
  }

  #gauges(): PartitionGauges[] {
    const context = this.#context
    const sizeOf = (segments: readonly { size: number }[]): number => segments.reduce((sum, { size }) => sum + size, 0)
    const led = this.#partitions.filter(({ isLeader }) => isLeader)
    return led.map((partition) => {
      const { all } = context.topic.segments.of(partition)
      const isCopied =
        partition.log!.isTiered && !context.broker.metadata.topicConfig(partition.topic).remote.copyDisabled
      const [toCopy, toDelete] = [isCopied ? segmentsToUpload(partition) : [], obsoleteSegments(context, partition)]
      return {
        topic: partition.topic,
        RemoteCopyLagBytes: sizeOf(toCopy),
        RemoteCopyLagSegments: toCopy.length,
        RemoteDeleteLagBytes: sizeOf(toDelete),
        RemoteDeleteLagSegments: toDelete.length,
        RemoteLogSizeBytes: sizeOf(all.filter(({ state }) => state === SegmentState.COPY_FINISHED)),
        RemoteLogMetadataCount: all.length,
      }
    })
  }
}

/** Only `Tiering` attaches the remote part of a log. */
function remoteLogOf({ log }: Partition): RemoteReplicaLog {
  return log!.remote as RemoteReplicaLog
}
