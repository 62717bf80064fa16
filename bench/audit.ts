/** What it costs to audit reads and writes. Both sides are Ottla. */
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import type { Drive } from './replication.ts'
import { spread, writeSection } from './report.ts'
import { startServer, touchMemory } from './servers.ts'

const RECORDS = 1_000_000
const RECORD_BYTES = 1024
const SINGLE_RECORDS = 50_000

/** Writes the section about the audit log into the page `out`. */
export async function audit(work: string, pairs: number, drive: Drive, out: string): Promise<void> {
  const ratios: { mbPerSecond: number; seconds: number }[] = []
  for (let pair = 0; pair < pairs; pair++) {
    const first = await measure(join(work, 'audit'), pair % 2 === 0, drive)
    const second = await measure(join(work, 'audit'), pair % 2 === 1, drive)
    const [on, off] = pair % 2 === 0 ? [first, second] : [second, first]
    ratios.push({ mbPerSecond: (100 * on.mbPerSecond) / off.mbPerSecond, seconds: (100 * on.seconds) / off.seconds })
  }
  writeSection(out, '## Audit log', [
    `Written by \`npm run bench:features\`; do not edit. Ottla with \`ottla.audit.topic\`, in percent of Ottla without it, in ${pairs} pairs. The goal is to lose less than 2 % of the throughput.`,
    '',
    `- Throughput of a producer and then a consumer, with records of 1 KiB: ${spread(ratios.map((one) => one.mbPerSecond))}`,
    `- Broker CPU time for single records at 10,000 a second: ${spread(ratios.map((one) => one.seconds))}`,
  ])
}

async function measure(
  dir: string,
  isAudited: boolean,
  drive: Drive,
): Promise<{ mbPerSecond: number; seconds: number }> {
  const server = await startServer('ottla', dir, false, isAudited ? ['ottla.audit.topic=audit'] : [])
  const { bootstrap } = server
  const both = (topic: string): number => {
    const written = drive('produce', bootstrap, topic, RECORDS, RECORD_BYTES)['mbPerSecond']!
    return 1 / (1 / written + 1 / drive('consume', bootstrap, topic, RECORDS)['mbPerSecond']!)
  }
  try {
    for (const topic of ['warm-up', 'large', 'single']) drive('first-ack', bootstrap, topic, 60_000)
    both('warm-up')
    touchMemory()
    const mbPerSecond = both('large')
    const before = server.cpuSeconds()
    drive('latency', bootstrap, 'single', SINGLE_RECORDS, 10_000)
    return { mbPerSecond, seconds: server.cpuSeconds() - before }
  } finally {
    await server.stop()
    rmSync(dir, { recursive: true, force: true })
  }
}
