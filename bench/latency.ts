/** The time from a producer to a consumer, with one broker. */
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { inTurn } from './in-turn.ts'
import type { Drive } from './replication.ts'
import { OVERLOADED_US, type Row } from './report.ts'
import { type ServerKind, startServer } from './servers.ts'

/**
 * The client sends each record in its own request. On two processors, Apache Kafka cannot keep up with 5,000 of them a
 * second, and a row would only show the length of its queue.
 */
const RATES = [1_000]
const SECONDS = 4
/**
 * The JVM needs long to compile its code while it serves. After only 8 s, its p99 at the lowest rate was three times as
 * high.
 */
export const WARM_UP_SECONDS: Readonly<Record<ServerKind, number>> = { kafka: 40, ottla: 8 }
const LIMIT_MS = 60_000

export async function latency(work: string, pairs: number, drive: Drive): Promise<Row[]> {
  const measure = async (kind: ServerKind, dir: string, flushEachBatch: boolean): Promise<number[]> => {
    const server = await startServer(kind, dir, flushEachBatch)
    const p99 = (topic: string, rate: number, seconds: number): number => {
      drive('first-ack', server.bootstrap, topic, LIMIT_MS)
      return drive('latency', server.bootstrap, topic, rate * seconds, rate)['p99Us']!
    }
    try {
      p99('warm-up', 5_000, WARM_UP_SECONDS[kind])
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
    const what = `end to end at ${rate.toLocaleString('en')} records a second, p99, µs`
    const policy = 'Ottla flushes before every response, Kafka does not'
    const less = { what, better: 'less', overloadedFrom: OVERLOADED_US } as const
    return [
      { ...less, policy: 'os on both sides', goal: 0.5, ...both(({ os }) => os[at]!) },
      { ...less, policy, goal: 1, ...both(({ onlyOttlaFlushes }) => onlyOttlaFlushes[at]!) },
    ]
  })
}
