const OBJECT_OVERHEAD_BYTES = 48

/** An estimate in bytes of the memory that a value takes. */
export function sizeOf(value: unknown): number {
  if (typeof value === 'string') return OBJECT_OVERHEAD_BYTES + value.length
  if (typeof value !== 'object' || value === null) return 8
  let bytes = OBJECT_OVERHEAD_BYTES
  if (Array.isArray(value)) {
    for (const item of value) bytes += sizeOf(item)
  } else if (Buffer.isBuffer(value)) {
    bytes += value.length
  } else {
    for (const name in value) bytes += sizeOf(value[name as keyof object])
  }
  return bytes
}
