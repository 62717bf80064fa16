/**
 * `npm run build && node bench/client-soak.ts`: Ottla's client sends and reads records at a steady
 * rate for an hour, with a broker in another process. Prints the memory of the client each minute, says at the end if
 * it has grown, and writes a section of bench/results.md.
 */

import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import type { Kafka as OttlaKafka } from '../packages/clients/client/src/index.ts'
import { median, writeSection } from './report.ts'
import { startServer } from './servers.ts'

const { values: options } = parseArgs({
  options: {
    minutes: { type: 'string', default: '60' },
    rate: { type: 'string', default: '500' },
    out: { type: 'string', default: join(import.meta.dirname, 'results.md') },
  },
})
const minutes = Number(options.minutes)
const rate = Number(options.rate)
if (!(minutes >= 4)) {
  throw new Error('--minutes must be at least 4, because the last quarter is compared with the second one')
}
if (!(rate >= 20)) throw new Error('--rate must be at least 20 records a second')

interface Memory {
  readonly heap: number
  readonly external: number
  readonly rss: number
}

/** Memory that is in use stays after a collection. So growth shows at once, and not only after an hour. */
setFlagsFromString('--expose-gc')
const collect = runInNewContext('gc') as () => void

function measure(): Memory {
  collect()
  const { heapUsed, external, rss } = process.memoryUsage()
  return { heap: heapUsed / 2 ** 20, external: external / 2 ** 20, rss: rss / 2 ** 20 }
}

const TOPIC = 'soak'
const STEP_MS = 100
const { Kafka } = (await import(new URL('../dist/npm/client/index.js', import.meta.url).href)) as {
  readonly Kafka: typeof OttlaKafka
}
const dir = mkdtempSync(join(tmpdir(), 'ottla-soak-'))
const server = await startServer('ottla', join(dir, 'server'), false)
const measured: Memory[] = []
let sent = 0
let read = 0
try {
  const kafka = new Kafka({ brokers: [server.bootstrap] })
  const producer = kafka.producer()
  const consumer = kafka.consumer({ groupId: TOPIC, topics: [TOPIC], autoOffsetReset: 'earliest' })
  const running = consumer.run({ eachRecord: () => read++ })
  const began = performance.now()
  const value = 'x'.repeat(100)
  while (measured.length < minutes) {
    await sleep(STEP_MS)
    const due = Math.floor(((performance.now() - began) / 1000) * rate) - sent
    const single = Math.min(due, 10)
    const records = Array.from({ length: due - single }, (_, i) => ({ key: `${i}`, value }))
    const alone = Array.from({ length: single }, () => producer.send(TOPIC, { value }))
    await Promise.all([producer.sendBatch(TOPIC, records), ...alone])
    sent += due
    if (performance.now() - began < (measured.length + 1) * 60_000) continue
    const memory = measure()
    measured.push(memory)
    console.log(`minute ${measured.length}: ${text(memory)}, ${sent} records sent, ${read} read`)
  }
  while (read < sent) await Promise.race([sleep(STEP_MS), running])
  await kafka.close()
  await running
} finally {
  await server.stop()
  rmSync(dir, { recursive: true, force: true })
}

function text({ heap, external, rss }: Memory): string {
  return `heap ${heap.toFixed(1)} MB, external ${external.toFixed(1)} MB, rss ${rss.toFixed(0)} MB`
}

/**
 * The median of a quarter of the run. The first quarter does not count, because caches and compiled code still grow.
 */
function quarter(index: number): Memory {
  const part = measured.slice(Math.floor((index * minutes) / 4), Math.floor(((index + 1) * minutes) / 4))
  const of = (key: keyof Memory): number => median(part.map((one) => one[key]))
  return { heap: of('heap'), external: of('external'), rss: of('rss') }
}

const [before, after] = [quarter(1), quarter(3)]
const grown = (['heap', 'external', 'rss'] as const).filter((key) => after[key] > 1.1 * before[key] + 1)
const verdict = grown.length === 0 ? 'The memory is flat.' : `This has grown: ${grown.join(', ')}.`
console.log(`second quarter: ${text(before)}\nlast quarter:   ${text(after)}\n${verdict}`)
writeSection(options.out, '## Client memory', [
  'Written by `bench/client-soak.ts`; do not edit. One process sends and reads records of 100 bytes at a steady rate:',
  `${rate} a second for ${minutes} minutes, ${sent} in all. Each number is the median of a quarter of this time, after garbage collections.`,
  '',
  '| | Heap, MB | External, MB | RSS, MB |',
  '| --- | --- | --- | --- |',
  ...(
    [
      ['second quarter', before],
      ['last quarter', after],
    ] as const
  ).map(
    ([name, { heap, external, rss }]) =>
      `| ${name} | ${heap.toFixed(1)} | ${external.toFixed(1)} | ${rss.toFixed(0)} |`,
  ),
  '',
  verdict,
])
process.exitCode = grown.length === 0 ? 0 : 1
