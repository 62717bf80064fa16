/** `ottla storage recover-quorum`, `reset-metadata` and `restore-identity`: repair the metadata of a stopped node. */
import { hostname } from 'node:os'
import { MetricRegistry, silentLogger, type Uuid } from '@ottla/base'
import { CliError } from '@ottla/host/process'
import { readMetaProperties } from '@ottla/log'
import { type BrokerConfig, type MetadataImage, MetadataLoader } from '@ottla/metadata'
import { metadataVersionNamed } from '@ottla/protocol'
import { KRAFT_VERSIONS, METADATA_LOG_DIR, recoverQuorum, StoredLog, setAside } from '@ottla/raft'
import {
  controllerEndpoints,
  describeMismatch,
  directoriesOf,
  findIdentityMismatch,
  hasOtherControllers,
  NodeClock,
  NodeDisk,
  NodeRandom,
  restoreIdentity,
  skipAheadRecords,
} from '@ottla/server'
import { type ConfirmOptions, confirmChange } from '../client/confirm.ts'
import { note, pluralize, print } from '../client/print.ts'
import { readConfig } from '../node/config-file.ts'

export interface StorageRepairOptions extends ConfirmOptions {
  readonly config: string
}

const DATA_LOSS_WARNING = `
This node becomes the only voter. Every metadata change that it has not replicated is lost: topics, configs, ACLs,
users, leaders and ISRs. Brokers rename the partitions of lost topics to -stray. Records stored only on lost disks are gone.
Run this on one controller only: the survivor with the highest epoch, and among those the highest offset.
Stop all other controllers first. If a majority of the old voters runs again, they form a second cluster.
`

export async function storageRecoverQuorum(options: StorageRepairOptions): Promise<void> {
  const config = await readConfig(options.config)
  if (!config.isController)
    throw new CliError('this node is not a controller: process.roles does not include controller')
  const clock = new NodeClock()
  await whileLocked(config, async (disk, directoryId) => {
    const world = { disk, clock, random: new NodeRandom(), logger: silentLogger, metrics: new MetricRegistry() }
    const log = await StoredLog.open({ world, metadataLogDir: config.metadataLogDir })
    try {
      if (log.endOffset === 0 || log.wasCatchingUp) {
        throw new CliError(`${log.dir} has no complete copy of the metadata. Use a controller that has one`)
      }
      const loader = await loadAll(log)
      const { image } = loader
      if ((image.features.metadataVersion ?? 0) < metadataVersionNamed('3.9-IV0')!.level) {
        throw new CliError('recovery creates a dynamic quorum, which requires metadata.version 3.9 or later')
      }
      print(`${summaryOf(config, log, image)}${DATA_LOSS_WARNING}`)
      if (!(await confirmChange(`node ${config.nodeId} will be the only voter`, options))) return
      const endpoints = controllerEndpoints(config, hostname())
      await recoverQuorum(
        log,
        { id: config.nodeId, directoryId, endpoints, kraftVersions: KRAFT_VERSIONS },
        clock.now(),
        skipAheadRecords(loader),
      )
      note(
        `Node ${config.nodeId} is the only voter. Start every node whose disk is intact, and run \`ottla cluster elect-unclean\`.`,
      )
      if (config.quorumVoters.length > 0) {
        note(
          'The quorum is dynamic now. On all nodes, replace controller.quorum.voters by controller.quorum.bootstrap.servers.',
        )
      }
      note(
        'Only then format the other controllers with --no-initial-controllers, start them, and run `ottla cluster add-controller`.',
      )
    } finally {
      await log.close()
    }
  })
}

export async function storageResetMetadata(options: StorageRepairOptions): Promise<void> {
  const config = await readConfig(options.config)
  if (!hasOtherControllers(config, hostname())) {
    throw new CliError('this node is the only controller, so there is no other copy of the metadata')
  }
  await whileLocked(config, async (disk) => {
    const dir = `${config.metadataLogDir}/${METADATA_LOG_DIR}`
    print(`The files in ${dir} are set aside. At its next start, the node replicates the metadata from the active controller,
and does not vote until then. Metadata that only this node has is lost, and partitions of such topics are renamed to -stray.
Continue only if the other controllers have a leader, and it knows your topics.\n`)
    if (!(await confirmChange(`node ${config.nodeId} will give up its copy of the metadata`, options))) return
    note(`The files are in ${await setAside(disk, new NodeClock(), dir)}. Start the node.`)
  })
}

export async function storageRestoreIdentity(options: StorageRepairOptions): Promise<void> {
  const config = await readConfig(options.config)
  const world = { disk: new NodeDisk(), clock: new NodeClock() }
  const results = await Promise.all(directoriesOf(config).map((dir) => findIdentityMismatch(world.disk, dir)))
  const mismatches = results.filter((mismatch) => mismatch !== null)
  if (mismatches.length === 0) return note('No meta.properties file differs from an intact copy.')
  for (const mismatch of mismatches) print(`${describeMismatch(mismatch)}\n`)
  if (!(await confirmChange('the earlier ids will be restored', options))) return
  for (const mismatch of mismatches) await restoreIdentity(world, mismatch)
  note('The ids are restored. Start the node.')
}

/** Holds the directory lock during `work`. Throws CliError if the node is running or does not own the directory. */
async function whileLocked(
  { metadataLogDir: dir, nodeId }: BrokerConfig,
  work: (disk: NodeDisk, directoryId: Uuid) => Promise<void>,
): Promise<void> {
  const disk = new NodeDisk()
  const meta = await readMetaProperties(disk, dir)
  if (meta?.directoryId == null) throw new CliError(`${dir} is not formatted, or has no directory.id`)
  if (meta.nodeId !== nodeId) throw new CliError(`${dir} belongs to node ${meta.nodeId}, not to ${nodeId}`)
  const lock = await disk.lock(`${dir}/.lock`).catch((error: NodeJS.ErrnoException) => {
    throw error.code === 'ELOCKED' ? new CliError(`${dir} is in use. Stop the node first`, { cause: error }) : error
  })
  try {
    await work(disk, meta.directoryId)
  } finally {
    await lock.release()
  }
}

/** The metadata after the last record. A recovery commits all records. */
async function loadAll(log: StoredLog): Promise<MetadataLoader> {
  const loader = new MetadataLoader(silentLogger)
  log.assumeCommitted(log.endOffset)
  const following = await log.follow(loader, () => {})
  following.stop()
  return loader
}

function summaryOf({ quorumVoters }: BrokerConfig, log: StoredLog, { topics, provenance }: MetadataImage): string {
  const voters = log.voters.voters?.voters.map(({ voterId }) => voterId) ?? quorumVoters.map(({ id }) => id)
  return `voters       ${voters.join(', ')}
last record  epoch ${log.lastEpoch}, offset ${log.endOffset - 1}, ${new Date(provenance.lastContainedLogTimeMs).toISOString()}
metadata     ${pluralize([...topics.names()].length, 'topic')}
`
}
