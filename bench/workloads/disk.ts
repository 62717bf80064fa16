/** Measures the disk, and controls what the page cache holds. */
import { execFileSync } from 'node:child_process'
import { closeSync, existsSync, fdatasyncSync, openSync, readFileSync, rmSync, statfsSync, writeSync } from 'node:fs'
import { open } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { median } from '../report.ts'
import type { DiskWrites, FlushFloor, Interval } from './results.ts'

/** A throttled device allows an initial burst, which would inflate a short measurement. */
const PROBE_MS = 3000
const PROBE_INTERVAL_MS = 50
const SECTOR_BYTES = 512
const MIN_FREE_GB = 10
const BULK_BYTES = 8 * 2 ** 20

export function measureFlushFloor(dir: string): FlushFloor {
  const [small, bulk] = [timeFlushedAppends(dir, 4096), timeFlushedAppends(dir, BULK_BYTES)]
  return {
    p50Ms: median(small),
    p99Ms: small[Math.floor(small.length * 0.99)]!,
    megabytesPerSecond: (BULK_BYTES * bulk.length) / bulk.reduce((sum, ms) => sum + ms) / 1000,
  }
}

/** The sorted latencies, in ms, of appends that are each followed by `fdatasync`. */
function timeFlushedAppends(dir: string, bytes: number): number[] {
  const file = join(dir, 'flush-probe')
  const descriptor = openSync(file, 'w')
  const block = Buffer.alloc(bytes, 1)
  const latencies: number[] = []
  for (const end = performance.now() + PROBE_MS; performance.now() < end;) {
    const began = performance.now()
    writeSync(descriptor, block)
    fdatasyncSync(descriptor)
    latencies.push(performance.now() - began)
  }
  closeSync(descriptor)
  rmSync(file)
  return latencies.sort((a, b) => a - b)
}

/** Times a few small flushes per second until `signal` aborts, which reveals stalls of the disk. */
export async function probeFlushes(dir: string, signal: AbortSignal): Promise<Interval[]> {
  await using file = await open(join(dir, 'flush-probe'), 'w')
  const block = Buffer.alloc(4096, 1)
  const flushes: Interval[] = []
  while (!signal.aborted) {
    const began = performance.now()
    await file.write(block, 0, block.length, 0)
    await file.datasync()
    const endMs = Date.now()
    flushes.push({ startMs: endMs - (performance.now() - began), endMs })
    await sleep(PROBE_INTERVAL_MS)
  }
  return flushes
}

/** What the block device of `dir` has written since boot, for all processes. null if it has none, as with overlayfs. */
export function deviceWrites(dir: string): DiskWrites | null {
  const id = execFileSync('findmnt', ['--first-only', '-no', 'MAJ:MIN', '--target', dir], { encoding: 'utf8' }).trim()
  const file = `/sys/dev/block/${id}/stat`
  if (!existsSync(file)) return null
  const fields = readFileSync(file, 'utf8').trim().split(/\s+/).map(Number)
  const [operations, sectors] = [fields[4]!, fields[6]!]
  return { operations, megabytes: (sectors * SECTOR_BYTES) / 1e6 }
}

export function flushDirtyPages(dir: string): void {
  execFileSync('sync', ['--file-system', dir])
}

/** Drops the clean pages of these files. Unlike `drop_caches`, it needs no privileges and affects nothing else. */
export function evictFromPageCache(files: readonly string[]): void {
  const script = 'for file; do dd if="$file" iflag=nocache count=0 status=none; done'
  execFileSync('sh', ['-ec', script, 'sh', ...files])
}

export function checkFreeSpace(dir: string): void {
  const { bavail, bsize } = statfsSync(dir)
  if (bavail * bsize < MIN_FREE_GB * 1e9) {
    throw new Error(`${dir} has less than ${MIN_FREE_GB} GB free: shorten the run, or set TMPDIR to a larger disk`)
  }
}
