/** A position in a log file, with what is needed to recognize that file after a rotation. */
import type { FileHandle } from 'node:fs/promises'
import { crc32 } from 'node:zlib'
import type { Fields } from '../../data/values.ts'

const SAMPLE_BYTES = 1024
const LINE_ENDS: readonly (number | undefined)[] = [0x0a, 0x0d]

/** Apache Kafka's connector and the REST API store only a position. */
export interface Mark {
  readonly position: number
  /** A checksum of the file's first bytes, and of those before the position. */
  readonly checksum?: number
  /** When the file had last been modified. Files that were rotated earlier are older. */
  readonly modifiedMs?: number
  /** The position in the file that this one has replaced, to which old workers may still write. */
  readonly previous?: Mark | undefined
}

export function parseMark(offset: Fields | null): Mark {
  const { position = 0, ottla_checksum: checksum, ottla_modified_ms: modifiedMs } = offset ?? {}
  if (checksum === undefined) return { position: Number(position) }
  const { ottla_previous_position: previousPosition, ottla_previous_checksum: previousChecksum } = offset!
  return {
    position: Number(position),
    checksum: Number(checksum),
    modifiedMs: Number(modifiedMs),
    previous:
      previousPosition === undefined
        ? undefined
        : { position: Number(previousPosition), checksum: Number(previousChecksum) },
  }
}

export function offsetOfMark({ position, checksum, modifiedMs, previous }: Mark): Fields {
  return {
    position,
    ottla_checksum: checksum,
    ottla_modified_ms: modifiedMs,
    ...(previous && { ottla_previous_position: previous.position, ottla_previous_checksum: previous.checksum }),
  }
}

export async function readAt(handle: FileHandle, position: number, length: number): Promise<Buffer> {
  const { buffer, bytesRead } = await handle.read(Buffer.allocUnsafe(length), 0, length, position)
  return buffer.subarray(0, bytesRead)
}

export class Cursor {
  position = 0
  modifiedMs = 0
  previous: Cursor | null = null
  #head: Buffer = Buffer.alloc(0)
  #tail: Buffer = Buffer.alloc(0)

  /** Resolves to null if the mark was not taken from this file, or from a copy of it. */
  static async at(handle: FileHandle, { position, checksum }: Mark): Promise<Cursor | null> {
    const cursor = new Cursor()
    const length = Math.min(position, SAMPLE_BYTES)
    cursor.position = position
    cursor.#head = await readAt(handle, 0, length)
    cursor.#tail = await readAt(handle, position - length, length)
    if (cursor.#tail.length < length) return null
    const isSame = checksum === undefined ? LINE_ENDS.includes(cursor.#tail.at(-1)) : cursor.mark.checksum === checksum
    return isSame || position === 0 ? cursor : null
  }

  /** True if no text precedes the position. */
  get isAtStart(): boolean {
    return this.#tail.every((byte) => byte === 0)
  }

  get mark(): Mark {
    const { position, modifiedMs, previous } = this
    return { position, checksum: crc32(this.#tail, crc32(this.#head)), modifiedMs, previous: previous?.mark }
  }

  /** The checksum covers the bytes that were really read, because the file may have been truncated since. */
  advance(bytes: Buffer): void {
    this.position += bytes.length
    this.#head = Buffer.concat([this.#head, bytes.subarray(0, SAMPLE_BYTES - this.#head.length)])
    this.#tail = Buffer.concat([this.#tail, bytes.subarray(-SAMPLE_BYTES)]).subarray(-SAMPLE_BYTES)
  }
}
