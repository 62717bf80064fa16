/** Compares a node's directories with each other, to find one that was formatted again or restored from a copy. */
import type { Disk } from '@ottla/base'
import { type Broker, missingSoleReplicas } from '@ottla/broker'
import type { LogDir, LogManager } from '@ottla/log'
import type { MetadataImage } from '@ottla/metadata'
import { DirectoryGenerations } from './directory-generations.ts'
import type { Storage } from './storage.ts'

/** The offset that the metadata log had reached, according to the other directories. */
export async function metadataOffsetKnownTo(disk: Disk, storage: Storage): Promise<number> {
  const { logDirs, metadataDir } = storage
  const { restoredDirs, metadataOffset } = await DirectoryGenerations.load(disk, storage)
  let offset = restoredDirs.includes(metadataDir) ? metadataOffset : 0
  for (const dir of logDirs.filter((dir) => dir.online && dir !== metadataDir)) {
    // If this fails, loading the directory's logs fails too, and takes it offline.
    const checkpoint = await disk.stat(`${dir.path}/recovery-point-offset-checkpoint`).catch(() => null)
    const wasUsed = (checkpoint?.size ?? 0) > 0
    // A broker epoch is the offset of the broker's registration record.
    offset = Math.max(offset, dir.flushedEpoch + 1, wasUsed ? 1 : 0)
  }
  return offset
}

/** Replicated partitions need no report: the broker registers as crashed, or with a stale epoch. */
export async function reportRestoredDirs(
  logs: LogManager,
  image: MetadataImage,
  restoredDirs: readonly LogDir[],
): Promise<void> {
  for (const dir of logs.dirs.filter((dir) => dir.online && restoredDirs.includes(dir))) {
    const reason = `${dir.path} is older than the other log directories, as if restored from a snapshot`
    for (const { name, partitions } of image.topics.topicsById.values()) {
      for (const [index, { replicas, directories }] of partitions) {
        if (replicas.length > 1 || directories[0] !== dir.directoryId) continue
        await logs.openLater(name, index)
        const ranges = [{ from: logs.knownEndOffset(name, index), to: null }]
        dir.losses.add({ partition: `${name}-${index}`, status: 'suspected', ranges, reason })
      }
    }
    await logs.losses.save([dir])
  }
}

/**
 * The checkpoints know no records of these partitions, so the broker may have stopped before it created their logs.
 * A loss is reported where something else speaks against that. `strays` were set aside during this startup.
 */
export async function reportMissingSoleReplicas(
  { id, logger, replicas: { logs } }: Broker,
  { topics, cluster }: MetadataImage,
  strays: readonly string[],
): Promise<void> {
  const partitions = missingSoleReplicas(topics, id, logs)
  if (partitions.length === 0) return
  const message =
    'the only replica of these partitions has no log. If they had records, restore their directories or a backup'
  logger.log('warn', message, { partitions })
  const { dirs, losses, flushMarkers } = logs
  if (!dirs.every(({ online }) => online)) return
  const newDir = dirs.find(({ lacksRecoveryPoints }) => lacksRecoveryPoints)
  const evidenceFor = (partition: string): string | null => {
    if (newDir !== undefined) return `${newDir.path} is new or has lost its checkpoints`
    if (cluster.broker(id) === undefined) return "so is the broker's registration"
    if (!flushMarkers.hasCrashed && strays.includes(partition)) return 'that of a deleted topic was in its place'
    return null
  }
  for (const partition of partitions) {
    const evidence = evidenceFor(partition)
    if (evidence === null) continue
    const reason = `the log is missing, and ${evidence}`
    dirs[0]!.losses.add({ partition, status: 'suspected', ranges: [{ from: 0, to: null }], reason })
  }
  await losses.save()
}
