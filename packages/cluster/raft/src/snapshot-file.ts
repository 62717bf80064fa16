/**
 * The bytes of a snapshot: a header batch, batches of records, and a footer batch. Offsets inside begin at 0. KIP-630.
 */
import {
  batchError,
  batchLastOffset,
  decodeMetadataRecord,
  isControlBatch,
  type MetadataRecord,
  readRecords,
} from '@ottla/protocol'
import {
  batchPositions,
  type ControlState,
  type DynamicQuorum,
  metadataBatch,
  newControlState,
  readControlBatch,
  snapshotFooterBatch,
  snapshotHeaderBatch,
} from './control-batches.ts'
import { DamagedMetadataError } from './errors.ts'

/** The maximum number of records in a batch. It limits the memory that a reader needs. */
const MAX_BATCH_RECORDS = 1024

/** The end offset (exclusive) and the epoch of the last record that the snapshot replaces. */
export interface SnapshotId {
  readonly offset: number
  readonly epoch: number
}

/** The snapshot that formatting writes. It contains only the voters and replaces no records. */
export const BOOTSTRAP_SNAPSHOT_ID: SnapshotId = { offset: 0, epoch: 0 }

const SUFFIX = '.checkpoint'
const FILE_NAME_PATTERN = /^(\d{20})-(\d{10})\.checkpoint$/

export function snapshotFileName({ offset, epoch }: SnapshotId): string {
  return `${String(offset).padStart(20, '0')}-${String(epoch).padStart(10, '0')}${SUFFIX}`
}

/** null if this is not the name of a complete snapshot. */
export function parseSnapshotId(fileName: string): SnapshotId | null {
  const match = FILE_NAME_PATTERN.exec(fileName)
  return match === null ? null : { offset: Number(match[1]), epoch: Number(match[2]) }
}

export interface SnapshotContent {
  readonly epoch: number
  readonly lastContainedLogTimeMs: number
  readonly quorum: DynamicQuorum | null
  readonly records: readonly MetadataRecord[]
}

/** The parts of the file, in order. */
export function* encodeSnapshot(content: SnapshotContent, now: () => number): Generator<Buffer> {
  const { epoch: leaderEpoch, lastContainedLogTimeMs, quorum, records } = content
  let baseOffset = 0
  const nextPosition = (): { baseOffset: number; leaderEpoch: number; timestampMs: number } => ({
    baseOffset,
    leaderEpoch,
    timestampMs: now(),
  })
  yield snapshotHeaderBatch(nextPosition(), lastContainedLogTimeMs, quorum)
  baseOffset += quorum === null ? 1 : 3
  for (let at = 0; at < records.length; at += MAX_BATCH_RECORDS) {
    const part = records.slice(at, at + MAX_BATCH_RECORDS)
    yield metadataBatch(nextPosition(), part)
    baseOffset += part.length
  }
  yield snapshotFooterBatch(nextPosition())
}

export interface DecodedSnapshot {
  readonly control: ControlState
  readonly lastContainedLogTimeMs: number
  readonly records: MetadataRecord[]
}

/** Throws DamagedMetadataError if the file is incomplete or a batch is damaged. */
export function decodeSnapshot(file: Buffer, source: string): DecodedSnapshot {
  const control = newControlState()
  const records: MetadataRecord[] = []
  let nextOffset = 0
  for (const at of batchPositions(file, source)) {
    const problem = batchError(file, at)
    if (problem !== null) throw new DamagedMetadataError(`${source}: batch at position ${at}: ${problem}`)
    if (control.hasFooter) throw new DamagedMetadataError(`${source}: unexpected data after the footer`)
    if (isControlBatch(file, at)) readControlBatch(control, file, at, source)
    else readMetadataBatch(file, at, source, records)
    if (control.header === null) throw new DamagedMetadataError(`${source}: the header is missing`)
    nextOffset = batchLastOffset(file, at) + 1
  }
  if (control.header === null || !control.hasFooter) {
    throw new DamagedMetadataError(`${source}: the snapshot ends at ${nextOffset} without a footer`)
  }
  return { control, lastContainedLogTimeMs: control.header.lastContainedLogTimestamp, records }
}

/** Adds the metadata records of a batch to `into`. Throws DamagedMetadataError. */
export function readMetadataBatch(buffer: Buffer, position: number, source: string, into: MetadataRecord[]): void {
  const { error, records } = readRecords(buffer, position)
  if (error !== null) throw new DamagedMetadataError(`${source}: ${error}`)
  for (const { offset, value } of records) {
    if (value === null) throw new DamagedMetadataError(`${source}: the record at offset ${offset} has no value`)
    try {
      into.push(decodeMetadataRecord(value))
    } catch (cause) {
      throw new DamagedMetadataError(`${source}: offset ${offset}: ${(cause as Error).message}`, { cause })
    }
  }
}
