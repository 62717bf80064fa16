/**
 * The directories of a node. Checks that they belong to this node, formats them if that is allowed, and locks them. If
 * a check fails, nothing has changed.
 */
import { type Address, CONFIG_OPTION, type Disk, DiskError, isLoopback, randomUuid, type Uuid } from '@ottla/base'
import { bootstrapRecords } from '@ottla/controller'
import {
  isNoSpace,
  LogDir,
  type LogWorld,
  type MetaProperties,
  readMetaProperties,
  writeMetaProperties,
} from '@ottla/log'
import type { BrokerConfig } from '@ottla/metadata'
import type { MetadataRecord } from '@ottla/protocol'
import { type ControllerEndpoint, formatStorage, METADATA_LOG_DIR } from '@ottla/raft'
import { allowsRemoteClients, isWildcardAddress } from '../config/settings.ts'
import type { KafkaNodeOptions } from '../node-options.ts'
import { describeMismatch, findIdentityMismatch, mismatchAdvice, restoreIdentity, saveIdentity } from './identity.ts'

/** The default release for formatting. Ottla supports all its features. */
export const DEFAULT_RELEASE = '4.3-IV0'

/** This node cannot use a directory. The message has the reason and advice. */
export class StorageError extends Error {
  override name = 'StorageError'
}

/** Returns all directories of a node. The first one is the metadata directory. */
export function directoriesOf(config: BrokerConfig): string[] {
  return [...new Set([config.metadataLogDir, ...config.logDirs])]
}

/**
 * Returns the first records of a new cluster, or null if the release is unknown. `levels` replaces the default levels.
 */
export function createBootstrapRecords(
  release: string = DEFAULT_RELEASE,
  levels: ReadonlyMap<string, number> = new Map(),
): MetadataRecord[] | null {
  return bootstrapRecords(release, levels)
}

/**
 * Returns the addresses of this node's controller listeners, for the records of voters. `hostname` is the name of this
 * machine. It is used for listeners that are open to other machines and have no advertised name.
 */
export function controllerEndpoints(config: BrokerConfig, hostname = 'localhost'): ControllerEndpoint[] {
  const voter = config.quorumVoters.find(({ id, host }) => id === config.nodeId && !isWildcardAddress(host))
  return config.advertisedListeners
    .filter(({ name }) => config.controllerListenerNames.includes(name))
    .map((listener) => {
      const { name, host, port } = listener
      // The other voters are known to reach this address, whereas they may not resolve the host name (KAFKA-20380).
      if (voter !== undefined && isWildcardAddress(host) && name === config.controllerListenerNames[0]) {
        return { name, host: voter.host, port: voter.port }
      }
      const own = allowsRemoteClients(listener, config) ? hostname : 'localhost'
      return { name, host: isWildcardAddress(host) ? own : host, port }
    })
}

/**
 * Formats the directories as `kafka-storage format --standalone` does if all of them are empty or missing and the node
 * is alone in its cluster, or is a broker whose cluster id is known. Directories that are formatted stay as they are.
 * Anything else is for a human to decide: an unmounted disk must not become a new cluster. Resolves to whether it
 * formatted. Throws StorageError and DiskError.
 */
export async function formatIfEmpty(options: KafkaNodeOptions): Promise<boolean> {
  const { config, world, clusterId, hostname } = options
  const { disk, clock, random } = world
  // The other directories may be on failed disks.
  if ((await readDirectoryState(disk, config.metadataLogDir)) !== 'empty') return false
  const states = await Promise.all(directoriesOf(config).map(async (dir) => await readDirectoryState(disk, dir)))
  if (states.some((state) => state === 'formatted') || states.some((state) => state === 'foreign')) return false
  const endpoints = controllerEndpoints(config, hostname)
  const isKnownBroker = !config.isController && clusterId !== undefined
  if (!isKnownBroker && !isOnlyController(config, endpoints)) {
    throw new StorageError(
      `${directoriesOf(config).join(', ')}: not formatted, and this node is part of a multi-node cluster. All nodes need the same cluster id: run ${formatCommand(config)}`,
    )
  }
  await formatStorage({
    disk,
    clock,
    random,
    logDirs: config.logDirs,
    metadataLogDir: config.metadataLogDir,
    nodeId: config.nodeId,
    clusterId: clusterId ?? randomUuid(random),
    controllerEndpoints: isKnownBroker || config.quorumVoters.length > 0 ? null : endpoints,
    bootstrapRecords: createBootstrapRecords()!,
  })
  return true
}

/** Returns true if this node is the only controller in the configuration. */
function isOnlyController(config: BrokerConfig, endpoints: readonly ControllerEndpoint[]): boolean {
  const { isController, quorumVoters, quorumBootstrapServers } = config
  if (!isController) return false
  if (quorumVoters.length > 0) return quorumVoters.every(({ id }) => id === config.nodeId)
  const isOwn = ({ host, port }: Address): boolean =>
    endpoints.some((own) => own.port === port && (own.host === host || isLoopback(host)))
  // Controllers on one machine may share a port, each on a loopback address of its own.
  const hosts = new Set(quorumBootstrapServers.map(({ host }) => host).filter((host) => host.startsWith('127.')))
  return hosts.size <= 1 && quorumBootstrapServers.every(isOwn)
}

