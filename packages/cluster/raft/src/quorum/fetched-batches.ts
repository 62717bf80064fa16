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
  let expectedOffset = end.endOffset
  let epoch = end.lastEpoch
  let position = 0
  let problem: string | null = null
  while (problem === null) {
    const size = nextBatch(records, position)
    if (size <= 0) {
      if (size < 0) problem = 'the data is not a valid batch'
      break
    }
    problem = validateBatch(records, position, expectedOffset, epoch, maxEpoch)
    if (problem !== null) break
    const control = readControlEntries(records, position)
    if (control === null) {
      problem = 'the control batch cannot be read'
      break
    }
    expectedOffset = batchNextOffset(records, position)
    epoch = batchLeaderEpoch(records, position)
    batches.push({ endOffset: expectedOffset, epoch, control })
    position += size
  }
  return { batches, records: records.subarray(0, position), problem }
}

function validateBatch(
  records: Buffer,
  position: number,
  expectedOffset: number,
  minEpoch: number,
  maxEpoch: number,
): string | null {
  if (batchMagic(records, position) !== 2) return 'the batch uses a legacy message format'
  const error = batchError(records, position)
  if (error !== null) return error
  const baseOffset = batchBaseOffset(records, position)
  if (baseOffset !== expectedOffset) return `the batch begins at offset ${baseOffset}, expected ${expectedOffset}`
  const epoch = batchLeaderEpoch(records, position)
  if (epoch >= minEpoch && epoch <= maxEpoch) return null
  return `the batch has epoch ${epoch}, but the log has reached ${minEpoch} and the leader ${maxEpoch}`
}

/** Returns null if the batch cannot be read. */
function readControlEntries(buffer: Buffer, position: number): ControlEntry[] | null {
  if (!isControlBatch(buffer, position)) return []
  const { records } = readRecords(buffer, position)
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
