/** Downloads the sources of an embedded library with its package manager, without running any of its code. */
import { execFileSync } from 'node:child_process'
import { mkdtempSync } from 'node:fs'
import { join } from 'node:path'
import { runNpm } from '../npm.mjs'
import type { Library } from './third-party.ts'

/** Returns the library's folder, which it creates below `parent`. Throws if the download fails. */
export function downloadLibrary({ ecosystem, name, version }: Library, parent: string): string {
  const cwd = mkdtempSync(join(parent, `${ecosystem}-`))
  const run = (command: string, ...args: string[]): void => void execFileSync(command, args, { cwd, stdio: 'pipe' })
  if (ecosystem === 'npm') {
    const output = runNpm(['pack', '--json', '--ignore-scripts', `${name}@${version}`], { cwd })
    const [{ filename }] = JSON.parse(output) as [{ filename: string }]
    run('tar', '-xzf', filename, '--strip-components=1')
    return cwd
  }
  run('cargo', 'init', '--lib', '--name=licenses', '--vcs=none')
  run('cargo', 'add', '--no-default-features', `${name}@${version}`)
  // Unlike an exact requirement, --precise also accepts a version that has been yanked.
  run('cargo', 'update', name, '--precise', version)
  run('cargo', 'vendor', '--versioned-dirs')
  return join(cwd, 'vendor', `${name}-${version}`)
}