/** True if the configuration names a controller that is not this node. `hostname` is the name of this machine. */
export function hasOtherControllers(config: BrokerConfig, hostname?: string): boolean {
  return !isOnlyController(config, controllerEndpoints(config, hostname))
}

/** Returns the command that formats this node's directories, for a message. */
function formatCommand(config: BrokerConfig, clusterId = 'CLUSTER_ID'): string {
  const isDynamic = config.isController && config.quorumVoters.length === 0
  const command = (quorum: string): string => `\`ottla storage format -t ${clusterId}${quorum} ${CONFIG_OPTION}\``
  if (!isDynamic) return command('')
  return `${command(' --no-initial-controllers')} if the cluster exists. Only for a new cluster, give all controllers the same --initial-controllers instead`
}

async function readDirectoryState(disk: Disk, dir: string): Promise<'empty' | 'formatted' | 'foreign'> {
  if ((await findIdentityMismatch(disk, dir)) !== null || (await readMeta(disk, dir)) !== null) return 'formatted'
  try {
    for (const { name } of await disk.list(dir)) {
      if (!(await isLeftover(disk, dir, name))) return 'foreign'
    }
    return 'empty'
  } catch (error) {
    if (error instanceof DiskError && error.code === 'ENOENT') return 'empty'
    throw error
  }
}

/**
 * Returns true for files that an interrupted start or format has left, and for directories of the file system itself.
 */
async function isLeftover(disk: Disk, dir: string, name: string): Promise<boolean> {
  if (
    ['lost+found', '.lock', 'bootstrap.checkpoint', 'bootstrap.checkpoint.tmp', 'meta.properties.tmp'].includes(name)
  ) {
    return true
  }
  if (name !== METADATA_LOG_DIR) return false
  return (await disk.list(`${dir}/${name}`)).every((entry) => entry.name.includes('.checkpoint'))
}

async function readMeta(disk: Disk, dir: string): Promise<MetaProperties | null> {
  try {
    return await readMetaProperties(disk, dir)
  } catch (error) {
    if (error instanceof DiskError) throw error
    throw new StorageError((error as Error).message, { cause: error })
  }
}

/** The opened directories of a node. */
export interface Storage {
  readonly clusterId: string
  /** The directories in `log.dirs`, in the same order. */
  readonly logDirs: readonly LogDir[]
  readonly metadataDir: LogDir
  readonly idOf: (dir: LogDir) => Uuid
  /** Restores and unlocks the directories. Call this if startup fails before the logs are opened. */
  release(): Promise<void>
}

/**
 * Checks that the directories belong to this node, and locks them. A log directory whose disk fails is offline, as in
 * Kafka. Throws StorageError, and DiskError if a directory is locked, or if the metadata directory or all log
 * directories fail.
 */
export async function openStorage(config: BrokerConfig, world: LogWorld): Promise<Storage> {
  const offlineDirs = new Map<string, DiskError>()
  const markOffline = (path: string, error: unknown): void => {
    if (!isDeadDisk(error) || path === config.metadataLogDir) throw error
    offlineDirs.set(path, error)
    if (config.isBroker && config.logDirs.every((dir) => offlineDirs.has(dir))) throw error
  }
  const meta = await checkIdentity(config, world, markOffline)
  await refuseMisplacedMetadata(config, world.disk)
  const { clusterId } = meta
  const opened = new Map<string, LogDir>()
  const release = async (): Promise<void> => {
    for (const dir of opened.values()) {
      if (dir.cleanShutdown !== null) await dir.writeCleanShutdown(dir.cleanShutdown.brokerEpoch)
      await dir.close()
    }
  }
  const ids = new Map<LogDir, Uuid>()
  try {
    for (const path of directoriesOf(config)) {
      const dir = offlineDirs.has(path)
        ? null
        : await LogDir.open({ path, world }).catch((error) => markOffline(path, error))
      if (!(dir instanceof LogDir)) continue
      opened.set(path, dir)
      const directoryId = dir.directoryId ?? (await assignDirectoryId(dir, world))
      ids.set(dir, directoryId)
      await saveIdentity(world.disk, path, { ...dir.meta, version: 1, directoryId }).catch((error: unknown) => {
        if (!(error instanceof DiskError)) throw error
        // The copy is optional, and the next startup tries again. Log recovery deals with a full or failed disk.
        world.logger.log('warn', 'cannot save a copy of meta.properties', { dir: path, problem: error.message })
      })
    }
  } catch (error) {
    await release()
    throw error
  }
  for (const [dir, { message: problem }] of offlineDirs) {
    world.logger.log('error', 'log directory is offline; repair it and restart the node', { dir, problem })
  }
  const logDirs = config.logDirs.map(
    (path) => opened.get(path) ?? LogDir.offline({ path, world }, meta, offlineDirs.get(path)!),
  )
  return {
    clusterId,
    logDirs,
    metadataDir: opened.get(config.metadataLogDir)!,
    idOf: (dir) => ids.get(dir)!,
    release,
  }
}

