// A server with the interface of S3 on a free port, and a reader for its files.

import { existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { freePort } from '../../../tools/free-port.mjs'
import { condaFolder, interopDir, pythonFileModules } from '../../harness/cache.ts'
import { outsideStart, runCommand, startChild, stopChild, until } from '../../harness/process.ts'

export const KEY = 'interop'
export const SECRET = 'interop-secret'
export const BUCKET = 'records'

/** A file with its rows, read by libraries of others. */
export interface ReadFile {
  readonly name: string
  readonly rows: readonly Readonly<Record<string, unknown>>[]
}

export interface Minio {
  readonly url: string
  /** The number of files below a folder. */
  readonly count: (folder: string) => number
  /** Files below a folder. */
  readonly read: (folder: string) => Promise<readonly ReadFile[]>
  readonly stop: () => Promise<void>
}

export async function startMinio(): Promise<Minio> {
  const dir = mkdtempSync(join(tmpdir(), 'interop-minio-'))
  // A folder of the data directory is a bucket.
  mkdirSync(join(dir, BUCKET))
  const address = `127.0.0.1:${await freePort()}`
  const url = `http://${address}`
  const keys = { MINIO_ROOT_USER: KEY, MINIO_ROOT_PASSWORD: SECRET }
  const child = startChild(
    join(condaFolder('minio-server'), 'bin', 'minio'),
    ['server', dir, '--address', address, '--console-address', `127.0.0.1:${await freePort()}`],
    keys,
  )
  await outsideStart(
    until(
      'MinIO serves',
      60_000,
      async () => {
        if (child.ended()) throw new Error(`MinIO has ended: ${child.output()}`)
        return await fetch(`${url}/minio/health/ready`).then(
          ({ ok }) => (ok ? true : undefined),
          () => undefined,
        )
      },
      () => child.output(),
    ),
  )
  return {
    url,
    // Each file is a folder with this file.
    count: (folder) => {
      const path = join(dir, BUCKET, folder)
      if (!existsSync(path)) return 0
      return readdirSync(path, { recursive: true }).filter((name) => String(name).endsWith('xl.meta')).length
    },
    read: async (folder) => {
      const script = join(interopDir, 'connect', 'servers', 'files.py')
      const args = [script, pythonFileModules, address, KEY, SECRET, `${BUCKET}/${folder}`]
      const { code, stdout, stderr } = await runCommand('python3', args)
      if (code !== 0) throw new Error(`the files cannot be read: ${stderr.trim().split('\n').at(-1)}`)
      return JSON.parse(stdout) as ReadFile[]
    },
    stop: async () => {
      await stopChild(child)
      rmSync(dir, { recursive: true, force: true })
    },
  }
}
