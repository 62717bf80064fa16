// Asks git which paths a change touches.
import { spawnSync } from 'node:child_process'

/** Returns the output of a git command, or null if the command fails. */
export function git(cwd: string, ...args: string[]): string | null {
  const { status, stdout } = spawnSync('git', args, { cwd, encoding: 'utf8', maxBuffer: 256 << 20 })
  return status === 0 ? stdout.trimEnd() : null
}

/**
 * The paths that differ between the working tree and the commit at which it branched from `base`. A renamed file is
 * listed under both names.
 *
 * Returns null if the change is unknown: `base` is not in the history, or nothing differs from it, as in a fresh clone.
 */
export function changedPaths(cwd: string, base: string): string[] | null {
  const branchPoint = git(cwd, 'merge-base', base, 'HEAD')
  if (branchPoint === null) return null
  const tracked = git(cwd, 'diff', '--name-only', '--no-renames', '-z', branchPoint)
  const untracked = git(cwd, 'ls-files', '--others', '--exclude-standard', '-z')
  // A stray file in a fresh clone, such as a log, must not be mistaken for the whole change.
  if (tracked === null || tracked === '' || untracked === null) return null
  return `${tracked}${untracked}`.split('\0').filter((path) => path !== '')
}
