/** Detects small requests that would cause a huge amount of work or a huge response. */
import { type Steps } from '@ottla/base'
import type { Reader } from '@ottla/protocol'
import { maxPartitionElements } from './element-limits.ts'
import type { AnyHandler } from './handler.ts'
import { hasOversizedEntry } from './request-parts.ts'

/** See `Handler.requestedNames`. */
const MAX_DUPLICATE_NAMES = 64
const NAMES_PER_STEP = 1000
/** No valid topic name is longer, and the limits on array elements allow for names of this length. */
const ORDINARY_NAME_LENGTH = 255
const MAX_REPEATED_NAME_BYTES = 4 * 1024 * 1024
const NAME_FIELD = /^(name|topic|path|user)$|(Id|Name)$/

/** Returns why the request must be refused, or null. `reader` has just decoded it. */
export function* findAmplification(
  request: never,
  reader: Reader,
  { requestedNames, divisible }: Pick<AnyHandler, 'requestedNames' | 'divisible'>,
  clusterSize: number,
): Steps<string | null> {
  const maxElements = maxPartitionElements(clusterSize)
  if (reader.elementCount > maxElements && (yield* hasOversizedEntry(request, divisible ?? [], maxElements))) {
    return `one entry of the request contains more than ${maxElements} array elements`
  }
  if (reader.longestStringBytes > ORDINARY_NAME_LENGTH && repeatedNameBytes(request, 0) > MAX_REPEATED_NAME_BYTES) {
    return `the request repeats names longer than ${ORDINARY_NAME_LENGTH} characters across too many entries`
  }
  if (requestedNames === undefined) return null
  const distinct = new Set<string>()
  let count = 0
  for (const name of requestedNames(request)) {
    if (++count - distinct.add(name).size > MAX_DUPLICATE_NAMES) {
      return `the request contains more than ${MAX_DUPLICATE_NAMES} duplicate names`
    }
    if (count % NAMES_PER_STEP === 0) yield
  }
  return null
}

/**
 * A request contains a group id or topic name once, but handlers copy it into the key, record or error message of each
 * entry below it. Returns the size of these copies, counting only what exceeds an ordinary name.
 */
function repeatedNameBytes(struct: unknown, inheritedBytes: number): number {
  if (typeof struct !== 'object' || struct === null || ArrayBuffer.isView(struct)) return 0
  const fields = Object.entries(struct)
  let nameBytes = inheritedBytes
  for (const [field, value] of fields) {
    if (typeof value === 'string' && value.length > ORDINARY_NAME_LENGTH && NAME_FIELD.test(field)) {
      nameBytes += value.length - ORDINARY_NAME_LENGTH
    }
  }
  let total = 0
  for (const [, value] of fields) {
    if (!Array.isArray(value)) {
      total += repeatedNameBytes(value, nameBytes)
    } else {
      for (const entry of value) total += nameBytes + repeatedNameBytes(entry, nameBytes)
    }
  }
  return total
}
