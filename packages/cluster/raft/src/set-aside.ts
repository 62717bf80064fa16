/**
 * Sets a node's copy of the metadata log aside, so that the node replicates it again from the quorum.
 *
 * The node may have acknowledged records that it no longer has, so its vote could elect a leader without them.
 * Therefore it does not vote until it has caught up with a leader. The name of the directory with the old files keeps
 * this state across restarts. That directory is inside the log's directory, where Apache Kafka ignores it.
 */
import { type Clock, type Disk, parentOf } from '@ottla/base'
import { removeCommitCheckpoint } from './commit-checkpoint.ts'

const DIR_PREFIX = 'set-aside-'
const CATCHING_UP_SUFFIX = '.catching-up'

interface SetAsideOptions {
  readonly keep?: readonly string[]
  /** False for the only voter, which has no leader to catch up with. */
  readonly mustCatchUp?: boolean
}

/** Moves all files of `dir` except those in `keep` into a new directory. Resolves to its path. Throws DiskError. */
export async function setAside(
  disk: Disk,
  clock: Clock,
  dir: string,
  { keep = [], mustCatchUp = true }: SetAsideOptions = {},
): Promise<string> {
  const aside = `${dir}/${DIR_PREFIX}${Math.round(clock.now())}${mustCatchUp ? CATCHING_UP_SUFFIX : ''}`
  await disk.makeDir(aside)
  await disk.syncDir(dir)
  for (const { name, isDirectory } of await disk.list(dir)) {
    if (!isDirectory && !keep.includes(name)) await disk.rename(`${dir}/${name}`, `${aside}/${name}`)
  }
  await disk.syncDir(aside)
  await disk.syncDir(dir)
  await removeCommitCheckpoint(disk, parentOf(dir))
  return aside
}

/** True if the log was set aside, and the node has not caught up since then. */
export async function isCatchingUp(disk: Disk, dir: string): Promise<boolean> {
  return (await listCatchingUpDirs(disk, dir)).length > 0
}

/** Call this when the node has flushed all committed records again. Throws DiskError. */
export async function markCaughtUp(disk: Disk, dir: string): Promise<void> {
  for (const path of await listCatchingUpDirs(disk, dir)) {
    await disk.rename(path, path.slice(0, -CATCHING_UP_SUFFIX.length))
  }
  await disk.syncDir(dir)
}

async function listCatchingUpDirs(disk: Disk, dir: string): Promise<string[]> {
  const names = (await disk.list(dir)).map(({ name }) => name)
  return names
    .filter((name) => name.startsWith(DIR_PREFIX) && name.endsWith(CATCHING_UP_SUFFIX))
    .map((name) => `${dir}/${name}`)
}
