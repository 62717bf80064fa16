/** The disk of a simulated node. It knows which data is flushed, and so survives a crash. */
import { assert, crc32c } from '@ottla/base'
import { BatchBuilder, batchBaseOffset, batchSizeInBytes } from '@ottla/protocol'
import { controlBatch } from './control-batch.ts'
import { readFetchedBatches } from './fetched-batches.ts'
import type {
  ControlEntry,
  ControlRecord,
  ElectionState,
  RecordsToRead,
  SizedSnapshot,
  StoredQuorum,
  VoterSet,
} from './interface.ts'
import type { StoredBatch } from './invariants.ts'

interface BatchWithControl extends StoredBatch {
  readonly control: readonly ControlEntry[]
}

/** The content of a snapshot. Instead of the metadata, it has a digest of all records that it replaces. */
export interface SnapshotContent {
  readonly offset: number
  readonly epoch: number
  readonly digest: number
  readonly kraftVersion: number
  readonly voters: VoterSet | null
}

export class NodeDisk {
  election: ElectionState | null = null
  batches: BatchWithControl[] = []
  flushedOffset = 0
  startOffset = 0
  snapshots: SnapshotContent[] = []
  #part: Buffer = Buffer.alloc(0)

  get endOffset(): number {
    return this.batches.at(-1)?.endOffset ?? this.startOffset
  }

  appendBytes(bytes: Buffer): void {
    for (let at = 0; at < bytes.length; at += batchSizeInBytes(bytes, at)) {
      const batch = bytes.subarray(at, at + batchSizeInBytes(bytes, at))
      const baseOffset = batchBaseOffset(batch, 0)
      assert(baseOffset === this.endOffset, `a batch at ${baseOffset} goes to the end of the log, ${this.endOffset}`)
      const [read] = readFetchedBatches(batch, { endOffset: baseOffset, lastEpoch: 0 }, Infinity).batches
      assert(read !== undefined, 'what is appended can be read')
      this.batches.push({ ...read, baseOffset, bytes: batch })
    }
  }

  appendControl(epoch: number, records: readonly ControlRecord[]): void {
    this.appendBytes(controlBatch({ baseOffset: this.endOffset, leaderEpoch: epoch, timestampMs: 0 }, records))
  }

  appendValues(epoch: number, values: readonly string[]): void {
    const builder = new BatchBuilder({ baseOffset: this.endOffset, leaderEpoch: epoch })
    for (const value of values) builder.append(0, null, Buffer.from(value))
    this.appendBytes(builder.build())
  }

  truncate(offset: number): void {
    this.batches = this.batches.filter(({ baseOffset }) => baseOffset < offset)
    assert(this.endOffset === offset, 'a log is cut between batches')
    this.flushedOffset = Math.min(this.flushedOffset, offset)
  }

  /** The power fails. By chance, the first `kept` unflushed batches survive. */
  crash(kept = 0): void {
    const flushed = this.batches.filter(({ endOffset }) => endOffset <= this.flushedOffset)
    this.batches = this.batches.slice(0, flushed.length + kept)
    this.flushedOffset = this.endOffset
    this.#part = Buffer.alloc(0)
  }

  /** The snapshot replaces all records below `offset`. This must be the end of a batch. */
  takeSnapshot(offset: number, digest: number): void {
    const epoch = this.batches.find(({ endOffset }) => endOffset === offset)!.epoch
    const control = this.control.filter((entry) => entry.offset < offset)
    const kraftVersion = control.findLast((entry) => entry.kraftVersion !== null)?.kraftVersion ?? 0
    const voters = control.findLast((entry) => entry.voters !== null)?.voters ?? null
    this.snapshots.push({ offset, epoch, digest, kraftVersion, voters })
  }

  /** Keeps only the newest snapshot, and removes the log before it. */
  clean(): void {
    this.snapshots = this.snapshots.slice(-1)
    const [oldest] = this.snapshots
    if (oldest === undefined) return
    this.batches = this.batches.filter(({ endOffset }) => endOffset > oldest.offset)
    this.startOffset = oldest.offset
  }

  writeSnapshot(position: number, bytes: Buffer): void {
    this.#part = Buffer.concat([this.#part.subarray(0, position), bytes])
  }

  installSnapshot(): SnapshotContent {
    const content = JSON.parse(this.#part.toString()) as SnapshotContent
    this.snapshots = [content]
    this.batches = []
    this.startOffset = content.offset
    this.flushedOffset = content.offset
    return content
  }

  read(records: RecordsToRead, oneBatch = false): Buffer {
    if (records.from === 'snapshot') {
      const { id, position, maxBytes } = records
      const snapshot = this.snapshots.find(({ offset, epoch }) => offset === id.offset && epoch === id.epoch)
      assert(snapshot !== undefined, 'the machine names snapshots that are there')
      return Buffer.from(JSON.stringify(snapshot)).subarray(position, position + maxBytes)
    }
    const { offset, endOffset } = records
    const batches = this.batches.filter((one) => one.endOffset > offset && one.endOffset <= endOffset)
    return Buffer.concat(batches.slice(0, oneBatch ? 1 : undefined).map(({ bytes }) => bytes))
  }

  get control(): ControlEntry[] {
    const newest = this.snapshots.at(-1)
    const entries = newest === undefined ? [] : [controlOf(newest)]
    const behind = this.batches.filter(({ baseOffset }) => baseOffset >= (newest?.offset ?? 0))
    return [...entries, ...behind.flatMap(({ control }) => control)]
  }

  get sizedSnapshots(): SizedSnapshot[] {
    return this.snapshots.map(sized)
  }

  stored(): StoredQuorum {
    const epochs = this.batches
      .filter(({ epoch }, at) => epoch !== this.batches[at - 1]?.epoch)
      .map(({ epoch, baseOffset }) => ({ epoch, startOffset: baseOffset }))
    const { election, startOffset, endOffset, sizedSnapshots: snapshots, control } = this
    return { election, startOffset, endOffset, epochs, snapshots, control }
  }
}

export function sized(content: SnapshotContent): SizedSnapshot {
  return { offset: content.offset, epoch: content.epoch, sizeInBytes: JSON.stringify(content).length }
}

export function controlOf({ offset, kraftVersion, voters }: SnapshotContent): ControlEntry {
  return { offset: offset - 1, kraftVersion, voters }
}

export function digestOf(batch: StoredBatch, before: number): number {
  return crc32c(batch.bytes, 0, batch.bytes.length, before)
}
