/**
 * Settles partitions that are in two log directories. A broker that runs without one of its directories creates those
 * replicas anew, so they exist twice when the directory returns. The broker's last registration tells which is which.
 */
import { type Disk, DiskError, readWhole } from '@ottla/base'
import { maxOf } from '@ottla/base/arrays'
import { parseEpochCheckpoint } from '../directory/checkpoint-file.ts'
import type { LogDir } from '../directory/log-dir.ts'
import { MOVED_LABEL } from '../directory/moved-log.ts'
import { parsePartitionMetadata } from '../directory/partition-metadata.ts'
import type { ManagerContext } from '../manager/context.ts'
import {
  LEADER_EPOCH_FILE,
  LOG_SUFFIX,
  offsetOfFileName,
  PARTITION_METADATA_FILE,
  STRAY_DIR_SUFFIX,
  segmentFileName,
  suffixedDirName,
} from '../segment/format.ts'
import type { FoundLogs } from './find-logs.ts'

const MAX_NAMED_DUPLICATES = 20

/** Two directories contain the same partition, and it is unknown which one is correct. */
export class DuplicateLogError extends Error {
  override name = 'DuplicateLogError'
}

type Copy = FoundLogs['partitions'][number] & { readonly dir: LogDir }

export interface SettledLogs {
  readonly all: FoundLogs[]
  /** The returned logs that have replaced one without records of its own. */
  readonly returned: readonly Copy[]
}

/** Sets the superseded copies aside as strays. Throws DuplicateLogError before any change. */
export async function settleDuplicates(context: ManagerContext, all: readonly FoundLogs[]): Promise<SettledLogs> {
  const { options, moveMarkers, onFailure } = context
  const { disk } = options.world
  const isRegistered = ({ dir }: Copy): boolean => options.registeredDirs?.includes(dir.directoryId!) === true
  const copies = all.flatMap(({ dir, partitions }) => {
    const withheld = moveMarkers.withheldIn(dir)
    return partitions.filter(({ name }) => !withheld.includes(name)).map((found) => ({ ...found, dir }))
  })
  const duplicates = [...Map.groupBy(copies, ({ name }) => name).values()].filter(({ length }) => length > 1)
  refuse(duplicates.filter((same) => same.filter(isRegistered).length !== 1))
  const superseded: Copy[] = []
  const returned: Copy[] = []
  for (const same of duplicates) {
    const current = same.find(isRegistered)!
    const others = same.filter((copy) => copy !== current)
    const isSole = options.assignmentOf?.(current)?.isSoleReplica === true
    const mayReplace = others.length === 1 && (isSole || isAwaited(context, others[0]!))
    const prefersReturned = mayReplace && (await includesAllOf(disk, others[0]!, current))
    if (prefersReturned) returned.push(others[0]!)
    else pointToCopies(context, current.name, others)
    for (const copy of prefersReturned ? [current] : others) {
      superseded.push(copy)
      await setAside(context, copy, prefersReturned ? others[0]! : current, !isSole || prefersReturned).catch(
        (error: unknown) => {
          if (!(error instanceof DiskError)) throw error
          onFailure(copy.dir, error)
        },
      )
    }
  }
  const remaining = all
    .filter(({ dir }) => dir.online)
    .map((found) => {
      const gone = new Set(superseded.filter(({ dir }) => dir === found.dir).map(({ name }) => name))
      return { ...found, partitions: found.partitions.filter(({ name }) => !gone.has(name)) }
    })
  return { all: remaining, returned }
}

function refuse(duplicates: readonly (readonly Copy[])[]): void {
  const [first, ...others] = duplicates
  if (first === undefined) return
  const names = others.slice(0, MAX_NAMED_DUPLICATES).map((same) => same[0]!.name)
  if (others.length > names.length) names.push(`and ${others.length - names.length} more`)
  const places = first.map(({ dir }) => dir.path).join(' and in ')
  const also = names.length === 0 ? '' : `. The same applies to ${names.join(', ')}`
  throw new DuplicateLogError(
    `duplicate partition: ${first[0]!.name} is in ${places}, and the current copy cannot be determined. Compare their records, and move the copy that you do not need out of the log directories${also}`,
  )
}

