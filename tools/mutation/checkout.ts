/** Reads the contributor's checkout, including uncommitted work. Nothing here changes its files or its index. */
import { cpSync, existsSync, globSync, mkdirSync, readFileSync, realpathSync, symlinkSync } from 'node:fs'
import { dirname, join, relative } from 'node:path'
import { git } from '../../.ci/changes.ts'

/** Line numbers start at 1, and both ends are included. */
export interface LineRange {
  readonly path: string
  readonly first: number
  readonly last: number
}

function gitOutput(root: string, ...args: string[]): string {
  const output = git(root, ...args)
  if (output === null) throw new Error(`git ${args.join(' ')} failed in ${root}. Run it there to see why`)
  return output
}

function listFiles(root: string, ...args: string[]): string[] {
  return gitOutput(root, 'ls-files', '-z', '--exclude-standard', ...args)
    .split('\0')
    .filter((path) => path !== '' && existsSync(join(root, path)))
}

/** The lines that were added or changed since HEAD branched from `base`, below `paths` or anywhere. */
export function changedLines(root: string, base: string, paths: readonly string[] = []): LineRange[] {
  const missing = paths.find((path) => !existsSync(join(root, path)))
  if (missing !== undefined) throw new Error(`path ${missing} not found. With --since, pass paths instead of areas`)
  const branchPoint = gitOutput(root, 'merge-base', base, 'HEAD')
  const format = ['-U0', '--inter-hunk-context=0', '--no-prefix', '--no-color', '--no-ext-diff', '--find-renames']
  const ranges: LineRange[] = []
  for (const diff of gitOutput(root, 'diff', ...format, branchPoint, '--', ...paths).split(/^diff --git /m)) {
    const path = /^\+\+\+ ([^\t\n]+)/m.exec(diff)?.[1] ?? ''
    for (const [, first, count = '1'] of diff.matchAll(/^@@ \S+ \+(\d+)(?:,(\d+))? @@/gm)) {
      if (count !== '0') ranges.push({ path, first: Number(first), last: Number(first) + Number(count) - 1 })
    }
  }
  for (const path of listFiles(root, '--others', '--', ...paths).filter((file) => file.endsWith('.ts'))) {
    ranges.push({ path, first: 1, last: readFileSync(join(root, path), 'utf8').trimEnd().split('\n').length })
  }
  return ranges
}

/** Copies the sources and links the dependencies. Workspace packages resolve to their copies. */
export function copyCheckout(root: string, copy: string): void {
  for (const path of listFiles(root, '--cached', '--others')) {
    cpSync(join(root, path), join(copy, path), { recursive: true, verbatimSymlinks: true })
  }
  for (const path of globSync(['node_modules/{[!@.]*,@*/*}', 'packages/*/*/node_modules'], { cwd: root })) {
    // The link to a removed workspace package stays until the next installation.
    if (!existsSync(join(root, path))) continue
    const original = realpathSync(join(root, path))
    const target = relative(realpathSync(root), original)
    mkdirSync(dirname(join(copy, path)), { recursive: true })
    symlinkSync(target.includes('node_modules') ? original : join(copy, target), join(copy, path), 'junction')
  }
}
