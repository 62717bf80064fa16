// MinIO on a free port, with one empty bucket. The test needs `minio` in needs.ts.

import { mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { freePort } from '../../tools/free-port.mjs'
import { condaFolder } from './cache.ts'
import { outsideStart, startChild, stopChild, until } from './process.ts'

export const KEY = 'interop'
export const SECRET = 'interop-secret'
export const BUCKET = 'records'

export interface MinioServer {
  /** The endpoint. */
  readonly url: string
  /** Its data directory. */
  readonly dir: string
  /** The environment for a process that uses the bucket. */
  readonly env: Readonly<Record<string, string>>
  readonly stop: () => Promise<void>
}

export async function startMinioServer(): Promise<MinioServer> {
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
    dir,
    env: { AWS_ENDPOINT_URL_S3: url, AWS_ACCESS_KEY_ID: KEY, AWS_SECRET_ACCESS_KEY: SECRET },
    stop: async () => {
      await stopChild(child)
      rmSync(dir, { recursive: true, force: true })
    },
  }
}
