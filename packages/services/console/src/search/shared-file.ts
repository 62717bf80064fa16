/**
 * Brings the bytes of a job to the idle process, in a file that exists only in memory. A thread of libuv writes it. With a pipe, the broker's main thread
 * would copy the bytes, and producers would wait meanwhile.
 */
import { randomUUID } from 'node:crypto'
import { closeSync, openSync, readSync, unlinkSync, writev } from 'node:fs'
import { promisify } from 'node:util'
import { type BytesLike, lengthOf } from '@ottla/protocol'

/** Containers often have little room in /dev/shm. */
export const MAX_FILE_BYTES: number = 2 * 1024 * 1024
const STANDARD_INPUT = 0

const writeChunks = promisify(writev)

export class SharedFile {
  /** The idle process gets this as its standard input. */
  readonly fd: number
  #writing: Promise<unknown> = Promise.resolve()

  /** The file loses its name at once. So no other user can open it, and Linux frees it when both processes have ended. */
  constructor() {
    const path = `/dev/shm/ottla-search-${randomUUID()}`
    this.fd = openSync(path, 'wx+', 0o600)
    unlinkSync(path)
  }

  /** Overwrites the beginning of the file. Only one write may run at a time. */
  async write(bytes: BytesLike): Promise<void> {
    const writing = writeChunks(this.fd, Buffer.isBuffer(bytes) ? [bytes] : bytes, 0)
    this.#writing = writing.catch(() => {})
    if ((await writing).bytesWritten < lengthOf(bytes)) throw new Error('/dev/shm is full')
  }

  /** Waits for the write that is running. Otherwise a log file could get the same descriptor, and the write would damage that file. */
  close(): void {
    void this.#writing.then(() => closeSync(this.fd))
  }
}

let memory: Buffer | null = null

/** For the idle process. The bytes are valid until the next call. */
export function readSharedFile(size: number): Buffer {
  memory ??= Buffer.allocUnsafeSlow(MAX_FILE_BYTES)
  return memory.subarray(0, readSync(STANDARD_INPUT, memory, 0, size, 0))
}
