/**
 * The file operations that Ottla uses. Paths are absolute or relative to the process, with `/` between names.
 *
 * A power failure may lose bytes written after the last `DiskFile.sync`, and directory changes (create, rename, remove)
 * after the last `syncDir` of their directory. If only the process dies, everything that was written survives.
 */
export interface Disk {
  /**
   * `read`: the file must exist. `write`: it must exist; opened for reading and writing. `create`: opened for reading
   * and writing; a missing file is created, an existing one keeps its content. `replace`: opened for reading and
   * writing, and emptied. `replace-private`: likewise, but only the owner can access a new file.
   */
  open(path: string, mode: OpenMode): Promise<DiskFile>
  /** Entries of a directory, sorted by name (code units). Throws DiskError ENOENT if the directory is missing. */
  list(path: string): Promise<DiskEntry[]>
  /** null if the path does not exist. Follows symbolic links. */
  stat(path: string): Promise<DiskStat | null>
  /** Also creates missing parents. */
  makeDir(path: string): Promise<void>
  /**
   * Atomic. Replaces a file that already has the new name. Windows refuses to replace an open file, and to rename a
   * directory that contains one, so close those files first.
   */
  rename(from: string, to: string): Promise<void>
  /** Removes a file. Does nothing if it is missing. */
  remove(path: string): Promise<void>
  /** Removes a directory with its content, or a symbolic link without its target. Does nothing if it is missing. */
  removeDir(path: string): Promise<void>
  /** Makes a directory's entries durable (fsync). */
  syncDir(path: string): Promise<void>
  /** The size and the free space of the file system that holds `path`, in bytes. */
  space(path: string): Promise<{ totalBytes: number; freeBytes: number }>
  /**
   * Takes an exclusive lock on a file for this process, and creates the file if it is missing. Java's FileChannel.lock
   * takes the same lock, so Apache Kafka and Ottla cannot use one directory together. Throws DiskError ELOCKED if
   * another process has the lock.
   */
  lock(path: string): Promise<DiskLock>
  /**
   * Identifies the page cache that holds the unflushed writes below `path`. While the id stays the same, neither a
   * reboot nor an unmount can have dropped them. null if it is unknown, which proves nothing. Never rejects.
   */
  pageCacheId?(path: string): Promise<string | null>
  /**
   * How many files, directories and connections the process may have open together. Opening one more throws DiskError
   * EMFILE. Omitted: no limit. `BoundedDisk` keeps a program below this limit.
   */
  readonly maxOpenFiles?: number
  /** True if names are known to be case-sensitive everywhere. Otherwise it depends on the volume, and callers probe. */
  readonly isAlwaysCaseSensitive?: boolean
  /** Runs node startup. No client is waiting yet, so the disk may briefly block the event loop to speed it up. */
  whileStarting?<T>(start: () => Promise<T>): Promise<T>
}

export type OpenMode = 'read' | 'write' | 'create' | 'replace' | 'replace-private'

export interface DiskFile {
  readonly path: string
  /** The size in bytes when the file was opened. It does not change when the caller writes. */
  readonly openedSize: number
  /** Writes the chunks contiguously at `position`. Resolves only once every byte is written. */
  write(chunks: readonly Uint8Array[], position: number): Promise<void>
  /**
   * Fills `target` from `position`. Returns the number of bytes read. It is smaller than `target` only at the end of
   * the file.
   */
  read(target: Uint8Array, position: number): Promise<number>
  truncate(size: number): Promise<void>
  /** Calls fdatasync. Do not retry after a failure: the kernel may have dropped the unwritten data. */
  sync(): Promise<void>
  /** Idempotent. */
  close(): Promise<void>
}

export interface DiskEntry {
  readonly name: string
  /** Also true for a symbolic link to a directory. */
  readonly isDirectory: boolean
}

export interface DiskStat {
  readonly size: number
  readonly isDirectory: boolean
  /** Milliseconds since the epoch. */
  readonly modifiedMs: number
}

export interface DiskLock {
  release(): Promise<void>
}

/** The operating system refused an operation on a path. `code` is the errno's name (ENOSPC, EIO, ENOENT, ...). */
export class DiskError extends Error {
  override name = 'DiskError'
  readonly operation: string
  readonly path: string
  readonly code: string
  constructor(operation: string, path: string, code: string, cause?: unknown) {
    super(`${operation} ${path}: ${code}`, cause === undefined ? undefined : { cause })
    this.operation = operation
    this.path = path
    this.code = code
  }
}

/** The whole content of a file, or null if it is missing. For small files: checkpoints, properties, snapshots. */
export async function readWhole(disk: Disk, path: string): Promise<Buffer | null> {
  return (await disk.stat(path)) === null ? null : await readExisting(disk, path)
}

/** Like `readWhole`, for a file that is known to exist. It saves one call. */
export async function readExisting(disk: Disk, path: string): Promise<Buffer> {
  const file = await disk.open(path, 'read')
  try {
    const bytes = Buffer.alloc(file.openedSize)
    return bytes.length === 0 ? bytes : bytes.subarray(0, await file.read(bytes, 0))
  } finally {
    await file.close()
  }
}

/**
 * Replaces a file. After a crash the file has the old or the new content, never a mixture. It writes a temporary file
 * in the same directory, syncs it, renames it, and syncs the directory.
 */
export async function replaceWhole(
  disk: Disk,
  path: string,
  content: Uint8Array,
  mode: 'replace' | 'replace-private' = 'replace',
): Promise<void> {
  const temporary = `${path}.tmp`
  const file = await disk.open(temporary, mode)
  try {
    if (content.length > 0) await file.write([content], 0)
    await file.sync()
  } finally {
    await file.close()
  }
  await disk.rename(temporary, path)
  await disk.syncDir(parentOf(path))
}

/** `a/b/c` -> `a/b`; `c` -> `.`; `/c` -> `/`. */
export function parentOf(path: string): string {
  const cut = path.lastIndexOf('/')
  if (cut < 0) return '.'
  return cut === 0 ? '/' : path.slice(0, cut)
}
