/**
 * Formats directories like `kafka-storage format`: writes meta.properties, bootstrap.checkpoint and, for a dynamic
 * quorum, the voters.
 */
import { type Clock, type Disk, parentOf, type Random, randomUuid, type Uuid } from '@ottla/base'
import { readMetaProperties, writeMetaProperties } from '@ottla/log'
import type { MetadataRecord } from '@ottla/protocol'
import { writeBootstrapCheckpoint } from './bootstrap-checkpoint.ts'
import { NotFormattedError } from './errors.ts'
import { METADATA_LOG_DIR } from './metadata-dir.ts'
import { KRAFT_VERSIONS } from './quorum/core.ts'
import type { VoterSet } from './quorum/interface.ts'
import { votersRecordOf } from './quorum/voter-set.ts'
import { BOOTSTRAP_SNAPSHOT_ID } from './snapshot-file.ts'
import { SnapshotStore } from './snapshot-store.ts'
import type { ControllerEndpoint } from './voters.ts'

export interface FormatOptions {
  readonly disk: Disk
  readonly clock: Clock
  readonly random: Random
  /** `log.dirs`. */
  readonly logDirs: readonly string[]
  /** `metadata.log.dir`. It can be one of the log directories. */
  readonly metadataLogDir: string
  readonly nodeId: number
  readonly clusterId: string
  /**
   * The node's controller listeners, with names in upper case. The node becomes the only voter of a dynamic quorum
   * (`--standalone`). null if the voters come from another option or from `controller.quorum.voters`.
   */
  readonly controllerEndpoints: readonly ControllerEndpoint[] | null
  /**
   * The voters of a dynamic quorum (`--initial-controllers`). The metadata directory gets the directory id of its node
   * in this list.
   */
  readonly initialVoters?: VoterSet
  /** The first records of the metadata log, for example the features of the release. */
  readonly bootstrapRecords: readonly MetadataRecord[]
  /** True: do not change directories that are already formatted. Otherwise, they are an error. */
  readonly ignoreFormatted?: boolean
}

export interface FormattedDir {
  readonly dir: string
  readonly directoryId: Uuid
}

/**
 * Formats all directories that are not formatted yet, beginning with the metadata directory. meta.properties is written
 * last, so a directory counts as not formatted if a crash interrupts this. Throws NotFormattedError and DiskError.
 */
export async function formatStorage(options: FormatOptions): Promise<FormattedDir[]> {
  const { disk, clock, random, clusterId, nodeId, metadataLogDir } = options
  const formatted: FormattedDir[] = []
  for (const dir of new Set([metadataLogDir, ...options.logDirs])) {
    const existing = await readMetaProperties(disk, dir)
    if (existing !== null) {
      refuseFormatted(dir, existing.clusterId, options)
      continue
    }
    const { initialVoters, controllerEndpoints: endpoints } = options
    const isMetadataDir = dir === metadataLogDir
    const directoryId =
      (isMetadataDir ? initialVoters?.find(({ id }) => id === nodeId)?.directoryId : null) ?? randomUuid(random)
    await disk.makeDir(dir)
    await disk.syncDir(parentOf(dir))
    await writeBootstrapCheckpoint(disk, clock, dir, options.bootstrapRecords)
    const voters =
      endpoints === null ? initialVoters : [{ id: nodeId, directoryId, endpoints, kraftVersions: KRAFT_VERSIONS }]
    if (isMetadataDir && voters !== undefined) await writeVoters(options, voters)
    await writeMetaProperties(disk, dir, { version: 1, clusterId, nodeId, directoryId }, clock.now())
    formatted.push({ dir, directoryId })
  }
  return formatted
}

function refuseFormatted(dir: string, clusterId: string, options: FormatOptions): void {
  if (clusterId !== options.clusterId) {
    throw new NotFormattedError(`${dir} belongs to cluster ${clusterId}, not to ${options.clusterId}`)
  }
  if (options.ignoreFormatted !== true) {
    throw new NotFormattedError(
      `Log directory ${dir} is already formatted. Use --ignore-formatted to ignore this directory and format the others.`,
    )
  }
}

async function writeVoters({ disk, clock, metadataLogDir }: FormatOptions, voters: VoterSet): Promise<void> {
  const dir = `${metadataLogDir}/${METADATA_LOG_DIR}`
  await disk.makeDir(dir)
  await disk.syncDir(metadataLogDir)
  const store = await SnapshotStore.open(disk, clock, dir)
  await store.write(BOOTSTRAP_SNAPSHOT_ID, {
    epoch: 0,
    lastContainedLogTimeMs: clock.now(),
    quorum: { kraftVersion: 1, voters: votersRecordOf(voters) },
    records: [],
  })
}
