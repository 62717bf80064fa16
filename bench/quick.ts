/** The main rows, in one run of less than ten minutes. They are the page docs/performance.md. */
import { spawn } from 'node:child_process'
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { sleep } from '../interop/harness/process.ts'
import { freePort } from '../tools/free-port.mjs'
import { inTurn } from './in-turn.ts'
import { WARM_UP_SECONDS } from './latency.ts'
import { type Drive, replicationRows } from './replication.ts'
import { median, OVERLOADED_US, type Row } from './report.ts'
import { type RunningServer, running, type ServerKind, startServer, touchMemory, untilAccepting } from './servers.ts'

const PAIRS = 3
const KIB = 1024
const COUNT = 400_000
const IDLE_MS = 3000
const LIMIT_MS = 60_000

type Loads = ReturnType<typeof loads>

export async function quick(work: string, drive: Drive): Promise<Row[]> {
  const limits: Loads[] = []
  const both = await inTurn('quick', PAIRS, async (kind, run) => {
    if (kind === 'ottla') limits.push(await measureLimit(work, drive))
    return await measure(kind, join(work, run), drive)
  })
  type Figure = keyof Awaited<ReturnType<typeof measure>>
  const row = (what: string, better: Row['better'], goal: number, figure: Figure): Row => ({
    what,
    policy: 'os on both sides',
    better,
    goal,
    ...both((figures) => figures[figure]),
  })
  const limited = (what: string, better: Row['better'], goal: number, figure: keyof Loads): Row => ({
    ...row(what, better, goal, figure),
    limit: limits.map((figures) => figures[figure]),
  })
  return [
    row('start until the first acknowledged record, s', 'less', 1 / 5, 'start'),
    row('memory after that, MB', 'less', 1 / 4, 'megabytes'),
    limited('produce records of 1 KiB, MB/s', 'more', 2, 'large'),
    row('processor seconds of the broker for each GB of that', 'less', 0.5, 'cpu'),
    limited('produce records of 100 bytes, MB/s', 'more', 1.3, 'small'),
    row('produce records of 1 KiB with a flush before each response, MB/s', 'more', 1, 'flushed'),
    limited('consume 400 MB, MB/s', 'more', 1.1, 'consume'),
    { ...limited('latency at 1,000 records a second, p99, µs', 'less', 0.5, 'p99'), overloadedFrom: OVERLOADED_US },
    ...(await replicationRows(work, { pairs: 1, kills: 1, count: 150_000 }, drive)),
  ]
}

async function measure(kind: ServerKind, dir: string, drive: Drive) {
  const began = performance.now()
  const figures = await using(await startServer(kind, dir, false), dir, async (server) => {
    drive('first-ack', server.bootstrap, 'first', LIMIT_MS)
    const start = (performance.now() - began - server.formatMs) / 1000
    await sleep(IDLE_MS)
    return { start, megabytes: server.memoryMegabytes(), ...loads(server, drive, WARM_UP_SECONDS[kind]) }
  })
  const flushed = await using(await startServer(kind, dir, true), dir, async (server) => {
    produce(server, drive, 'warm-up', COUNT / 2, KIB)
    return produce(server, drive, 'flushed', COUNT / 2, KIB)
  })
  return { ...figures, flushed }
}

async function measureLimit(work: string, drive: Drive): Promise<Loads> {
  const [port, dir] = [await freePort(), join(work, 'limit')]
  const child = spawn(process.execPath, [join(import.meta.dirname, 'null-broker.ts'), `${port}`], { stdio: 'inherit' })
  const figures = await using(running(child, dir, port, 0), dir, async (server) => loads(server, drive, 2))
  console.log(`quick, a broker that stores nothing: ${JSON.stringify(figures)}`)
  return figures
}

async function using<T>(server: RunningServer, dir: string, work: (server: RunningServer) => Promise<T>): Promise<T> {
  try {
    await untilAccepting(server.bootstrap)
    return await work(server)
  } finally {
    await server.stop()
    rmSync(dir, { recursive: true, force: true })
  }
}

/** The latency comes first. Later, the kernel still writes the large loads to the disk. */
function loads(server: RunningServer, drive: Drive, warmUpSeconds: number) {
  const p99At = (topic: string, rate: number, seconds: number): number => {
    drive('first-ack', server.bootstrap, topic, LIMIT_MS)
    return drive('latency', server.bootstrap, topic, rate * seconds, rate)['p99Us']!
  }
  p99At('latency-warm-up', 5000, warmUpSeconds)
  const p99 = p99At('latency', 1000, 5)
  produce(server, drive, 'warm-up', COUNT, KIB)
  touchMemory()
  const before = server.cpuSeconds()
  const large = produce(server, drive, 'large', COUNT, KIB)
  const cpu = (server.cpuSeconds() - before) / ((COUNT * KIB) / 1e9)
  const reads = Array.from({ length: 3 }, () => drive('consume', server.bootstrap, 'large', COUNT)['mbPerSecond']!)
  return { p99, large, cpu, consume: median(reads), small: produce(server, drive, 'small', 1_500_000, 100) }
}

/** Returns MB/s. */
function produce({ bootstrap }: RunningServer, drive: Drive, topic: string, count: number, bytes: number): number {
  drive('first-ack', bootstrap, topic, LIMIT_MS)
  return drive('produce', bootstrap, topic, count, bytes)['mbPerSecond']!
}
