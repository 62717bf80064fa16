/** Locates a container's data. Each Kafka image has its own default directory, and set-ups rely on it. */

import { accessSync, constants, existsSync, readdirSync, statSync } from 'node:fs'
import { dirname, join, resolve, sep } from 'node:path'
import { type Logger, parseProperties } from '@ottla/base'
import { CliError } from '@ottla/host/process'
import { parsePartitionDir } from '@ottla/log'
import { METADATA_LOG_DIR } from '@ottla/raft'
import { brokerIdOf } from '../machine/directories.ts'
import { type DataSearch, fileId, searchForData } from './data-search.ts'
import { readOptionalFile } from './environment.ts'
import type { Mount } from './mounts.ts'
import { nearestExisting, ownershipAdvice } from './ownership.ts'

/** Confluent's default. The image declares it as a volume, so something is always mounted there. */
const DECLARED_VOLUME = '/var/lib/kafka/data'
/** The defaults of Bitnami, and of Apache Kafka with and without settings. */
const OTHER_DEFAULT_DIRS = ['/bitnami/kafka/data', '/tmp/kafka-logs', '/tmp/kraft-combined-logs']

export class Volumes {
  /** Innermost first. */
  readonly #mounts: readonly Mount[]
  readonly #logger: Logger
  readonly #tmp: string
  /** In order of preference. */
  readonly #defaults: readonly string[]

  constructor(mounts: readonly Mount[], logger: Logger, root = '/') {
    this.#mounts = mounts.toSorted((a, b) => b.path.length - a.path.length)
    this.#logger = logger
    this.#tmp = join(root, 'tmp')
    this.#defaults = [...OTHER_DEFAULT_DIRS, DECLARED_VOLUME].map((path) => join(root, path))
  }

  /** The directory to use if `log.dirs` is not set. Throws CliError if that is ambiguous. */
  defaultLogDir(): string {
    const formatted = this.#defaults.filter(isFormatted)
    if (formatted.length > 1) {
      throw new CliError(`${formatted.join(' and ')} each contain Kafka data: select one with KAFKA_LOG_DIRS`)
    }
    return (
      formatted[0] ??
      this.#defaults.find((dir) => this.isPersistent(dir)) ??
      this.#defaults.find((dir) => this.#mountsAbove(dir).length > 0) ??
      this.#defaults.at(-1)!
    )
  }

  isPersistent(dir: string): boolean {
    return this.#mountsAbove(dir)[0]?.kind === 'persistent'
  }

