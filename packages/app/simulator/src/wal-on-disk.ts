/** The flushed entries of a write-ahead log, read from the simulated disk without the node's recovery code. */

import { maxOf } from '@ottla/base/arrays'
import type { SimDisk } from '@ottla/io-sim'
import { WAL_DIR } from '@ottla/log'
import { decodeWalFile, parseMarkerFileName, type WalEntry } from '@ottla/log/simulation'

interface ReadFile {
  end: number
  readonly byMarker: Map<number, WalEntry[]>
}

export class WalOnDisk {
  readonly #disk: SimDisk
  readonly #dir: string
  #files = new Map<string, ReadFile>()
  /** The version of the disk at the last read. */
  #version = -1

  constructor(disk: SimDisk, logDir: string) {
    this.#disk = disk
    this.#dir = `${logDir}/${WAL_DIR}`
  }

  /** Extends `flushed`, the durable bytes of a segment file from `position` on, by the entries that continue them. */
  extend(partitionDir: string, segment: string, position: number, flushed: Buffer): Buffer {
    const marker = namesIn(this.#disk, partitionDir)
      .map(parseMarkerFileName)
      .find((found) => found?.baseOffset === Number.parseInt(segment, 10))
    if (marker == null) return flushed
    this.#readNewEntries()
    const entries = [...this.#files.values()]
      .flatMap(({ byMarker }) => byMarker.get(marker.id) ?? [])
      .filter((entry) => entry.position + entry.length > position)
    const ends = entries.map((entry) => entry.position + entry.length - position)
    const bytes = Buffer.concat([flushed], Math.max(flushed.length, maxOf(ends)))
    for (const entry of entries) {
      entry.chunks[0]!.copy(bytes, Math.max(0, entry.position - position), Math.max(0, position - entry.position))
    }
    return bytes
  }

  #readNewEntries(): void {
    const { version } = this.#disk.durability
    if (version === this.#version) return
    this.#version = version
    const known = this.#files
    this.#files = new Map()
    for (const name of namesIn(this.#disk, this.#dir)) {
      const file = known.get(name) ?? { end: 0, byMarker: new Map<number, WalEntry[]>() }
      const rest = this.#disk.peekDurable(`${this.#dir}/${name}`, file.end)!
      const { entries, end } = decodeWalFile(rest, Number.parseInt(name, 10) + file.end)
      for (const entry of entries) {
        if (!file.byMarker.has(entry.markerId)) file.byMarker.set(entry.markerId, [])
        file.byMarker.get(entry.markerId)!.push(entry)
      }
      file.end += end
      this.#files.set(name, file)
    }
  }
}

/** Sorted. Empty if the directory is missing. */
export function namesIn({ tree }: SimDisk, dir: string): string[] {
  return tree.find(dir) === null ? [] : [...tree.dir('list', dir).entries.keys()].sort()
}
