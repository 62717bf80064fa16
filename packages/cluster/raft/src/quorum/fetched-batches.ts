/** Reads the batches that a leader has sent. */
import {
  batchBaseOffset,
  batchError,
  batchLeaderEpoch,
  batchMagic,
  batchNextOffset,
  ControlRecordType,
  decodeMessage,
  isControlBatch,
  KRaftVersionRecordType,
  nextBatch,
  readControlRecordType,
  readRecords,
  VotersRecordType,
} from '@ottla/protocol'
import type { ControlEntry } from './interface.ts'
import { voterSetOf } from './voter-set.ts'

interface FetchedBatch {
  readonly endOffset: number
  readonly epoch: number
  readonly control: readonly ControlEntry[]
}

interface FetchedBatches {
  readonly batches: readonly FetchedBatch[]
  /** The valid batches. Later bytes are ignored. */
  readonly records: Buffer
  /** The reason why the other batches are invalid, or null. An incomplete batch at the end is not an error. */
  readonly problem: string | null
}

/**
 * Returns the batches that continue a log with this `end`, up to the first one that is damaged or has a wrong offset.
 * `maxEpoch` is the epoch of the leader that sent them.
 */
export function readFetchedBatches(
  records: Buffer,
  end: { readonly endOffset: number; readonly lastEpoch: number },
  maxEpoch: number,
): FetchedBatches {
  const batches: FetchedBatch[] = []
  let expected = end.endOffset
  let epoch = end.lastEpoch
  let at = 0
  let problem: string | null = null
  while (problem === null) {
    const size = nextBatch(records, at)
    if (size <= 0) {
      if (size < 0) problem = 'the bytes are no batch'
      break
    }
    problem = problemOf(records, at, expected, epoch, maxEpoch)
    if (problem !== null) break
    const control = controlOf(records, at)
    if (control === null) {
      problem = 'the control batch cannot be read'
      break
    }
    expected = batchNextOffset(records, at)
    epoch = batchLeaderEpoch(records, at)
    batches.push({ endOffset: expected, epoch, control })
    at += size
  }
  return { batches, records: records.subarray(0, at), problem }
}

function problemOf(records: Buffer, at: number, expected: number, minEpoch: number, maxEpoch: number): string | null {
  if (batchMagic(records, at) !== 2) return 'the batch is of an old format'
  const error = batchError(records, at)
  if (error !== null) return error
  const baseOffset = batchBaseOffset(records, at)
  if (baseOffset !== expected) return `the batch begins at offset ${baseOffset}, expected ${expected}`
  const epoch = batchLeaderEpoch(records, at)
  if (epoch >= minEpoch && epoch <= maxEpoch) return null
  return `the batch is of epoch ${epoch}, but the log has reached ${minEpoch} and the leader ${maxEpoch}`
}

/** Returns null if the batch cannot be read. */
function controlOf(buffer: Buffer, at: number): ControlEntry[] | null {
  if (!isControlBatch(buffer, at)) return []
  const { records } = readRecords(buffer, at)
  if (records === null) return null
  const entries: ControlEntry[] = []
  for (const { key, value, offset } of records) {
    const type = readControlRecordType(key)
    if (value === null) continue
    if (type === ControlRecordType.KRAFT_VERSION) {
      const { kRaftVersion } = decodeMessage(KRaftVersionRecordType, value, 0)
      entries.push({ offset, kraftVersion: kRaftVersion, voters: null })
    } else if (type === ControlRecordType.KRAFT_VOTERS) {
      entries.push({ offset, kraftVersion: null, voters: voterSetOf(decodeMessage(VotersRecordType, value, 0)) })
    }
  }
  return entries
}
