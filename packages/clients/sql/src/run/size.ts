const OBJECT_BYTES = 48

/** An estimate in bytes of the memory that a value takes. */
export function sizeOf(value: unknown): number {
  if (typeof value === 'string' || Buffer.isBuffer(value)) return OBJECT_BYTES + value.length
  if (typeof value !== 'object' || value === null) return 8
  return Object.values(value).reduce<number>((sum, one) => sum + sizeOf(one), OBJECT_BYTES)
}
