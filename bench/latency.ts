/** The time from a producer to a consumer, with one broker and at several rates. */
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { inTurn } from './in-turn.ts'
import type { Drive } from './replication.ts'
import type { Row } from './report.ts'
import { type ServerKind, startServer } from './servers.ts'

const RATES = [1_000, 5_000, 20_000]
const SECONDS = 4
const LIMIT_MS = 60_000

export async function latency(work: string, pairs: number, drive: Drive): Promise<Row[]> {
  const measure = async (kind: ServerKind, dir: string, flushEachBatch: boolean): Promise<number[]> => {
    const server = await startServer(kind, dir, flushEachBatch)
    const p99 = (topic: string, rate: number, seconds: number): number => {
      drive('first-ack', server.bootstrap, topic, LIMIT_MS)
      return drive('latency', server.bootstrap, topic, rate * seconds, rate)['p99Us']!
    }
    try {
      p99('warm-up', 5_000, 2 * SECONDS)
      return RATES.map((rate) => p99(`at-${rate}`, rate, SECONDS))
    } finally {
      await server.stop()
      rmSync(dir, { recursive: true, force: true })
    }
  }
  const both = await inTurn('latency', pairs, async (kind, run) => {
    const os = await measure(kind, join(work, run), false)
    return { os, onlyOttlaFlushes: kind === 'ottla' ? await measure(kind, join(work, run), true) : os }
  })
  return RATES.flatMap((rate, at): Row[] => {
    const what = `end to end at ${rate.toLocaleString('en')} records a second, 99th percentile, µs`
    const policy = 'Ottla flushes before every response, Kafka does not'
    return [
      { what, policy: 'os on both sides', better: 'less', goal: 0.5, ...both(({ os }) => os[at]!) },
      { what, policy, better: 'less', goal: 1, ...both(({ onlyOttlaFlushes }) => onlyOttlaFlushes[at]!) },
    ]
  })
}
