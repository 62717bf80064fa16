import { performance } from 'node:perf_hooks'
import { setFlagsFromString } from 'node:v8'

const LOAD_CHECK_INTERVAL_MS = 2000
/** The share of time for which the event loop of a busy node is active. */
const BUSY_UTILIZATION = 0.1
const DEFAULT_REDUCER_DELAY_MS = 8000
/** Each full collection restarts this delay. It is also the longest time until a node that became idle shrinks. */
const BUSY_REDUCER_DELAY_MS = 1_800_000

export function tuneGarbageCollector(): void {
  disablePretenuring()
  // Other versions of V8 may lack these flags, or give them another meaning.
  if (!process.versions.v8.startsWith('14.')) return
  avoidNeedlessFullCollections()
  relaxExternalMemoryLimit()
  postponeHeapShrinkingUnderLoad()
}

/**
 * With many delayed fetches, V8 pretenures their objects. These keep the whole request alive long after the response,
 * and every scavenge must copy it: with 1,000 delayed fetches, pauses were four times as long. Call this after startup,
 * because V8 discards code cached under other flags.
 */
function disablePretenuring(): void {
  setFlagsFromString('--no-allocation-site-pretenuring')
}

/**
 * V8 starts a full collection when the old generation has less room than the young one could fill. A busy broker has a
 * large young generation and a small old one, so it can collect twice a second without freeing anything. With the flag,
 * V8 waits until the old generation has really used most of its room.
 */
function avoidNeedlessFullCollections(): void {
  setFlagsFromString('--incremental-marking-hard-trigger=75')
}

/**
 * Downloads from an object store allocate hundreds of MB a second. V8 collects all its memory after each 64 MB of
 * them, which halves the throughput. With the flag, that limit grows with the memory in use.
 *
 * The marking trigger above depends on this flag. Without it, buffers count toward the old generation's limit but not
 * toward the trigger, so V8 reaches the limit before it starts marking, and marks the whole heap in one pause.
 */
function relaxExternalMemoryLimit(): void {
  setFlagsFromString('--external-memory-accounted-in-global-limit')
}

/**
 * After 100 s without a full collection, V8's memory reducer compacts and shrinks the heap even under load. The heap
 * then needs several more full collections to grow back, and the cycle repeats. Each of them delays acknowledgements.
 *
 * Only the delay may change at run time: V8 aborts if `--memory-reducer-gc-count` is lowered during a cycle.
 */
function postponeHeapShrinkingUnderLoad(): void {
  let previous = performance.eventLoopUtilization()
  let wasBusy = false
  setInterval(() => {
    const current = performance.eventLoopUtilization()
    const isBusy = performance.eventLoopUtilization(current, previous).utilization >= BUSY_UTILIZATION
    const delayMs = isBusy ? BUSY_REDUCER_DELAY_MS : DEFAULT_REDUCER_DELAY_MS
    if (isBusy !== wasBusy) setFlagsFromString(`--memory-reducer-delay-ms=${delayMs}`)
    previous = current
    wasBusy = isBusy
  }, LOAD_CHECK_INTERVAL_MS).unref()
}
