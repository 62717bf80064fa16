import { describe, expect, it } from 'vitest'
import { type InitialOffsets, LogOffsets } from './log-offsets.ts'

const INITIAL: InitialOffsets = {
  logStartOffset: 10,
  cleanedOffset: 20,
  highWatermark: 30,
  recoveryPoint: 40,
  endOffset: 50,
}
const STATE = { ...INITIAL, writtenOffset: 50, endOffset: 60 }

function makeOffsets(): LogOffsets {
  const offsets = new LogOffsets(INITIAL)
  offsets.append(50, 59)
  return offsets
}

describe('LogOffsets', () => {
  it('clamps a checkpointed high watermark to the log', () => {
    expect(new LogOffsets({ ...INITIAL, highWatermark: 99 }).highWatermark).toBe(50)
    expect(new LogOffsets({ ...INITIAL, highWatermark: 0 }).highWatermark).toBe(10)
  })

  it('moves the high watermark only forward, and not beyond the end', () => {
    const offsets = makeOffsets()
    expect([29, 30, 99, 100].map((offset) => offsets.advanceHighWatermark(offset))).toEqual([false, false, true, false])
    expect(offsets.highWatermark).toBe(60)
  })

  it('keeps the high watermark at or above the log start', () => {
    const offsets = makeOffsets()
    expect([10, 35, 20].map((offset) => offsets.advanceLogStart(offset))).toEqual([false, true, false])
    expect(offsets).toMatchObject({ logStartOffset: 35, highWatermark: 35 })
  })

  it('lowers every end in a truncation', () => {
    const offsets = makeOffsets()
    offsets.lowerCheckpoints(15, 15)
    offsets.truncateTo(15)
    const { cleanedOffset, highWatermark, recoveryPoint, writtenOffset, endOffset } = offsets
    expect([cleanedOffset, highWatermark, recoveryPoint, writtenOffset, endOffset]).toEqual([15, 15, 15, 15, 15])
  })

  it('restores the checkpoints of an abandoned truncation', () => {
    const offsets = makeOffsets()
    const restore = offsets.lowerCheckpoints(15, 0)
    expect(offsets).toMatchObject({ recoveryPoint: 15, cleanedOffset: 0 })
    restore()
    expect(offsets).toMatchObject(STATE)
  })

  it.each<[string, (offsets: LogOffsets) => unknown]>([
    ['a batch gets offsets after the end', (offsets) => offsets.append(59, 70)],
    ['records are written in order', (offsets) => offsets.markWritten(49)],
    ['only appended records are written', (offsets) => offsets.markWritten(61)],
    ['records are flushed in order', (offsets) => offsets.markFlushed(39)],
    ['only written records are flushed', (offsets) => offsets.markFlushed(51)],
    ['only committed records are compacted', (offsets) => offsets.markCleaned(31)],
    ['a log does not start after its end', (offsets) => offsets.advanceLogStart(61)],
    ['a log is not truncated below its start', (offsets) => offsets.truncateTo(9)],
    ['a truncation keeps only written records', (offsets) => offsets.truncateTo(51)],
    ['checkpoints are lowered before records are removed', (offsets) => offsets.truncateTo(39)],
    ['checkpoints are lowered', (offsets) => offsets.restartAt(0, 0)],
  ])('asserts that %s', (message, transition) => {
    const offsets = makeOffsets()
    expect(() => transition(offsets)).toThrow(message)
    expect(offsets).toMatchObject(STATE)
  })
})
