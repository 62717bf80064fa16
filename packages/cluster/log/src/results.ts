/** Outcomes of appends and reads. */
import { ErrorCode } from '@ottla/protocol'
import type { AppendResult, ReadResult, RecordError, Retainer } from './types.ts'

const NO_RECORD_ERRORS: readonly RecordError[] = []
const NO_CHUNKS: readonly Buffer[] = []
const noop = (): void => {}

export function acceptedAppend(
  baseOffset: number,
  lastOffset: number,
  logAppendTimeMs: number,
  logStartOffset: number,
  duplicate: boolean,
): AppendResult {
  return {
    errorCode: ErrorCode.NONE,
    errorMessage: null,
    recordErrors: NO_RECORD_ERRORS,
    baseOffset,
    lastOffset,
    logAppendTimeMs,
    logStartOffset,
    duplicate,
  }
}

export function refusedAppend(
  errorCode: number,
  errorMessage: string | null,
  logStartOffset: number,
  recordErrors: readonly RecordError[] = NO_RECORD_ERRORS,
): AppendResult {
  return {
    errorCode,
    errorMessage,
    recordErrors,
    baseOffset: -1,
    lastOffset: -1,
    logAppendTimeMs: -1,
    logStartOffset,
    duplicate: false,
  }
}

type Holder = Pick<Retainer, 'retain' | 'release'>

/** The result of a read that found nothing at `offset`. */
export function emptyReadResult(offset: number, errorCode: number): ReadResult {
  return {
    errorCode,
    chunks: NO_CHUNKS,
    sizeInBytes: 0,
    baseOffset: offset,
    nextOffset: offset,
    reachedMaxBytes: false,
    retain: noop,
    release: noop,
  }
}

/** Builds a successful read result. `holders` pin the chunks' buffers. Buffers that are never reused need none. */
export function successfulRead(
  chunks: readonly Buffer[],
  sizeInBytes: number,
  baseOffset: number,
  nextOffset: number,
  reachedMaxBytes: boolean,
  holders: readonly Holder[] = [],
): ReadResult {
  const retain = (): void => {
    for (const holder of holders) holder.retain()
  }
  const release = (): void => {
    for (const holder of holders) holder.release()
  }
  return { errorCode: ErrorCode.NONE, chunks, sizeInBytes, baseOffset, nextOffset, reachedMaxBytes, retain, release }
}
