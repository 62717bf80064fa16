/** The flushed metadata of a node, read from its simulated disk. */

import { pushAll } from '@ottla/base/arrays'
import type { SimDisk } from '@ottla/io-sim'
import { isControlBatch } from '@ottla/protocol'
import { METADATA_LOG_DIR, parseSnapshotId } from '@ottla/raft'
import {
  type ControlEntry,
  type ElectionState,
  readFetchedBatches,
  type StoredBatch,
  type WatchedDisk,
} from '@ottla/raft/simulation'
import { LogOnDisk } from '../log-on-disk.ts'
import { LOG_DIR } from '../node-process.ts'
import { digestOfSnapshot } from './replayed-metadata.ts'

const METADATA_DIR = `${LOG_DIR}/${METADATA_LOG_DIR}`

export class MetadataDisk implements WatchedDisk {
  readonly #disk: SimDisk
  readonly #log: LogOnDisk
  readonly #snapshots = new Map<string, number>()
  /** The control records of the first `count` batches. */
  #read: { batches: readonly StoredBatch[]; count: number; control: ControlEntry[] } = {
    batches: [],
    count: 0,
    control: [],
  }

  constructor(disk: SimDisk) {
    this.#disk = disk
    this.#log = new LogOnDisk(disk, METADATA_DIR)
  }

  get election(): ElectionState | null {
    const bytes = this.#disk.peekDurable(`${METADATA_DIR}/quorum-state`)
    if (bytes === null || bytes.length === 0) return null
    const { leaderId, leaderEpoch, votedId, votedDirectoryId } = JSON.parse(bytes.toString()) as {
      readonly leaderId: number
      readonly leaderEpoch: number
      readonly votedId: number
      readonly votedDirectoryId: string
    }
    const voted = votedId < 0 ? null : { id: votedId, directoryId: votedDirectoryId }
    return { epoch: leaderEpoch, leaderId, voted }
  }

  get startOffset(): number {
    this.#log.read()
    return this.#log.startOffset
  }

  get flushedOffset(): number {
    this.#log.read()
    return this.#log.endOffset
  }

  get batches(): readonly StoredBatch[] {
    return this.#log.read()
  }

  get control(): readonly ControlEntry[] {
    const { batches } = this
    if (batches !== this.#read.batches) this.#read = { batches, count: 0, control: [] }
    const read = this.#read
    for (; read.count < batches.length; read.count++) {
      const { baseOffset, bytes } = batches[read.count]!
      if (!isControlBatch(bytes, 0)) continue
      const stored = readFetchedBatches(bytes, { endOffset: baseOffset, lastEpoch: 0 }, Infinity)
      pushAll(read.control, stored.batches[0]!.control)
    }
    return read.control
  }

  get snapshots(): readonly { readonly offset: number; readonly digest: number }[] {
    if (this.#disk.tree.find(METADATA_DIR) === null) return []
    return [...this.#disk.tree.dir('list', METADATA_DIR).entries.keys()].flatMap((name) => {
      const id = parseSnapshotId(name)
      if (id === null) return []
      const digest =
        this.#snapshots.get(name) ?? digestOfSnapshot(this.#disk.peekDurable(`${METADATA_DIR}/${name}`)!, name)
      this.#snapshots.set(name, digest)
      return [{ offset: id.offset, digest }]
    })
  }
}
