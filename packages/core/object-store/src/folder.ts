import { randomUUID } from 'node:crypto'
import { link, mkdir, open, readdir, rename, rm, rmdir, stat, unlink } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { pathToFileURL } from 'node:url'
import {
  type ByteRange,
  checkObjectKey,
  crc32c,
  type ObjectSource,
  type ObjectStore,
  ObjectStoreError,
  type PutOptions,
  type StoredObject,
} from '@ottla/base'
import { Deadlines, readRange, sizeOf } from './deadlines.ts'
import { type Limits, MAX_GET_BYTES } from './options.ts'

/** The staging directory for uploads. Keys inside it are rejected. */
const STAGING_DIR = '.ottla-uploads'
const ABANDONED_UPLOAD_AGE_MS = 24 * 3_600_000
/** A deletion can remove an empty folder just before a file moves into it. */
const MAX_PUBLISH_ATTEMPTS = 20
/** Backups contain records and connector passwords, so they are as private as a broker's data directory. */
const PRIVATE_MODES = { file: 0o600, folder: 0o700 }
const SHARED_MODES = { file: 0o666, folder: 0o777 }
const NOT_FOUND_CODES = ['ENOENT', 'ENOTDIR']
const PERMANENT_ERRORS = [
  'EACCES',
  'EPERM',
  'EROFS',
  'ENAMETOOLONG',
  'ENOTDIR',
  'EISDIR',
  'EEXIST',
  'ENOTEMPTY',
  'ELOOP',
]

const codeOf = (error: unknown): string => (error as NodeJS.ErrnoException).code ?? ''
const ignoreCodes =
  (codes: readonly string[]) =>
  (error: unknown): null => {
    if (codes.includes(codeOf(error))) return null
    throw error
  }

/** Each object is a file. Several processes may share the folder. It is created with the first object. */
export class FolderStore implements ObjectStore {
  readonly url: string
  readonly #root: string
  readonly #partSizeBytes: number
  readonly #deadlines: Deadlines
  readonly #modes: typeof PRIVATE_MODES
  #isSwept = false

  constructor(root: string, { partSizeBytes, timeoutMs }: Limits, isShared: boolean) {
    this.#modes = isShared ? SHARED_MODES : PRIVATE_MODES
    this.url = pathToFileURL(root).href
    this.#root = root
    this.#partSizeBytes = partSizeBytes
    this.#deadlines = new Deadlines(timeoutMs)
  }

