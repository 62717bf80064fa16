/**
 * The type declarations of a published package. The compiler writes one file for each source file, and these import
 * from other packages of the workspace. A published package has all of them under `types/`, with relative imports.
 */
import { spawnSync } from 'node:child_process'
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join, posix } from 'node:path'
import { packageScript } from '../npm.mjs'
import { entryName, type Package, root } from './packages.ts'

const IMPORT = /((?:from|import\() ?')([^']+)'/g

/** Writes the declarations of all packages into `<to>/<folder>/src`, without members that are marked as internal. */
export function emitDeclarations(to: string): void {
  rmSync(to, { recursive: true, force: true })
  const args = [packageScript(root, 'typescript', 'tsc'), '-p', join(root, 'tools', 'build'), '--outDir', to]
  const done = spawnSync(process.execPath, args, { stdio: 'inherit' })
  if (done.status !== 0) throw new Error(`tsc ended with status ${done.status}; see its messages above`)
}

/**
 * Copies all declarations that the package `own` needs from `emitted` (`<folder>/src/**.d.ts`) to `to/types`.
 * Writes `to/<entry>.d.ts` for each entry point, so that compilers find it with every kind of module resolution.
 */
export function copyDeclarations(emitted: string, to: string, own: Package, packages: readonly Package[]): void {
  const entries = new Map(
    packages.flatMap((one) =>
      Object.entries(one.manifest.exports).map(([subpath, file]) => [
        `${one.manifest.name}${subpath.slice(1)}`,
        `${one.folder}/${entryName(file)}`,
      ]),
    ),
  )
  const { folder } = own
  const waiting = Object.values(own.manifest.exports).map((file) => `${folder}/${entryName(file)}`)
  for (const path of waiting) {
    const name = path.slice(folder.length + 1)
    const file = join(to, `${name}.d.ts`)
    mkdirSync(dirname(file), { recursive: true })
    // The entry point `streams/testing` is in a folder of its own.
    const up = '../'.repeat(name.split('/').length - 1)
    const from = `from './${up}types/${path}.js'\n`
    const hasDefault = /^export (?:default|\{ default \})/m.test(readFileSync(sourceOf(emitted, path), 'utf8'))
    writeFileSync(file, `export * ${from}${hasDefault ? `export { default } ${from}` : ''}`)
  }
  const seen = new Set(waiting)
  for (const path of waiting) {
    const text = readFileSync(sourceOf(emitted, path), 'utf8').replace(
      IMPORT,
      (whole, before: string, target: string) => {
        const found = target.startsWith('.')
          ? posix.join(dirname(path), target.replace(/\.(?:ts|js)$/, ''))
          : entries.get(target)
        if (found === undefined) return whole
        if (!seen.has(found)) {
          seen.add(found)
          waiting.push(found)
        }
        const way = posix.relative(dirname(path), `${found}.js`)
        return `${before}${way.startsWith('.') ? way : `./${way}`}'`
      },
    )
    const file = join(to, 'types', `${path}.d.ts`)
    mkdirSync(dirname(file), { recursive: true })
    writeFileSync(file, text)
  }
}

/** `cluster/log/format` -> `<emitted>/cluster/log/src/format.d.ts` */
function sourceOf(emitted: string, path: string): string {
  const [group, folder, ...rest] = path.split('/')
  return join(emitted, group!, folder!, 'src', `${rest.join('/')}.d.ts`)
}
