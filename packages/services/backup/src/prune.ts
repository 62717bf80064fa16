/**
 * Removes old runs without a lock. Writing the checkpoint is the commit point: from then on, readers ignore the earlier
 * runs, and everything else is garbage collection that any later prune can finish.
 *
 * A concurrent run is safe, because it inherits chunks only from the last run, which is always retained, and writes
 * its own under a higher number.
 */
import { type Clock, forEachConcurrently, type ObjectStore } from '@ottla/base'
import { Archive } from './archive.ts'
import { BackupError, type Run } from './format.ts'
import { chunksOf, consolidate } from './history.ts'
import { verifyChunks } from './inspect.ts'
import { CONCURRENCY, startStep, sum, type TransferOptions } from './work.ts'

/** At least one rule is required. A run is retained if either rule retains it. */
export interface PruneOptions extends TransferOptions {
  /** The number of most recent runs to retain. */
  readonly keepLast?: number | undefined
  /** Keeps this period restorable. It ends at the last run, so that a backup does not expire when runs stop. */
  readonly keepWithinMs?: number | undefined
  /** Reads the retained records before deleting anything. With false, only their sizes are checked. Default true. */
  readonly verify?: boolean
  /** Called before any change, unless there is nothing to delete. Resolve to false for a dry run. */
  readonly confirm?: (plan: PrunePlan) => Promise<boolean>
}

export interface PrunePlan {
  /** The numbers of runs, objects and bytes to delete. */
  readonly runs: number
  readonly objects: number
  readonly bytes: number
  /** The earliest time that remains restorable, in epoch milliseconds. */
  readonly earliestMs: number
  /** The deleted, recreated or excluded topics that no retained run contains. */
  readonly expiredTopics: readonly string[]
}

/** Rejects with a BackupError or an ObjectStoreError, and can then be repeated. Never removes encryption keys. */
export async function pruneBackup(store: ObjectStore, clock: Clock, options: PruneOptions): Promise<PrunePlan> {
  const archive = new Archive(store, clock, options.bytesPerSecond)
  const runs = await archive.runs()
  const expiredCount = countExpired(runs, options)
  const oldest = expiredCount === 0 ? runs[0]! : consolidate(runs.slice(0, expiredCount + 1))
  const retained = [oldest, ...runs.slice(expiredCount + 1)]
  const garbage = await findGarbage(archive, retained)
  const retainedTopics = new Set(retained.flatMap(({ topics }) => topics.map(({ id, name }) => id + name)))
  const expiredTopics = runs.flatMap(({ topics }) => topics.filter(({ id, name }) => !retainedTopics.has(id + name)))
  const plan: PrunePlan = {
    runs: expiredCount,
    objects: garbage.size,
    bytes: sum([...garbage.values()]),
    earliestMs: oldest.atMs,
    expiredTopics: [...new Set(expiredTopics.map(({ name }) => name))],
  }
  if (garbage.size === 0 || (await options.confirm?.(plan)) === false) return plan
  if (options.verify !== false) {
    await verifyChunks(archive, retained, options, (cause) => {
      throw cause instanceof BackupError
        ? new BackupError(`nothing was pruned, because ${cause.message}`, { cause })
        : cause
    })
  }
  if (expiredCount > 0) await archive.writeCheckpoint(oldest)
  const advance = startStep(options, 'objects', garbage.size)
  await forEachConcurrently(garbage.keys(), CONCURRENCY, async (key) => {
    await archive.delete(key)
    advance(1)
  })
  return plan
}

function countExpired(runs: readonly Run[], options: PruneOptions): number {
  if (options.keepLast === undefined && options.keepWithinMs === undefined) {
    throw new BackupError('specify the runs to retain with --keep-last or --keep-within')
  }
  const { keepLast = 1, keepWithinMs = 0 } = options
  if (!Number.isInteger(keepLast) || keepLast < 1) throw new BackupError('--keep-last must be a positive integer')
  if (!(keepWithinMs >= 0)) throw new BackupError('--keep-within must not be negative')
  // Restoring to the start of the period needs the run before it.
  const periodStart = runs.findLastIndex(({ atMs }) => atMs <= runs.at(-1)!.atMs - keepWithinMs)
  return Math.max(0, Math.min(runs.length - keepLast, periodStart))
}

/** The sizes of unneeded objects. Rejects if a needed chunk is missing: older runs may be all that is left. */
async function findGarbage(archive: Archive, retained: readonly Run[]): Promise<Map<string, number>> {
  const unreferenced = await archive.sizes('records/')
  for (const { key, size } of retained.flatMap(chunksOf)) {
    if (unreferenced.get(key) !== size) {
      throw new BackupError(
        `${archive.url}/${key} is missing or damaged, so nothing was pruned. Run: ottla backup verify`,
      )
    }
    unreferenced.delete(key)
  }
  const runNumberOf = (key: string): number => Number(/^\w+\/(\d{10})(\.json$|-[\da-f]+\/)/.exec(key)?.[1] ?? Infinity)
  const descriptions = [...(await archive.sizes('runs/')), ...(await archive.sizes('checkpoints/'))]
  return new Map([
    ...descriptions.filter(([key]) => runNumberOf(key) < retained[0]!.number),
    ...[...unreferenced].filter(([key]) => runNumberOf(key) <= retained.at(-1)!.number),
  ])
}
