/** The node's copy of the cluster metadata: the log on disk, the quorum, and the image. Every node has it. */
import type { NodeInfo } from '@ottla/dispatch'
import { MetadataLoader, type MetadataPublisher } from '@ottla/metadata'
import { KRaftQuorum, StoredLog } from '@ottla/raft'
import { metadataLogConfigOf, quorumSettingsOf } from '../config/quorum-settings.ts'
import { logWorldOf, type NodeContext } from '../lifecycle/context.ts'
import { metadataOffsetKnownTo } from '../storage/stale-directories.ts'
import { controllerEndpoints, hasOtherControllers, type Storage } from '../storage/storage.ts'

export class NodeMetadata {
  readonly log: StoredLog
  readonly quorum: KRaftQuorum
  readonly loader: MetadataLoader
  readonly #context: NodeContext

  private constructor(context: NodeContext, log: StoredLog, quorum: KRaftQuorum) {
    this.#context = context
    this.log = log
    this.quorum = quorum
    this.loader = new MetadataLoader(context.options.world.logger.child('metadata'))
    quorum.subscribe({ leaderChanged: ({ leaderId, epoch }) => this.loader.controllerChanged(leaderId, epoch) })
  }

  /** Opens the log. The quorum is not started yet. Throws DamagedMetadataError and DiskError. */
  static async open(context: NodeContext, storage: Storage): Promise<NodeMetadata> {
    const { clusterId, metadataDir, idOf } = storage
    const { options, closers, failure, toControllers } = context
    const { config, hostname, canonicalHostname = hostname } = options
    const world = { ...logWorldOf(options), ...toControllers }
    const canReplicate = hasOtherControllers(config, hostname)
    const log = await StoredLog.open({
      world,
      metadataLogDir: config.metadataLogDir,
      config: metadataLogConfigOf(config),
      canReplicate,
      minCommittedOffset: canReplicate ? 0 : await metadataOffsetKnownTo(world.disk, storage),
      onFailure: (error) => failure.report(error),
    })
    closers.add('metadata log', () => log.close())
    const identity = { clusterId, directoryId: idOf(metadataDir) }
    const quorum = new KRaftQuorum({
      ...quorumSettingsOf(config, identity, controllerEndpoints(config, canonicalHostname)),
      log,
      world,
      onFailure: (error) => failure.report(error),
      watcher: options.quorumWatcher,
    })
    closers.add('quorum', () => quorum.close())
    return new NodeMetadata(context, log, quorum)
  }

  /** Starts applying committed records to the image, which may be stale until the node finds a leader. */
  async follow(): Promise<void> {
    const { closers, failure } = this.#context
    const { log, loader } = this
    const following = await log.follow(loader, (error) => failure.report(error))
    closers.add('metadata image', () => following.stop())
    loader.addPublisher(createSnapshotPublisher(log))
  }

  /** Returns the data for ApiVersions on the controller's listeners. */
  nodeInfo(clusterId: string): NodeInfo {
    return {
      nodeId: this.#context.options.config.nodeId,
      clusterId,
      finalizedFeatures: () => {
        const { provenance, features } = this.loader.image
        const levels = [...features.all(), ['kraft.version', this.log.voters.kraftVersion] as const]
        return { epoch: provenance.lastContainedOffset, levels }
      },
    }
  }
}

/** Writes snapshots of the metadata when enough records or time have passed since the last one. */
function createSnapshotPublisher({ snapshots }: StoredLog): MetadataPublisher {
  return {
    name: 'snapshots',
    onMetadataUpdate: (_delta, image) => {
      const { lastContainedOffset, lastContainedEpoch, lastContainedLogTimeMs } = image.provenance
      void snapshots.maybeWrite(() => ({
        lastContainedOffset,
        lastContainedEpoch,
        lastContainedLogTimeMs,
        records: image.toRecords(),
      }))
    },
  }
}
