// MinIO, with a reader for its files.

import { existsSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import { interopDir, pythonFileModules } from '../../harness/cache.ts'
import { BUCKET, KEY, SECRET, startMinioServer } from '../../harness/minio.ts'
import { runCommand } from '../../harness/process.ts'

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
  const { url, dir, stop } = await startMinioServer()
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
      const args = [script, pythonFileModules, new URL(url).host, KEY, SECRET, `${BUCKET}/${folder}`]
      const { code, stdout, stderr } = await runCommand('python3', args)
      if (code !== 0) throw new Error(`the files cannot be read: ${stderr.trim().split('\n').at(-1)}`)
      return JSON.parse(stdout) as ReadFile[]
    },
    stop,
  }
}
