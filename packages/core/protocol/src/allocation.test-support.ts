/**
 * Measures the memory that decoding allocates, including garbage, as the growth of this thread's heap in V8. A garbage
 * collection or a compilation disturbs the result. So a result above the limit is measured again, up to twenty times,
 * and the lowest counts.
 *
 * The reader gets a small allowance here. The default allowance is so large that small inputs would never show a
 * mistake in the reader's count.
 */

import { getHeapStatistics } from 'node:v8'
import { MEMORY_PER_BYTE } from './bytes/limits.ts'
import { ProtocolError } from './bytes/protocol-error.ts'
import { Reader } from './bytes/reader.ts'
import type { AnyMessageType } from './message-type.ts'

const ALLOWANCE = 64 * 1024
/** Part of the allowance for objects that the reader does not count: itself, the outermost object, the error. */
const UNCOUNTED = 8 * 1024
const ATTEMPTS = 20
/**
 * Until its compiler has optimized a function, V8 adds 16 bytes of bookkeeping to each new object. The compiler has its
 * own thread, which can be late on a busy machine. So the later attempts wait for it.
 */
const ATTEMPTS_WITHOUT_PAUSE = 8
const PAUSE_MS = 100

/** V8 also counts what its compiler and the test allocate meanwhile. A mistake of the reader multiplies the memory. */
const NOISE = 1.1

/** The number of bytes that decoding `bytes` may allocate. */
export function mayAllocate(bytes: Buffer): number {
  return NOISE * (MEMORY_PER_BYTE * bytes.length + ALLOWANCE)
}

/** The number of bytes that decoding allocates, for valid and for refused messages. */
export function allocation(type: AnyMessageType, bytes: Buffer, version: number): number {
  let least = Number.POSITIVE_INFINITY
  for (let i = 0; i < ATTEMPTS && least > mayAllocate(bytes); i++) {
    if (i >= ATTEMPTS_WITHOUT_PAUSE) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, PAUSE_MS)
    const before = getHeapStatistics().used_heap_size
    decode(type, bytes, version)
    const grown = getHeapStatistics().used_heap_size - before
    if (grown >= 0) least = Math.min(least, grown)
  }
  return least
}

function decode(type: AnyMessageType, bytes: Buffer, version: number): void {
  try {
    type.read(new Reader(bytes, 0, bytes.length, ALLOWANCE - UNCOUNTED), version)
  } catch (error) {
    if (!(error instanceof ProtocolError)) throw error
  }
}
