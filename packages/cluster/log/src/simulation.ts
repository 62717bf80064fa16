/** Exports for the simulator, which injects bugs into these classes to prove that its checkers detect them. */
export { OffsetMap } from './cleaner/offset-map.ts'
export { FlushMarkers } from './directory/flush-markers.ts'
export { LogCore } from './log-core.ts'
export { ProducerState } from './producer/producer-state.ts'
export { decodeWalFile, parseMarkerFileName, type WalEntry } from './wal/format.ts'
export { JournaledSegment } from './wal/journaled-segment.ts'
export { WriteAheadLog } from './wal/write-ahead-log.ts'