  async put(key: string, body: Buffer | ObjectSource, options: PutOptions = {}): Promise<void> {
    const path = this.#pathOf(key)
    const temporary = join(this.#root, STAGING_DIR, randomUUID())
    const size = sizeOf(body)
    const step = <T>(work: (signal: AbortSignal) => Promise<T>): Promise<T> => this.#call('put', key, work)
    try {
      await step(() => this.#prepareStagingDir())
      const parts: { range: ByteRange; checksum: number }[] = []
      let position = 0
      do {
        const range = { position, length: Math.min(this.#partSizeBytes, size - position) }
        await step(async (signal) => {
          const bytes = await readRange(body, range)
          signal.throwIfAborted()
          parts.push({ range, checksum: crc32c(bytes) })
          // Each part is synced, so that the time of a step does not grow with the object.
          const file = await open(temporary, range.position === 0 ? 'wx' : 'r+', this.#modes.file)
          try {
            for (let done = 0; done < bytes.length;) {
              done += (await file.write(bytes, done, bytes.length - done, range.position + done)).bytesWritten
            }
            await file.datasync()
          } finally {
            await file.close()
          }
        })
        position += range.length
      } while (position < size)
      for (const { range, checksum } of parts) {
        await step(async () => {
          if (crc32c(await this.#readFile(temporary, key, range)) === checksum) return
          throw new Error(`checksum mismatch when reading back the part at byte ${range.position}`)
        })
      }
      await step(() => this.#publish(temporary, path, key, options))
    } finally {
      // Not awaited, so that a hung disk cannot block the caller.
      void rm(temporary, { force: true }).catch(() => {})
    }
  }

  async get(key: string, range?: ByteRange): Promise<Buffer> {
    const path = this.#pathOf(key)
    return await this.#call('get', key, () => this.#readFile(path, key, range))
  }

  async #readFile(path: string, key: string, range?: ByteRange): Promise<Buffer> {
    const file = await open(path, 'r').catch(ignoreCodes([...NOT_FOUND_CODES, 'EISDIR']))
    try {
      const stats = await file?.stat()
      if (!file || !stats?.isFile()) throw new ObjectStoreError('missing', `${this.url}/${key} does not exist`)
      const { position, length } = range ?? { position: 0, length: stats.size }
      const shortReadError = (): Error =>
        new ObjectStoreError('short', `${this.url}/${key} ends before byte ${position + length}`)
      if (position + length > stats.size) throw shortReadError()
      if (length > MAX_GET_BYTES) {
        throw new ObjectStoreError('refused', `${this.url}/${key} exceeds the size limit for a single read`)
      }
      const bytes = Buffer.allocUnsafe(length)
      for (let done = 0; done < length;) {
        const { bytesRead } = await file.read(bytes, done, length - done, position + done)
        if (bytesRead === 0) throw shortReadError()
        done += bytesRead
      }
      return bytes
    } finally {
      await file?.close()
    }
  }

  async *list(prefix: string): AsyncIterable<StoredObject> {
    const folder = prefix.slice(0, prefix.lastIndexOf('/') + 1)
    if (folder !== '') this.#pathOf(folder.slice(0, -1))
    yield* this.#walk(folder, prefix)
  }

  async delete(key: string): Promise<void> {
    const path = this.#pathOf(key)
    await this.#call('delete', key, async () => {
      if ((await unlink(path).catch(ignoreCodes([...NOT_FOUND_CODES, 'EISDIR']))) === null) return
      let folder = dirname(path)
      await syncFolder(folder)
      const tryRemove = (): Promise<boolean> =>
        rmdir(folder).then(
          () => true,
          () => false,
        )
      while (folder !== this.#root && (await tryRemove())) folder = dirname(folder)
    })
  }

  close(): void {
    this.#deadlines.close()
  }

  async *#walk(folder: string, prefix: string): AsyncIterable<StoredObject> {
    const entries = await this.#call('list', folder, () =>
      readdir(join(this.#root, folder), { withFileTypes: true }).catch(
        ignoreCodes(folder === '' ? ['ENOENT'] : NOT_FOUND_CODES),
      ),
    )
    // The trailing slash makes a directory sort like the keys inside it.
    const keys = (entries ?? [])
      .map((entry) => `${folder}${entry.name}${entry.isDirectory() ? '/' : ''}`)
      .filter((key) => key.startsWith(prefix) && key !== `${STAGING_DIR}/`)
      .sort()
    for (const key of keys) {
      if (key.endsWith('/')) {
        yield* this.#walk(key, prefix)
        continue
      }
      const stats = await this.#call('list', key, () => stat(join(this.#root, key)).catch(ignoreCodes(NOT_FOUND_CODES)))
      if (stats?.isDirectory()) yield* this.#walk(`${key}/`, prefix)
      else if (stats) yield { key, size: stats.size }
    }
  }

  /** Creates the staging directory, and removes abandoned uploads on first use. */
  async #prepareStagingDir(): Promise<void> {
    const folder = join(this.#root, STAGING_DIR)
    const first = await mkdir(folder, { recursive: true, mode: this.#modes.folder })
    if (first !== undefined) await syncFolders(this.#root, dirname(first))
    if (this.#isSwept) return
    this.#isSwept = true
    for (const name of await readdir(folder)) {
      const stats = await stat(join(folder, name)).catch(ignoreCodes(NOT_FOUND_CODES))
      if (stats && Date.now() - stats.mtimeMs > ABANDONED_UPLOAD_AGE_MS) await rm(join(folder, name), { force: true })
    }
  }

  async #publish(temporary: string, path: string, key: string, { ifAbsent }: PutOptions): Promise<void> {
    for (let attempt = 1; ; attempt++) {
      try {
        await mkdir(dirname(path), { recursive: true, mode: this.#modes.folder })
        await (ifAbsent ? link : rename)(temporary, path)
        break
      } catch (error) {
        if (codeOf(error) === 'EEXIST' && (error as NodeJS.ErrnoException).syscall === 'link') {
          throw new ObjectStoreError('exists', `${this.url}/${key} already exists`)
        }
        if (codeOf(error) !== 'ENOENT' || attempt === MAX_PUBLISH_ATTEMPTS) throw error
      }
    }
    // A concurrent call may have created a parent directory without syncing it yet.
    await syncFolders(dirname(path), this.#root)
  }

  #pathOf(key: string): string {
    checkObjectKey(key)
    if (key.split('/')[0] === STAGING_DIR || (process.platform === 'win32' && /[\\:<>"|?*]/.test(key))) {
      throw new ObjectStoreError('refused', `${JSON.stringify(key)} is not a valid key in a folder`)
    }
    return join(this.#root, key)
  }

  #call<T>(operation: string, key: string, work: (signal: AbortSignal) => Promise<T>): Promise<T> {
    const description = `${operation} of ${this.url}/${key}`
    return this.#deadlines.run(description, work).catch((cause: Error) => {
      if (cause instanceof ObjectStoreError) throw cause
      const isPermanent = PERMANENT_ERRORS.includes(codeOf(cause))
      const fix = isPermanent ? '. Choose a folder that this user may read and write' : ''
      throw new ObjectStoreError(
        isPermanent ? 'refused' : 'unavailable',
        `${description} failed: ${cause.message}${fix}`,
        {
          cause,
        },
      )
    })
  }
}

/** From `deepest` up to `top`. */
async function syncFolders(deepest: string, top: string): Promise<void> {
  const folders = [deepest]
  while (folders.at(-1)!.length > top.length) folders.push(dirname(folders.at(-1)!))
  await Promise.all(folders.map(syncFolder))
}

async function syncFolder(path: string): Promise<void> {
  // Windows cannot open a folder.
  if (process.platform === 'win32') return
  const folder = await open(path, 'r').catch(ignoreCodes(['ENOENT']))
  try {
    await folder?.sync()
  } finally {
    await folder?.close()
  }
}
