/** The files that log rotation leaves beside a log. */
import { createReadStream, createWriteStream } from 'node:fs'
import { type FileHandle, mkdtemp, open, readdir, rm, stat, utimes } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { dirname, join, parse } from 'node:path'
import { pipeline } from 'node:stream/promises'
import { createGunzip } from 'node:zlib'
import { allowedPath, validatePath } from '../../worker/allowlist.ts'

export interface RotatedFile {
  readonly path: string
  readonly size: number
  readonly modifiedMs: number
}

export function nullIfMissing(error: unknown): null {
  if ((error as NodeJS.ErrnoException).code === 'ENOENT') return null
  throw error
}

/** Matches `app.log.1`, `app.log-20260214` and `app-2026-02-14.log`, but not `app-2.log`, which may be another log. */
function isRotatedName(file: string, candidate: string): boolean {
  const { base, name, ext } = parse(file)
  const plain = candidate.replace(/\.gz$/, '')
  if (plain.startsWith(base) && /^[._-](\d[\d._T-]*|old)$/.test(plain.slice(base.length))) return true
  const infix = plain.slice(name.length, plain.length - ext.length)
  return plain === name + infix + ext && /^[._-]\d{4}-?\d\d-?\d\d[\d._T-]*$/.test(infix)
}

/** Resolves to null unless the path is a file that the connector may read. */
export async function statLog(path: string): Promise<RotatedFile | null> {
  const stats = 'file' in validatePath('file', path) ? null : await stat(path).catch(nullIfMissing)
  return stats?.isFile() === true ? { path, size: stats.size, modifiedMs: Math.floor(stats.mtimeMs) } : null
}

/** Oldest first. Omits the files that the connector may not read. */
export async function listRotated(file: string): Promise<RotatedFile[]> {
  const names = await readdir(dirname(file)).catch((): string[] => [])
  const found: RotatedFile[] = []
  for (const name of names) {
    // While a file is being compressed, both forms exist.
    if (!isRotatedName(file, name) || (name.endsWith('.gz') && names.includes(name.slice(0, -3)))) continue
    const rotated = await statLog(join(dirname(file), name))
    if (rotated !== null) found.push(rotated)
  }
  return found.sort((a, b) => a.modifiedMs - b.modifiedMs)
}

/** A compressed file is unpacked into a temporary one, which disappears when the handle is closed. */
export async function openRotated({ path, modifiedMs }: RotatedFile): Promise<FileHandle> {
  if (!path.endsWith('.gz')) return await open(allowedPath(path))
  const dir = await mkdtemp(join(tmpdir(), 'ottla-log-'))
  try {
    const unpacked = join(dir, 'log')
    await pipeline(createReadStream(allowedPath(path)), createGunzip(), createWriteStream(unpacked))
    await utimes(unpacked, new Date(modifiedMs), new Date(modifiedMs))
    return await open(unpacked)
  } finally {
    await rm(dir, { recursive: true, force: true })
  }
}
