/** Test support for other packages. Production code must not import this entry point. */
export { type LogConformanceCase, REPLICATED_LOG_CONFORMANCE } from './conformance.ts'
export type { LogUnderTest } from './log-under-test.ts'
export { MemoryLog, type MemoryLogCodec } from './memory-log.ts'
