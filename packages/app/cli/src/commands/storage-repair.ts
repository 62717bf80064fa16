/** `ottla storage recover-quorum`, `reset-metadata` and `restore-identity`: repair the metadata of a stopped node. */
import { realpath } from 'node:fs/promises'
import { hostname } from 'node:os'
import { MetricRegistry, silentLogger, type Uuid } from '@ottla/base'
import { CliError } from '@ottla/host/process'
import { type LogWorld, readMetaProperties } from '@ottla/log'
import { type BrokerConfig, type MetadataImage, MetadataLoader } from '@ottla/metadata'
import { type MetadataRecord, metadataVersionNamed } from '@ottla/protocol'
import {
  DamagedMetadataError,
  importMetadataLog,
  KRAFT_VERSIONS,
  METADATA_LOG_DIR,
  recoverQuorum,
  StoredLog,
  setAside,
} from '@ottla/raft'
import {
  controllerEndpoints,
  describeMismatch,
  directoriesOf,
  findIdentityMismatch,
  hasOtherControllers,
  NodeClock,
  NodeDisk,
  NodeRandom,
  protectRecords,
  restoreIdentity,
  skipAheadRecords,
  suspensionRecords,
} from '@ottla/server'
import { type BrokerSelection, readBrokerConfig } from '../machine/select-broker.ts'
import { formatOverrides } from '../node/config-overrides.ts'
import { type ConfirmOptions, confirmChange } from '../output/confirm.ts'
import { pluralize, print, printNote } from '../output/print.ts'

export type StorageRepairOptions = ConfirmOptions & BrokerSelection

interface RecoverQuorumOptions extends StorageRepairOptions {
  readonly from?: string
}

const IMPORT_ADVICE = `To recover from this node's metadata, copy its meta.properties and ${METADATA_LOG_DIR} to a directory on a controller, and run \`ottla storage recover-quorum --from DIRECTORY\` there`

const DATA_LOSS_WARNING = `
This node becomes the only voter. Every metadata change that this copy lacks is lost: topics, configs, ACLs and users.
Brokers rename the partitions of lost topics to -stray. Records stored only on lost disks are gone.
If a lost change enabled tiered storage, the topic's remote records are kept but reported as lost. To serve them again,
set remote.storage.enable=true and, until they are readable, local.retention.ms=1.
Replicated partitions have no leader until an unclean election compares their logs.
Brokers have copies too. Compare all nodes with --dry-run, and use the highest epoch, and among those the highest offset.
Run this on one controller only, with all nodes stopped. If a majority of the old voters runs again, they form a second cluster.
`

const NEXT_STEPS = `1. Format each replaced disk with --ignore-formatted, and on a controller also with --no-initial-controllers.
2. Start this node and all others. A node with any surviving log directory may hold the newest records.
3. Run \`ottla cluster add-controller\` for each other controller.
4. Only then run \`ottla cluster elect-unclean\` and \`ottla cluster accept-loss\`.
5. Resume retention and compaction with the undo commands above.`

export async function storageRecoverQuorum(options: RecoverQuorumOptions): Promise<void> {
  const config = await readBrokerConfig(options)
  const { metadataLogDir, isController, nodeId } = config
  const { from } = options
  if (!isController && options.dryRun !== true) {
    throw new CliError(`cannot recover the quorum: this node is not a controller. ${IMPORT_ADVICE}`)
  }
  const clock = new NodeClock()
  await whileLocked(config, async (disk, directoryId) => {
    const world = { disk, clock, random: new NodeRandom(), logger: silentLogger, metrics: new MetricRegistry() }
    const recover = async (): Promise<void> => {
      const { summary, overrides, records } = await withLog(world, from ?? metadataLogDir, (log) =>
        planRecovery(config, log),
      )
      print(summary)
      if (!isController) return printNote(`${IMPORT_ADVICE}.`)
      print(`${DATA_LOSS_WARNING}${overrides}`)
      if (!(await confirmChange(`node ${nodeId} will be the only voter`, options))) return
      if (from !== undefined) await importMetadataLog(world, from, metadataLogDir)
      const endpoints = controllerEndpoints(config, hostname())
      const voter = { id: nodeId, directoryId, endpoints, kraftVersions: KRAFT_VERSIONS }
      await withLog(world, metadataLogDir, (log) => recoverQuorum(log, voter, clock.now(), records))
      if (config.quorumVoters.length > 0) {
        printNote(
          'The quorum is now dynamic. On all nodes, replace controller.quorum.voters with controller.quorum.bootstrap.servers.',
        )
      }
      printNote(`Node ${nodeId} is the only voter.\n${NEXT_STEPS}`)
    }
    if (from === undefined) return await recover()
    await checkSource(disk, from, metadataLogDir)
    await withLock(disk, from, recover)
  })
}

