/**
 * One broker, and librdkafka as fast as it can go: small and large records, one and several partitions, short and long
 * runs.
 */
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { inTurn } from './in-turn.ts'
import type { Drive } from './replication.ts'
import { median, type Row } from './report.ts'
import { manage, type RunningServer, startServer, touchMemory } from './servers.ts'

const KIB = 1024
/**
 * These records fit into the memory that Ottla keeps for the newest data, so a read directly after the write needs no
 * file.
 */
const TAIL_COUNT = 24_000
const TAIL_RUNS = 5
const FILE_RUNS = 3
const LIMIT_MS = 60_000

export async function throughput(work: string, pairs: number, drive: Drive): Promise<Row[]> {
  const both = await inTurn('throughput', pairs, async (kind, run) => {
    const server = await startServer(kind, join(work, run), false)
    try {
      return measure(server, drive)
    } finally {
      await server.stop()
      rmSync(join(work, run), { recursive: true, force: true })
    }
  })
  const row = (what: string, better: Row['better'], goal: number, figure: keyof ReturnType<typeof measure>): Row => ({
    what,
    policy: 'os on both sides',
    better,
    goal,
    ...both((figures) => figures[figure]),
  })
  return [
    row('produce, 1 KiB records, one partition, MB/s', 'more', 2, 'large'),
    row('processor seconds of the server for each GB of that', 'less', 0.5, 'writeCpu'),
    row('produce, 1 KiB records, 12 partitions, MB/s', 'more', 2, 'largeSpread'),
    row('produce, 100-byte records, one partition, MB/s', 'more', 1.3, 'small'),
    row('produce, 100-byte records, 12 partitions, MB/s', 'more', 1.3, 'smallSpread'),
    row('produce 2 GB, 1 KiB records, one partition, MB/s', 'more', 2, 'long'),
    row(`consume ${TAIL_COUNT / 1000} MB that were just written, MB/s`, 'more', 1.3, 'tail'),
    row('consume 400 MB from the files, MB/s', 'more', 1.1, 'files'),
    row('processor seconds of the server for each GB from the files', 'less', 0.8, 'readCpu'),
  ]
}

function measure(server: RunningServer, drive: Drive) {
  let topics = 0
  const produce = (count: number, bytes: number, partitions = 1) => {
    const topic = `bench-${++topics}`
    if (partitions > 1) manage(server, 'topic', 'create', topic, '--partitions', `${partitions}`)
    // A client looks for an unknown topic only once a second, so the topic must exist before the measurement.
    drive('first-ack', server.bootstrap, topic, LIMIT_MS)
    const before = server.cpuSeconds()
    const rate = drive('--partitions', partitions, 'produce', server.bootstrap, topic, count, bytes)['mbPerSecond']!
    return { topic, rate, cpu: (server.cpuSeconds() - before) / ((count * bytes) / 1e9) }
  }
  const consume = (topic: string, count: number): number =>
    drive('consume', server.bootstrap, topic, count)['mbPerSecond']!
  // The JVM must compile its code first.
  produce(1_000_000, KIB)
  touchMemory()
  const large = produce(400_000, KIB)
  consume(large.topic, 400_000)
  const before = server.cpuSeconds()
  const files = median(Array.from({ length: FILE_RUNS }, () => consume(large.topic, 400_000)))
  const readCpu = (server.cpuSeconds() - before) / ((FILE_RUNS * 400_000 * KIB) / 1e9)
  return {
    large: large.rate,
    writeCpu: large.cpu,
    files,
    readCpu,
    tail: median(Array.from({ length: TAIL_RUNS }, () => consume(produce(TAIL_COUNT, KIB).topic, TAIL_COUNT))),
    largeSpread: produce(400_000, KIB, 12).rate,
    small: produce(1_500_000, 100).rate,
    smallSpread: produce(1_500_000, 100, 12).rate,
    long: produce(2_000_000, KIB).rate,
  }
}
