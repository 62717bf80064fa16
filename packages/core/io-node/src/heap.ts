import { getHeapStatistics } from 'node:v8'

/**
 * The heap available to long-lived objects, in bytes. V8's own limit includes the young generation, which can be
 * larger than a small `--max-old-space-size`.
 */
export function heapLimitBytes(): number {
  const flags = `${process.env['NODE_OPTIONS'] ?? ''} ${process.execArgv.join(' ')}`
  const mebibytes = [...flags.matchAll(/--max[-_]old[-_]space[-_]size=([1-9]\d*)/g)].at(-1)?.[1]
  return Math.min(getHeapStatistics().heap_size_limit, Number(mebibytes ?? Infinity) * 1024 * 1024)
}
