import fs from 'node:fs'
import { dirname } from 'node:path'
import {
  compareStrings,
  type Disk,
  type DiskEntry,
  DiskError,
  type DiskFile,
  type DiskLock,
  type DiskStat,
  type OpenMode,
} from '@ottla/base'
import { DirectCalls } from './direct-calls.ts'
import { EarlyFlush } from './early-flush.ts'
import { loadFileLocking } from './file-lock.ts'
import { pageCacheIdOf } from './page-cache.ts'

/**
 * Files of the operating system, with Node's callbacks for file descriptors, which are faster than its promises. A call
 * uses a thread of libuv's pool while it runs. There are four by default. To flush many logs at once, set
 * UV_THREADPOOL_SIZE before the first use of the pool. Only small calls during startup run without the pool
 * (`DirectCalls`).
 */
export class NodeDisk implements Disk {
  readonly maxOpenFiles: number = openFileLimit()
  readonly #direct = new DirectCalls()

  whileStarting<T>(start: () => Promise<T>): Promise<T> {
    return this.#direct.during(start)
  }

  async open(path: string, mode: OpenMode): Promise<DiskFile> {
    const flags = OPEN_FLAGS[mode]
    const permissions = mode === 'replace-private' ? 0o600 : 0o666
    const fd = await (this.#direct.shouldRunSync()
      ? callDirectly(this.#direct, 'open', path, () => fs.openSync(path, flags, permissions))
      : call<number>('open', path, (done) => fs.open(path, flags, permissions, done)))
    try {
      // The system has just read these attributes to open the file, so this does not wait for the disk.
      const stats = fs.fstatSync(fd)
      if (stats.isDirectory()) throw new DiskError('open', path, 'EISDIR')
      return new NodeFile(path, fd, stats.size, this.#direct)
    } catch (error) {
      await closeFd(path, fd)
      throw error instanceof DiskError ? error : diskError('open', path, error)
    }
  }

  async list(path: string): Promise<DiskEntry[]> {
    const entries = await (this.#direct.shouldRunSync()
      ? callDirectly(this.#direct, 'list', path, () => fs.readdirSync(path, { withFileTypes: true }))
      : call<fs.Dirent[]>('list', path, (done) => fs.readdir(path, { withFileTypes: true }, done)))
    const listed: DiskEntry[] = []
    for (const entry of entries) {
      const target = entry.isSymbolicLink() ? await this.stat(`${path}/${entry.name}`) : null
      listed.push({ name: entry.name, isDirectory: target?.isDirectory ?? entry.isDirectory() })
    }
    return listed.sort((a, b) => compareStrings(a.name, b.name))
  }

  async stat(path: string): Promise<DiskStat | null> {
    const stats = await nullIfMissing(
      this.#direct.shouldRunSync()
        ? callDirectly(this.#direct, 'stat', path, () => fs.statSync(path))
        : call<fs.Stats>('stat', path, (done) => fs.stat(path, done)),
    )
    if (stats === null) return null
    return { size: stats.size, isDirectory: stats.isDirectory(), modifiedMs: stats.mtimeMs }
  }

  async makeDir(path: string): Promise<void> {
    // Recursive fs.mkdir reports ENOENT on a read-only file system, and hangs on a path such as /proc/x.
    try {
      await makeOneDir(path)
    } catch (error) {
      const parent = dirname(path)
      if (!(error instanceof DiskError) || error.code !== 'ENOENT' || parent === path) throw error
      await this.makeDir(parent)
      await makeOneDir(path)
    }
  }

  async rename(from: string, to: string): Promise<void> {
    await call('rename', from, (done) => fs.rename(from, to, done))
  }

  async remove(path: string): Promise<void> {
    await nullIfMissing(call('remove', path, (done) => fs.unlink(path, done)))
  }

  async removeDir(path: string): Promise<void> {
    await call('removeDir', path, (done) => fs.rm(path, { recursive: true, force: true }, done))
  }

  async syncDir(path: string): Promise<void> {
    // Windows cannot open directories, and NTFS makes names durable by itself.
    if (process.platform === 'win32') return await call('syncDir', path, (done) => fs.access(path, done))
    const fd = await call<number>('syncDir', path, (done) =>
      fs.open(path, fs.constants.O_RDONLY | fs.constants.O_DIRECTORY, done),
    )
    try {
      await call('syncDir', path, (done) => fs.fsync(fd, done))
    } finally {
      await closeFd(path, fd)
    }
  }

  async space(path: string): Promise<{ totalBytes: number; freeBytes: number }> {
    const stats = await call<fs.StatsFs>('space', path, (done) => fs.statfs(path, done))
    return { totalBytes: stats.blocks * stats.bsize, freeBytes: stats.bavail * stats.bsize }
  }

  pageCacheId(path: string): Promise<string | null> {
    return pageCacheIdOf(path)
  }

  /**
   * On Linux this is an open-file-description lock. It conflicts with the lock that a JVM takes. It is not lost when
   * the process closes another descriptor of the same file.
   */
  async lock(path: string): Promise<DiskLock> {
    const locking = await loadFileLocking()
    const fd = await call<number>('lock', path, (done) => fs.open(path, OPEN_FLAGS.create, done))
    let acquired = false
    try {
      acquired = locking.tryLock(fd)
    } catch (error) {
      throw diskError('lock', path, error)
    } finally {
      if (!acquired) await closeFd(path, fd)
    }
    if (!acquired) throw new DiskError('lock', path, 'ELOCKED')
    let held = true
    return {
      release: async () => {
        if (!held) return
        held = false
        locking.unlock(fd)
        await closeFd(path, fd)
      },
    }
  }
}

/** The limit for this process, including connections. Infinity if the system has none. */
function openFileLimit(): number {
  if (process.platform === 'win32') return Infinity
  // Node raises its soft limit at startup, and macOS allows at least OPEN_MAX.
  if (process.platform === 'darwin') return 10_240
  if (process.platform !== 'linux') return 1024
  try {
    const limit = /^Max open files\s+(\d+)/m.exec(fs.readFileSync('/proc/self/limits', 'latin1'))
    return limit === null ? Infinity : Number(limit[1])
  } catch {
    // Without /proc, assume the usual limit.
    return 1024
  }
}

const { O_RDONLY, O_RDWR, O_CREAT, O_TRUNC } = fs.constants

const OPEN_FLAGS: Readonly<Record<OpenMode, number>> = {
  read: O_RDONLY,
  write: O_RDWR,
  create: O_RDWR | O_CREAT,
  replace: O_RDWR | O_CREAT | O_TRUNC,
  'replace-private': O_RDWR | O_CREAT | O_TRUNC,
}

const MAX_DIRECT_READ_BYTES = 256 * 1024

class NodeFile implements DiskFile {
  readonly path: string
  readonly openedSize: number
  readonly #fd: number
  readonly #direct: DirectCalls
  /** null until the first write or flush. */
  #earlyFlush: EarlyFlush | null = null
  /** `close` waits for these calls. Otherwise they could hit another file that reuses the descriptor. */
  #activeCalls = 0
  #closed: Promise<void> | null = null
  #onIdle: (() => void) | null = null

  constructor(path: string, fd: number, size: number, direct: DirectCalls) {
    this.path = path
    this.#fd = fd
    this.openedSize = size
    this.#direct = direct
  }

  async write(chunks: readonly Uint8Array[], position: number): Promise<void> {
    let rest = chunks.filter((chunk) => chunk.length > 0)
    let writePosition = position
    while (rest.length > 0) {
      const written = await this.#call<number>('write', (done) =>
        rest.length === 1
          ? fs.write(this.#fd, rest[0]!, 0, rest[0]!.length, writePosition, done)
          : fs.writev(this.#fd, rest, writePosition, done),
      )
      // A call may write fewer bytes than requested without an error, for example on a full disk or after a signal.
      if (written === 0) throw new DiskError('write', this.path, 'EIO')
      writePosition += written
      rest = skipBytes(rest, written)
    }
    if (this.#closed === null) this.#flusher().recordWrite(writePosition - position)
  }

  async read(target: Uint8Array, position: number): Promise<number> {
    let filled = 0
    do {
      const length = await this.#readOnce(target, filled, position + filled)
      if (length === 0) break
      filled += length
    } while (filled < target.length)
    return filled
  }

  async truncate(size: number): Promise<void> {
    await this.#call('truncate', (done) => fs.ftruncate(this.#fd, size, done))
  }

  sync(): Promise<void> {
    return this.#flusher().flush()
  }

  close(): Promise<void> {
    this.#closed ??= this.#closeWhenIdle()
    return this.#closed
  }

  #flusher(): EarlyFlush {
    this.#earlyFlush ??= new EarlyFlush(() => this.#call('sync', (done) => fs.fdatasync(this.#fd, done)))
    return this.#earlyFlush
  }

  #readOnce(target: Uint8Array, from: number, position: number): Promise<number> {
    const length = target.length - from
    if (this.#closed === null && length <= MAX_DIRECT_READ_BYTES && this.#direct.shouldRunSync()) {
      return callDirectly(this.#direct, 'read', this.path, () => fs.readSync(this.#fd, target, from, length, position))
    }
    return this.#call<number>('read', (done) => fs.read(this.#fd, target, from, length, position, done))
  }

  async #closeWhenIdle(): Promise<void> {
    if (this.#activeCalls > 0) {
      await new Promise<void>((resolve) => {
        this.#onIdle = resolve
      })
    }
    await (this.#direct.shouldRunSync()
      ? callDirectly(this.#direct, 'close', this.path, () => fs.closeSync(this.#fd))
      : closeFd(this.path, this.#fd))
    await this.#earlyFlush?.settle()
  }

  async #call<T>(operation: string, start: (done: FsCallback<T>) => void): Promise<T> {
    if (this.#closed !== null) throw new DiskError(operation, this.path, 'EBADF')
    this.#activeCalls++
    try {
      return await call(operation, this.path, start)
    } finally {
      this.#activeCalls--
      if (this.#activeCalls === 0) this.#onIdle?.()
    }
  }
}

type FsCallback<T> = (error: NodeJS.ErrnoException | null, value?: T) => void

function call<T = void>(operation: string, path: string, start: (done: FsCallback<T>) => void): Promise<T> {
  return new Promise((resolve, reject) => {
    start((error, value) => {
      if (error === null || error === undefined) resolve(value as T)
      else reject(diskError(operation, path, error))
    })
  })
}

function callDirectly<T>(direct: DirectCalls, operation: string, path: string, run: () => T): Promise<T> {
  try {
    return Promise.resolve(direct.run(run))
  } catch (error) {
    return Promise.reject(diskError(operation, path, error))
  }
}

function diskError(operation: string, path: string, error: unknown): DiskError {
  const code = (error as NodeJS.ErrnoException).code ?? 'EUNKNOWN'
  return new DiskError(operation, path, code, error)
}

/** Creates an owner-only directory unless it exists. Its parent must exist. */
async function makeOneDir(path: string): Promise<void> {
  try {
    await call('makeDir', path, (done) => fs.mkdir(path, 0o700, done))
  } catch (error) {
    const stats = await nullIfMissing(call<fs.Stats>('stat', path, (done) => fs.stat(path, done)))
    if (stats?.isDirectory() !== true) throw error
  }
}

async function nullIfMissing<T>(work: Promise<T>): Promise<T | null> {
  try {
    return await work
  } catch (error) {
    if (error instanceof DiskError && (error.code === 'ENOENT' || error.code === 'ENOTDIR')) return null
    throw error
  }
}

async function closeFd(path: string, fd: number): Promise<void> {
  await call('close', path, (done) => fs.close(fd, done))
}

/** The chunks without their first `count` bytes. */
function skipBytes(chunks: readonly Uint8Array[], count: number): Uint8Array[] {
  let skip = count
  let index = 0
  while (index < chunks.length && skip >= chunks[index]!.length) skip -= chunks[index++]!.length
  const rest = chunks.slice(index)
  if (skip > 0) rest[0] = rest[0]!.subarray(skip)
  return rest
}