  /** Throws CliError if one of `dirs` is new although the node's data may be elsewhere. */
  refuseUnusedData(
    dirs: readonly string[],
    nodeId: number,
    { isSoleController = false }: { readonly isSoleController?: boolean } = {},
  ): void {
    // Start scripts often run kafka-storage first, so a formatted directory can be new too.
    const isNewNode = !dirs.some(hasMetadataRecords)
    const newDirs = dirs.filter((dir) => isNewNode || !isFormatted(dir))
    const [empty] = newDirs
    if (empty === undefined) return
    const isNewCluster = isSoleController && isNewNode
    if (isNewCluster) {
      for (const dir of dirs) refuseOrphanedPartitions(dir)
    }
    const used = new Set(dirs.filter(isFormatted).map(fileId))
    const searches = this.#search(dirs)
    const ownIds = dirs.map((dir) => fileId(nearestExisting(dir)))
    const onOwnVolume = searches
      .filter(({ visited }) => ownIds.some((id) => visited.has(id)))
      .flatMap(({ found }) => found)

    for (const dir of new Set([...this.#defaults.filter(isFormatted), ...searches.flatMap(({ found }) => found)])) {
      // `ottla start` checks the directories of the machine's other brokers.
      if (used.has(fileId(dir)) || (brokerIdOf(dir) !== null && used.has(fileId(dirname(dir))))) continue
      const owner = nodeIdIn(dir)
      const finding = `${dir} contains Kafka data of node ${owner}`
      const isSibling =
        onOwnVolume.includes(dir) && !this.#defaults.includes(dir) && !dirs.some((own) => isWithin(dir, own))
      // No node of a cluster has metadata records before its only controller has started.
      const isEarlierCluster = isNewCluster && hasMetadataRecords(dir)
      if (owner === nodeId || !isSibling || isEarlierCluster) {
        throw new CliError(
          `${finding}, but node ${nodeId} would start empty in ${empty}. Set log.dirs (KAFKA_LOG_DIRS) and node.id to use that data, or OTTLA_IGNORE_EXISTING_DATA=true to start without it`,
        )
      }
      this.#logger.log('warn', `${finding}, which is assumed to share the volume with this node`)
    }
    for (const dir of newDirs) this.#refuseHiddenMount(dir)
  }

  #search(dirs: readonly string[]): DataSearch[] {
    const roots = new Set([...this.#defaults, ...this.#mounts.map(({ path }) => path), ...dirs])
    const searches = [...roots].map(searchForData)
    for (const { root, isComplete } of searches) {
      if (!isComplete) {
        this.#logger.log('warn', `${root} may contain Kafka data: it is too large to search, or partly unreadable`)
      }
    }
    return searches
  }

  /** An unprivileged process cannot look beneath a mount, so the hidden directory has to count as data. */
  #refuseHiddenMount(dir: string): void {
    const [inner, outer] = this.#mountsAbove(dir)
    if (inner?.kind !== 'anonymous' || outer?.kind !== 'persistent') return
    throw new CliError(
      `an anonymous volume at ${inner.path} hides that part of your mount at ${outer.path}, so this node would start empty and store nothing in your mount. Mount the data directory at ${inner.path} itself, or set OTTLA_IGNORE_EXISTING_DATA=true to use the anonymous volume`,
    )
  }

  /** A mount of all of /tmp does not count, because it is usually scratch space for a read-only root. */
  #mountsAbove(dir: string): Mount[] {
    return this.#mounts.filter(({ path }) => path !== this.#tmp && isWithin(dir, path))
  }
}

function isWithin(path: string, dir: string): boolean {
  return (resolve(path) + sep).startsWith(resolve(dir) + sep)
}

/** True if this process can modify `path`, or create it. */
export function isWritable(path: string): boolean {
  try {
    accessSync(nearestExisting(path), constants.W_OK)
    return true
  } catch {
    return false
  }
}

/** Throws a CliError that names the owner, because the images run as different users. */
export function assertWritable(dir: string): void {
  const denied = [dir, join(dir, 'meta.properties'), join(dir, METADATA_LOG_DIR)].find((path) => !isWritable(path))
  if (denied === undefined) return
  throw new CliError(
    `user ${process.getuid?.()} cannot write to ${dir}, or it is read-only. ${ownershipAdvice(denied)}`,
  )
}

/** Throws CliError if access is denied, because the directory may hold data. */
function isFormatted(dir: string): boolean {
  return readOptionalFile(join(dir, 'meta.properties')) !== null
}

/** Formatting writes at most a snapshot at offset 0, and the first segment stays empty until there is a quorum. */
function hasMetadataRecords(dir: string): boolean {
  return hasRecords(join(dir, METADATA_LOG_DIR))
}

function hasRecords(partitionDir: string): boolean {
  return entriesOf(partitionDir)
    .filter((name) => /^\d{20}.*\.(log|checkpoint)$/.test(name))
    .some(
      (name) => Number.parseInt(name, 10) > 0 || (name.endsWith('.log') && statSync(join(partitionDir, name)).size > 0),
    )
}

function refuseOrphanedPartitions(dir: string): void {
  const partition = entriesOf(dir).find((name) => parsePartitionDir(name) !== null && hasRecords(join(dir, name)))
  if (partition === undefined) return
  throw new CliError(
    `${dir} contains partition ${partition}, but there is no metadata log, so the only controller would lose all topics and ACLs. Set metadata.log.dir to the directory that contains ${METADATA_LOG_DIR}, or OTTLA_IGNORE_EXISTING_DATA=true to start empty. A ZooKeeper cluster must first migrate to KRaft`,
  )
}

function entriesOf(dir: string): string[] {
  return existsSync(dir) && statSync(dir).isDirectory() ? readdirSync(dir) : []
}

function nodeIdIn(dir: string): number {
  const meta = parseProperties(readOptionalFile(join(dir, 'meta.properties')) ?? '')
  return Number(meta.get('node.id') ?? meta.get('broker.id'))
}
