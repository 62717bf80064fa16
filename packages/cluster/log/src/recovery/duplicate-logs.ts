/**
 * Settles partitions that are in two log directories. A broker that runs without one of its directories creates those
 * replicas anew, so they exist twice when the directory returns. The broker's last registration tells which is which.
 */
import { type Disk, DiskError, readWhole, type Uuid } from '@ottla/base'
import type { LogDir } from '../directory/log-dir.ts'
import { MOVED_LABEL } from '../directory/moved-log.ts'
import { parsePartitionMetadata } from '../directory/partition-metadata.ts'
import type { ManagerContext } from '../manager/context.ts'
import {
  LOG_SUFFIX,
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
  /** The sole replicas whose returned log has replaced an empty one. */
  readonly returned: readonly string[]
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
  const returned: string[] = []
  for (const same of duplicates) {
    const current = same.find(isRegistered)!
    // With other replicas, even an empty log is part of their history, which the returned one would contradict.
    const assignment = options.assignmentOf?.(current)
    const isSole = assignment?.isSoleReplica === true
    const [other, ...more] = same.filter((copy) => copy !== current)
    const prefersReturned =
      isSole &&
      more.length === 0 &&
      (await isUnused(disk, current)) &&
      (await topicIdOf(disk, other!)) === assignment.topicId
    if (prefersReturned) returned.push(current.name)
    for (const copy of prefersReturned ? [current] : [other!, ...more]) {
      superseded.push(copy)
      await setAside(context, copy, !isSole || prefersReturned).catch((error: unknown) => {
        if (!(error instanceof DiskError)) throw error
        onFailure(copy.dir, error)
      })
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

/** True if the log has never had a record. */
async function isUnused(disk: Disk, { dir, name }: Copy): Promise<boolean> {
  const first = segmentFileName(0, LOG_SUFFIX)
  const segments = (await disk.list(`${dir.path}/${name}`)).filter((file) => file.name.includes(LOG_SUFFIX))
  return segments.length === 1 && (await disk.stat(`${dir.path}/${name}/${first}`))?.size === 0
}

async function topicIdOf(disk: Disk, { dir, name }: Copy): Promise<Uuid | null> {
  const bytes = await readWhole(disk, `${dir.path}/${name}/${PARTITION_METADATA_FILE}`)
  return bytes === null ? null : parsePartitionMetadata(bytes.toString())
}

/** A stray that `mayBeRedundant` is deleted once its leader shows that it has the records. */
async function setAside({ options }: ManagerContext, copy: Copy, mayBeRedundant: boolean): Promise<void> {
  const { disk, random, logger } = options.world
  const { dir, name, topic, partition } = copy
  const unique = (mayBeRedundant ? MOVED_LABEL : '') + random.bytes(16).toString('hex')
  const path = `${dir.path}/${suffixedDirName(topic, partition, unique, STRAY_DIR_SUFFIX)}`
  // Suspicions about this copy must not be held against the other one.
  dir.losses.remove(name, ({ status, salvage }) => status !== 'reported' || salvage !== undefined)
  await dir.losses.save()
  await disk.rename(`${dir.path}/${name}`, path)
  await disk.syncDir(dir.path)
  const message = 'a log directory has returned after its replica was created anew; setting the unused copy aside'
  logger.log(mayBeRedundant ? 'info' : 'warn', message, { dir: path })
}