/**
 * True if the replica has neither led nor been in sync since it lost this copy. After that, even an empty log is part
 * of the partition's history, which the returned one would contradict.
 */
function isAwaited({ losses }: ManagerContext, { name, dir }: Copy): boolean {
  return losses
    .of(name)
    .some(({ status, lostDirectory }) => status === 'suspected' && lostDirectory === dir.directoryId)
}

/** True if `current` has never had a record, except the remote ones of a tiered log that `returned` has too. */
async function includesAllOf(disk: Disk, returned: Copy, current: Copy): Promise<boolean> {
  const [old, now] = [await describeCopy(disk, returned), await describeCopy(disk, current)]
  const [baseOffset, ...more] = now.baseOffsets
  if (now.topicId === null || now.topicId !== old.topicId || baseOffset === undefined || more.length > 0) return false
  const segment = await disk.stat(`${current.dir.path}/${current.name}/${segmentFileName(baseOffset, LOG_SUFFIX)}`)
  if (segment?.size !== 0) return false
  if (baseOffset === 0) return true
  const lastEpochOf = ({ epochs }: typeof old): number | undefined =>
    epochs.findLast(({ startOffset }) => startOffset < baseOffset)?.epoch
  const isSameHistory = lastEpochOf(now) !== undefined && lastEpochOf(now) === lastEpochOf(old)
  return isSameHistory && now.logStartOffset <= old.logStartOffset && maxOf(old.baseOffsets) >= baseOffset
}

async function describeCopy(disk: Disk, { dir, name, offsets }: Copy) {
  const path = `${dir.path}/${name}`
  const textOf = async (file: string): Promise<string> => (await readWhole(disk, `${path}/${file}`))?.toString() ?? ''
  return {
    topicId: parsePartitionMetadata(await textOf(PARTITION_METADATA_FILE)),
    epochs: parseEpochCheckpoint(await textOf(LEADER_EPOCH_FILE)) ?? [],
    baseOffsets: (await disk.list(path)).flatMap((file) => offsetOfFileName(file.name, LOG_SUFFIX) ?? []),
    logStartOffset: offsets['log-start-offset-checkpoint'] ?? 0,
  }
}

/** An operator must not give up records without knowing that they are back. */
function pointToCopies({ losses }: ManagerContext, name: string, copies: readonly Copy[]): void {
  const places = copies.map(({ dir }) => dir.path).join(' and ')
  for (const entry of losses.of(name).filter(({ status, salvage }) => status === 'reported' && !salvage)) {
    const reason = `${entry.reason}. Its earlier log has returned, and is kept in ${places}: see \`ottla storage strays\``
    losses.setStatus({ ...entry, reason }, entry.status)
  }
}

/** A stray that `mayBeRedundant` is deleted once its leader shows that it has the records. */
async function setAside({ options }: ManagerContext, copy: Copy, kept: Copy, mayBeRedundant: boolean): Promise<void> {
  const { disk, random, logger } = options.world
  const { dir, name, topic, partition } = copy
  const unique = (mayBeRedundant ? MOVED_LABEL : '') + random.bytes(16).toString('hex')
  const path = `${dir.path}/${suffixedDirName(topic, partition, unique, STRAY_DIR_SUFFIX)}`
  // Suspicions about this copy must not be held against the other one. The loss of that one's directory stays
  // until its log is open, so that the choice is the same after a crash.
  dir.losses.remove(
    name,
    ({ status, salvage, lostDirectory }) =>
      salvage !== undefined || (status !== 'reported' && lostDirectory !== kept.dir.directoryId),
  )
  await dir.losses.save()
  await disk.rename(`${dir.path}/${name}`, path)
  await disk.syncDir(dir.path)
  const message = 'a log directory has returned after its replica was created anew; setting the unused copy aside'
  logger.log(mayBeRedundant ? 'info' : 'warn', message, { dir: path })
}
