import type { ConsumerRecord } from '@ottla/client'

/** Small buffers come from shared pools, so a copy would save nothing. */
const MIN_WASTED_BYTES = 64 * 1024

/**
 * Records are views of their decompressed batch, so one byte can retain megabytes that no quota sees. Returns copies if
 * the records use less than half of the memory that they retain.
 */
export function detach(records: readonly ConsumerRecord[]): readonly ConsumerRecord[] {
  const buffers = new Set<ArrayBufferLike>()
  let usedBytes = 0
  const count = (bytes: Buffer | null): void => {
    if (bytes === null) return
    buffers.add(bytes.buffer)
    usedBytes += bytes.length
  }
  for (const { key, value, headers } of records) {
    count(key)
    count(value)
    for (const name in headers) {
      for (const headerValue of [headers[name] ?? null].flat()) count(headerValue)
    }
  }
  const retainedBytes = [...buffers].reduce((sum, { byteLength }) => sum + byteLength, 0)
  return retainedBytes > 2 * usedBytes + MIN_WASTED_BYTES ? records.map(copyRecord) : records
}

function copyRecord(record: ConsumerRecord): ConsumerRecord {
  const headers = Object.create(null) as Record<string, Buffer | null | (Buffer | null)[]>
  for (const [name, value = null] of Object.entries(record.headers)) {
    headers[name] = value === null || Buffer.isBuffer(value) ? copy(value) : value.map(copy)
  }
  return { ...record, key: copy(record.key), value: copy(record.value), headers }
}

function copy(bytes: Buffer | null): Buffer | null {
  return bytes && Buffer.from(bytes)
}
