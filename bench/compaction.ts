/** Measures how much of a log a server compacts in one second of processor time. */
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { manage, type RunningServer } from './servers.ts'

const LOG_BYTES = 300_000_000
/** Each key has about 20 values. */
const VALUES_PER_KEY = 20
const CONFIGS = ['cleanup.policy=compact', 'segment.bytes=67108864', 'min.cleanable.dirty.ratio=1']
const POLL_MS = 20
const LIMIT_MS = 120_000

let topics = 0

/**
 * Writes a log that the server does not compact yet. Then it changes a config, and waits for the compaction. Returns MB
 * for each second.
 */
export function compactedPerSecond(
  server: RunningServer,
  recordBytes: number,
  drive: (...args: readonly (string | number)[]) => unknown,
): number {
  const topic = `compacted-${++topics}`
  const count = Math.round(LOG_BYTES / recordBytes)
  manage(server, 'config', 'broker', 'default', 'log.cleaner.backoff.ms=100')
  manage(server, 'topic', 'create', topic, ...CONFIGS.flatMap((config) => ['-c', config]))
  drive('produce', server.bootstrap, topic, count, recordBytes, Math.round(count / VALUES_PER_KEY))
  const before = server.cpuSeconds()
  manage(server, 'config', 'topic', topic, 'min.cleanable.dirty.ratio=0.01')
  const offset = waitForCompaction(server, topic)
  return (offset * recordBytes) / 1e6 / (server.cpuSeconds() - before)
}

/** Returns the offset up to which the log is compacted. */
function waitForCompaction({ logDir }: RunningServer, topic: string): number {
  const path = join(logDir, 'cleaner-offset-checkpoint')
  const line = new RegExp(`^${topic} 0 ([1-9]\\d*)$`, 'm')
  for (const end = performance.now() + LIMIT_MS; performance.now() < end; pause(POLL_MS)) {
    const found = existsSync(path) ? line.exec(readFileSync(path, 'utf8')) : null
    if (found !== null) return Number(found[1])
  }
  throw new Error(`${topic} is not compacted after ${LIMIT_MS / 1000} s`)
}

function pause(ms: number): void {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms)
}
