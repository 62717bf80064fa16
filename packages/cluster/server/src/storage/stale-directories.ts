/** Finds the directories of a node that were formatted again or restored from a copy, and what they have lost. */
import type { Disk } from '@ottla/base'
import { pushAll } from '@ottla/base/arrays'
import { type Broker, missingLogs, missingSoleReplicas } from '@ottla/broker'
import {
  decideRecovery,
  type LogDir,
  type LogManager,
  parsePartitionDir,
  type RecoveryAction,
  recordLosses,
} from '@ottla/log'
import { directoryOf, isReportedOffline, type MetadataImage, type PartitionRegistration } from '@ottla/metadata'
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

/** A replica without a log may have been created in one of these directories after the copy. Throws DiskError. */
export async function reportRestoredDirs(
  logs: LogManager,
  image: MetadataImage,
  brokerId: number,
  restoredDirs: readonly LogDir[],
): Promise<void> {
  for (const dir of logs.dirs.filter((dir) => dir.online && restoredDirs.includes(dir))) {
    const actions: RecoveryAction[] = []
    const wasReplaced = image.cluster.broker(brokerId)?.directories.includes(dir.directoryId!) === false
    for (const { name, partitions } of image.topics.topicsById.values()) {
      for (const [index, registration] of partitions) {
        if (!registration.replicas.includes(brokerId)) continue
        await logs.openLater(name, index)
        const assigned = logs.dirs.find(({ directoryId }) => directoryId === directoryOf(registration, brokerId))
        if ((logs.dirOf(name, index) ?? assigned ?? dir) !== dir && assigned !== dir) continue
        const partition = `${name}-${index}`
        const endOffset = Math.max(logs.knownEndOffset(name, index), logs.get(name, index)?.endOffset ?? 0)
        const isOnlyEligible = isOnlyEligibleReplica(registration, brokerId)
        const hadSoleSuccessor = wasReplaced && registration.replicas.length === 1
        const evidence = { partition, dir: dir.path, endOffset, isOnlyEligible, hadSoleSuccessor }
        pushAll(actions, decideRecovery({ ...evidence, kind: 'restored-directory' }))
      }
    }
    await recordLosses(dir, actions)
  }
}

function isOnlyEligibleReplica({ isr, elr, lastKnownElr }: PartitionRegistration, brokerId: number): boolean {
  const eligible = isr.length + elr.length > 0 ? [...isr, ...elr] : lastKnownElr
  return eligible.length === 1 && eligible[0] === brokerId
}

/** Those of the `missingLogs` that may have had records. */
export function findLostReplicas(
  { id, replicas: { logs } }: Broker,
  { topics, cluster }: MetadataImage,
  { idOf }: Storage,
  restoredDirs: readonly LogDir[],
): string[] {
  const { dirs, flushMarkers } = logs
  const registration = cluster.broker(id)
  const intactIds = dirs.filter((dir) => dir.online && !restoredDirs.includes(dir)).map(idOf)
  const evidence = {
    kind: 'absent-replica',
    hasCrashed: flushMarkers.hasCrashed,
    listedEpochs: dirs.map(({ listedEpoch }) => listedEpoch),
    registeredEpoch: registration?.epoch ?? null,
    hasLostDirectory: registration?.directories.some((directory) => !intactIds.includes(directory)) ?? false,
  } as const
  return missingLogs(topics, id, logs).filter((name) => {
    const { topic, partition } = parsePartitionDir(name)!
    return decideRecovery({
      ...evidence,
      partition: name,
      isListed: dirs.some(({ listedLogs }) => listedLogs.has(name)),
      isReportedOffline: isReportedOffline(topics.topic(topic)!.partitions.get(partition)!, id),
    }).some(({ type }) => type === 'distrust')
  })
}

/** The checkpoints know no records of these partitions. `strays` were set aside during this startup. */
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
  const evidence = {
    kind: 'unlisted-log',
    hasCrashed: flushMarkers.hasCrashed,
    dirWithoutCheckpoints: dirs.find(({ lacksRecoveryPoints }) => lacksRecoveryPoints)?.path ?? null,
    isRegistered: cluster.broker(id) !== undefined,
  } as const
  for (const partition of partitions) {
    dirs[0]!.losses.add(decideRecovery({ ...evidence, partition, replacesStray: strays.includes(partition) }))
  }
  await losses.save()
}