/** The order of `log.dirs` selects the metadata directory. In another one, the node would forget its log and vote. */
async function refuseMisplacedMetadata({ metadataLogDir, logDirs }: BrokerConfig, disk: Disk): Promise<void> {
  if ((await disk.stat(`${metadataLogDir}/${METADATA_LOG_DIR}`)) !== null) return
  for (const dir of logDirs) {
    if ((await disk.stat(`${dir}/${METADATA_LOG_DIR}`).catch(() => null)) === null) continue
    throw new StorageError(
      `the metadata log is in ${dir}, but this node expects it in ${metadataLogDir}, which is metadata.log.dir or the first of log.dirs. Set metadata.log.dir=${dir}`,
    )
  }
}

/** Excludes a lock held by another process and a full disk, which need different remedies. */
function isDeadDisk(error: unknown): error is DiskError {
  return error instanceof DiskError && error.code !== 'ELOCKED' && !isNoSpace(error)
}

/** Assigns an id to a directory that predates Kafka 3.7. */
async function assignDirectoryId(dir: LogDir, { disk, random, clock }: LogWorld): Promise<Uuid> {
  const directoryId = randomUuid(random)
  await writeMetaProperties(disk, dir.path, { ...dir.meta, version: 1, directoryId }, clock.now())
  return directoryId
}

/** Returns the reason why a directory without meta.properties is rejected, with advice for the user. */
async function unformattedText(config: BrokerConfig, disk: Disk, dir: string): Promise<string> {
  if ((await readDirectoryState(disk, dir)) === 'foreign') {
    return `${dir} has files but no meta.properties, so it may belong to another node: restore that file, or choose an empty directory`
  }
  const others = await Promise.all(directoriesOf(config).map(async (other) => await readMeta(disk, other)))
  const clusterId = others.find((meta) => meta !== null)?.clusterId ?? '$(ottla storage random-uuid)'
  return `${dir} is not formatted: if a disk belongs there, mount it; if the directory is new, run \`ottla storage format --ignore-formatted${quorumOptionOf(config)} -t ${clusterId} ${CONFIG_OPTION}\``
}

/** With `--standalone`, a node that has other controllers would start a second cluster with the same id. */
function quorumOptionOf(config: BrokerConfig): string {
  if (!config.isController || config.quorumVoters.length > 0) return ''
  return isOnlyController(config, controllerEndpoints(config)) ? ' --standalone' : ' --no-initial-controllers'
}

/** Restores an unreadable meta.properties. One with other ids may be a deliberate edit, so the operator decides. */
export async function healIdentity(
  { nodeId }: BrokerConfig,
  world: Pick<LogWorld, 'disk' | 'clock' | 'logger'>,
  dir: string,
): Promise<void> {
  const mismatch = await findIdentityMismatch(world.disk, dir)
  if (mismatch === null) return
  if (mismatch.found !== null || mismatch.saved.nodeId !== nodeId) {
    throw new StorageError(`${describeMismatch(mismatch)}. ${mismatchAdvice(mismatch)}`)
  }
  await restoreIdentity(world, mismatch)
  world.logger.log('warn', 'meta.properties was missing or damaged, and has been restored from its copy', { dir })
}

/** Returns the identity in the metadata directory. `markOffline` gets the directories that cannot be read. */
async function checkIdentity(
  config: BrokerConfig,
  world: LogWorld,
  markOffline: (dir: string, error: unknown) => void,
): Promise<MetaProperties> {
  const { disk } = world
  let first: { readonly dir: string; readonly meta: MetaProperties } | null = null
  for (const dir of directoriesOf(config)) {
    let meta: MetaProperties | null
    try {
      await healIdentity(config, world, dir)
      meta = await readMeta(disk, dir)
      if (meta === null) throw new StorageError(await unformattedText(config, disk, dir))
    } catch (error) {
      markOffline(dir, error)
      continue
    }
    // A broker that is migrated from ZooKeeper has the old file, but also a copy of the metadata log.
    if (meta.version === 0 && (await disk.stat(`${config.metadataLogDir}/${METADATA_LOG_DIR}`)) === null) {
      throw new StorageError(
        `${dir} belongs to a cluster that keeps its metadata in ZooKeeper, so Ottla cannot load its topics. Nothing was changed. First migrate the cluster to KRaft with Apache Kafka 3.9`,
      )
    }
    if (meta.nodeId !== config.nodeId) {
      throw new StorageError(`${dir} belongs to node ${meta.nodeId}, but node.id is ${config.nodeId}`)
    }
    first ??= { dir, meta }
    if (meta.clusterId !== first.meta.clusterId) {
      throw new StorageError(
        `${dir} belongs to cluster ${meta.clusterId}, but ${first.dir} belongs to cluster ${first.meta.clusterId}`,
      )
    }
  }
  return first!.meta
}