async function checkSource(disk: NodeDisk, source: string, metadataLogDir: string): Promise<void> {
  const meta = await readMetaProperties(disk, source)
  if (meta === null) throw new CliError(`--from: ${source} must contain meta.properties and ${METADATA_LOG_DIR}`)
  const { clusterId } = (await readMetaProperties(disk, metadataLogDir))!
  if (meta.clusterId !== clusterId) {
    throw new CliError(`--from: ${source} belongs to cluster ${meta.clusterId}, not to ${clusterId}`)
  }
  if ((await realpath(source)) === (await realpath(metadataLogDir))) {
    throw new CliError(`--from: ${source} is this node's own directory`)
  }
}

async function withLog<T>(world: LogWorld, metadataLogDir: string, work: (log: StoredLog) => Promise<T>): Promise<T> {
  const log = await StoredLog.open({ world, metadataLogDir }).catch((error: unknown) => {
    throw error instanceof DamagedMetadataError ? incompleteCopyError(metadataLogDir, error) : error
  })
  try {
    return await work(log)
  } finally {
    await log.close()
  }
}

function incompleteCopyError(dir: string, cause?: Error): CliError {
  const advice = "Use a controller that has one, or pass a broker's copy as --from"
  return new CliError(`${dir} has no complete copy of the metadata. ${advice}`, { cause })
}

async function planRecovery(
  config: BrokerConfig,
  log: StoredLog,
): Promise<{ summary: string; overrides: string; records: MetadataRecord[] }> {
  if (log.endOffset === 0 || log.wasCatchingUp) throw incompleteCopyError(log.dir)
  const loader = await loadAll(log)
  const { image } = loader
  if ((image.features.metadataVersion ?? 0) < metadataVersionNamed('3.9-IV0')!.level) {
    throw new CliError('recovery creates a dynamic quorum, which requires metadata.version 3.9 or later')
  }
  const overrides = [...image.topics.names()].sort().flatMap((topic) => protectRecords(image, topic))
  return {
    summary: summaryOf(config, log, image),
    overrides: formatOverrides(overrides),
    records: [...skipAheadRecords(loader), ...suspensionRecords(overrides)],
  }
}

export async function storageResetMetadata(options: StorageRepairOptions): Promise<void> {
  const config = await readBrokerConfig(options)
  if (!hasOtherControllers(config, hostname())) {
    throw new CliError(
      'cannot reset the metadata: this node is the only controller, so there is no other copy of the metadata',
    )
  }
  await whileLocked(config, async (disk) => {
    const dir = `${config.metadataLogDir}/${METADATA_LOG_DIR}`
    print(`The files in ${dir} are set aside. At its next start, the node replicates the metadata from the active controller,
and does not vote until then. Metadata that only this node has is lost, and partitions of such topics are renamed to -stray.
Continue only if the other controllers have a leader, and it knows your topics and their configs.
If this node stopped after a quorum recovery, its metadata is newer than theirs, and you should recover from it instead.
${IMPORT_ADVICE}.\n`)
    if (!(await confirmChange(`node ${config.nodeId} will discard its copy of the metadata`, options))) return
    printNote(`The files are in ${await setAside(disk, new NodeClock(), dir)}. Start the node.`)
  })
}

export async function storageRestoreIdentity(options: StorageRepairOptions): Promise<void> {
  const config = await readBrokerConfig(options)
  const world = { disk: new NodeDisk(), clock: new NodeClock() }
  const results = await Promise.all(directoriesOf(config).map((dir) => findIdentityMismatch(world.disk, dir)))
  const mismatches = results.filter((mismatch) => mismatch !== null)
  if (mismatches.length === 0) return printNote('No meta.properties file differs from an intact copy.')
  for (const mismatch of mismatches) print(`${describeMismatch(mismatch)}\n`)
  if (!(await confirmChange('the earlier ids will be restored', options))) return
  for (const mismatch of mismatches) await restoreIdentity(world, mismatch)
  printNote('The ids are restored. Start the node.')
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
  const { directoryId } = meta
  await withLock(disk, dir, () => work(disk, directoryId))
}

async function withLock(disk: NodeDisk, dir: string, work: () => Promise<void>): Promise<void> {
  const lock = await disk.lock(`${dir}/.lock`).catch((error: NodeJS.ErrnoException) => {
    throw error.code === 'ELOCKED' ? new CliError(`${dir} is in use. Stop the node first`, { cause: error }) : error
  })
  try {
    await work()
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
