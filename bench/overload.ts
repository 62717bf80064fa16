/**
 * Three producers send as fast as they can, although one of them is enough to keep a broker busy. Afterwards the
 * latency must be as before.
 */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { inTurn } from './in-turn.ts'
import type { Drive } from './replication.ts'
import type { Row } from './report.ts'
import { median } from './report.ts'
import { type RunningServer, startServer } from './servers.ts'

const PRODUCERS = 3
const OVERLOAD_MS = 30_000
/** The measurement afterwards begins after this time, so that it ends within 30 s. */
const RECOVERY_MS = 15_000
const LIMIT_MS = 60_000
/** The producers write many GB, so old records must go soon. */
const SETTINGS = [
  'log.segment.bytes=268435456',
  'log.retention.bytes=268435456',
  'log.retention.check.interval.ms=1000',
  'log.initial.task.delay.ms=1000',
  'log.segment.delete.delay.ms=0',
]

/** `driver` is the path of the librdkafka program. */
export async function overload(work: string, pairs: number, drive: Drive, driver: string): Promise<Row[]> {
  const both = await inTurn('overload', pairs, async (kind, run) => {
    const server = await startServer(kind, join(work, run), false, SETTINGS)
    const p99 = (count: number, rate: number): number =>
      drive('latency', server.bootstrap, 'latency', count, rate)['p99Us']!
    const steady = (): number => median([p99(2000, 1000), p99(2000, 1000), p99(2000, 1000)])
    try {
      for (const topic of ['latency', 'flood']) drive('first-ack', server.bootstrap, topic, LIMIT_MS)
      p99(20_000, 5000)
      const before = steady()
      await flood(server, driver)
      const megabytes = server.memoryMegabytes()
      await sleep(RECOVERY_MS)
      return { before, after: steady(), megabytes }
    } finally {
      await server.stop()
      rmSync(join(work, run), { recursive: true, force: true })
    }
  })
  const less = { policy: 'os on both sides', better: 'less', goal: null } as const
  return [
    { what: 'overload for 30 s: p99 before it, µs', ...less, ...both(({ before }) => before) },
    { what: 'overload for 30 s: p99 15 to 30 s after it, µs', ...less, ...both(({ after }) => after) },
    { what: 'overload for 30 s: memory at its end, MB', ...less, ...both(({ megabytes }) => megabytes) },
  ]
}

async function flood({ bootstrap }: RunningServer, driver: string): Promise<void> {
  const args = ['produce', bootstrap, 'flood', `${2 ** 40}`, '1024']
  const producers = Array.from({ length: PRODUCERS }, () => spawn(driver, args, { stdio: 'inherit' }))
  const ended = Promise.all(producers.map((producer) => once(producer, 'exit')))
  await sleep(OVERLOAD_MS)
  const haveFailed = producers.some(({ exitCode }) => exitCode !== null)
  for (const producer of producers) producer.kill()
  await ended
  if (haveFailed) throw new Error('a producer has ended during the overload')
}
