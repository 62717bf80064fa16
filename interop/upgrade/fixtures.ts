// The project folder of each release after `kill -9`, so that `npm test` needs no build of it.
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { brotliCompressSync, brotliDecompressSync } from 'node:zlib'
import { create, extract } from 'tar'
import type { Release } from '../harness/releases.ts'

const TIME_FILE = 'stop-time'

const fixtureFile = (release: Release): string => join(import.meta.dirname, 'testdata', `${release}.tar.br`)

export async function saveFixture(release: Release, dir: string): Promise<void> {
  writeFileSync(join(dir, TIME_FILE), `${Date.now()}`)
  // A lock file names a process and a machine that are gone.
  const archive = create({ cwd: dir, portable: true, filter: (path) => !/(lock|\.sock)$/.test(path) }, ['.'])
  writeFileSync(fixtureFile(release), brotliCompressSync(await buffer(archive)))
}

/** Resolves to the time at which the release was stopped. */
export async function unpackFixture(release: Release, dir: string): Promise<number> {
  await extract({ input: brotliDecompressSync(readFileSync(fixtureFile(release))), cwd: dir })
  return Number(readFileSync(join(dir, TIME_FILE), 'utf8'))
}
