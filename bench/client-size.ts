// Prints the installed size, bundle size and import time of the client packages beside KafkaJS. Needs `npm run build`.
import { execFileSync } from 'node:child_process'
import { globSync, mkdtempSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { gzipSync } from 'node:zlib'
import { build } from 'esbuild'
import { rootDir } from '../interop/harness/cache.ts'
import { runNpm } from '../tools/npm.mjs'
import { median } from './report.ts'

const ROUNDS = 21

function tarball(pattern: string): string {
  const [file] = globSync(join(rootDir, 'dist', pattern))
  if (file === undefined) throw new Error('there is no tarball in dist: run `npm run build` first')
  return file
}

function installedBytes(dir: string): number {
  return readdirSync(join(dir, 'node_modules'), { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .reduce((sum, { parentPath, name }) => sum + statSync(join(parentPath, name)).size, 0)
}

async function bundleOf(dir: string, entry: string): Promise<Uint8Array> {
  const stdin = { contents: `export { Kafka } from '${entry}'`, resolveDir: dir }
  const { outputFiles } = await build({ stdin, bundle: true, minify: true, platform: 'node', write: false })
  return outputFiles[0]!.contents
}

/** In a new process, until a client has been constructed. */
function importMs(dir: string, entry: string): number {
  const code = `const start = performance.now()
const { Kafka } = await import('${entry}')
new Kafka({ brokers: ['localhost:9092'] })
process.stdout.write(String(performance.now() - start))`
  writeFileSync(join(dir, 'import.mjs'), code)
  return Number(execFileSync(process.execPath, ['import.mjs'], { cwd: dir, encoding: 'utf8' }))
}

const candidates = [
  { entry: 'kafkajs', specifier: 'kafkajs@2.2.4' },
  { entry: '@ottla/kafkajs', specifier: tarball('ottla-kafkajs-*.tgz') },
  { entry: '@ottla/client', specifier: tarball('ottla-client-*.tgz') },
  { entry: 'ottla/client', specifier: tarball('ottla-[0-9]*.tgz') },
].map((one) => ({ ...one, dir: mkdtempSync(join(tmpdir(), 'ottla-size-')), times: [] as number[] }))

try {
  for (const { dir, specifier } of candidates) {
    writeFileSync(join(dir, 'package.json'), '{ "private": true }\n')
    runNpm(['install', '--no-audit', '--no-fund', '--ignore-scripts', specifier], { cwd: dir })
  }
  // Alternating spreads the machine's noise over all candidates.
  for (let round = 0; round < ROUNDS; round++) {
    for (const { dir, entry, times } of candidates) times.push(importMs(dir, entry))
  }
  console.log('| Import | Installed | Minified bundle | With gzip | Import time |\n| --- | --- | --- | --- | --- |')
  for (const { dir, entry, times } of candidates) {
    const bundle = await bundleOf(dir, entry)
    const sizes = [bundle, gzipSync(bundle)].map(({ length }) => `${Math.round(length / 1000)} kB`)
    const installed = `${(installedBytes(dir) / 1e6).toFixed(1)} MB`
    console.log(`| \`${entry}\` | ${installed} | ${sizes.join(' | ')} | ${Math.round(median(times))} ms |`)
  }
} finally {
  for (const { dir } of candidates) rmSync(dir, { recursive: true, force: true })
}
