import { getHeapStatistics } from 'node:v8'

/**
 * The heap available to long-lived objects, in bytes. V8's own limit includes the young generation, which can be
 * larger than a small `--max-old-space-size`.
 */
export function heapLimitBytes(): number {
  return Math.min(getHeapStatistics().heap_size_limit, configuredHeapBytes() ?? Infinity)
}

/** The value of `--max-old-space-size`, or null. */
export function configuredHeapBytes(): number | null {
  const flags = `${process.env['NODE_OPTIONS'] ?? ''} ${process.execArgv.join(' ')}`
  const mebibytes = [...flags.matchAll(/--max[-_]old[-_]space[-_]size=([1-9]\d*)/g)].at(-1)?.[1]
  return mebibytes === undefined ? null : Number(mebibytes) * 1024 * 1024
}
