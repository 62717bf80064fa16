/**
 * Measures the console: its size, and how fast long lists and searches are. Writes a section of bench/results.md.
 *
 *     node bench/console.ts [--out FILE]
 */
import { cpus, loadavg } from 'node:os'
import { parseArgs } from 'node:util'
import { launchBrowser } from '../interop/console/browser.ts'
import { install } from '../interop/harness/install.ts'
import { type ConsoleNode, RECORDS, startConsoleNode } from './console-node.ts'
import {
  ATTEMPTS,
  filterTopics,
  LISTED,
  openLists,
  scrollRecords,
  sizeOfFirstPage,
  TOPICS,
  WHEEL_PX,
} from './console-pages.ts'
import { median, writeSection } from './report.ts'

const LIMIT_MS = 120_000
/** No record matches, so a search reads the whole topic. */
const NO_MATCH = encodeURIComponent("total > 100000 and status = 'paid'")

const { values } = parseArgs({
  options: { out: { type: 'string', default: 'bench/results.md' } },
})
install(['npm', 'chromium'])
/** Other programs slow down everything that this measures. */
const load = loadavg()[0]!.toFixed(1)

writeSection(values.out, '## Console', [
  `Written by \`node bench/console.ts\`; do not edit. All programs share ${cpus().length} processors, and Chromium has no graphics card.`,
  `The load of the machine was ${load} before the start. The numbers are medians of ${ATTEMPTS} attempts.`,
  '',
  '| | Result | Goal |',
  '| --- | --- | --- |',
  ...(await pageRows()),
  ...(await listRows()),
])

async function pageRows(): Promise<string[]> {
  await using node = await startConsoleNode()
  const browser = await launchBrowser()
  try {
    const size = await sizeOfFirstPage(node.address)
    const page = await browser.newPage({ baseURL: node.address, viewport: { width: 1440, height: 1000 } })
    page.setDefaultTimeout(LIMIT_MS)
    const { wheel, drag, rows } = await scrollRecords(page)
    const alone = await searchThroughput(node)
    const busy = await whileWriting(node, () => searchThroughput(node))
    const filtering = await filterTopics(page, node.kafka)
    return [
      `| compressed JavaScript of the first page, KB | ${size.toFixed(1)} | at most 70: ${verdict(size <= 70)} |`,
      `| ${thousands(TOPICS)} topics: from a key in the filter to the next frame, ms, the slowest key | ${filtering.toFixed(0)} | at most 50: ${verdict(filtering <= 50)} |`,
      `| ${thousands(RECORDS)} records: frames per second with the right rows, while scrolling ${WHEEL_PX} pixels in each frame | ${wheel.toFixed(0)} | at least 45: ${verdict(wheel >= 45)} |`,
      `| the same with jumps as from the scroll bar, so that all rows are new in each frame | ${drag.toFixed(0)} | at least 45: ${verdict(drag >= 45)} |`,
      `| rows in the page meanwhile | ${rows} | at most 60: ${verdict(rows <= 60)} |`,
      `| records per second that a search with an expression reads in \`ottla dev\`, which has no limit | ${thousands(alone)} | - |`,
      `| the same while a producer writes a record each millisecond | ${thousands(busy)} | - |`,
    ]
  } finally {
    await browser.close()
  }
}

async function listRows(): Promise<string[]> {
  await using node = await startConsoleNode()
  const browser = await launchBrowser()
  try {
    const page = await browser.newPage({ viewport: { width: 1440, height: 1000 } })
    page.setDefaultTimeout(LIMIT_MS)
    const { cold, topics, groups } = await openLists(page, node)
    const row = (what: string, ms: number): string =>
      `| ${what}, ms | ${ms.toFixed(0)} | at most 1,000: ${verdict(ms <= 1000)} |`
    return [
      row(
        `${thousands(LISTED.topics)} topics and ${thousands(LISTED.groups)} lagging groups: from opening the topic list to its first row`,
        topics,
      ),
      row('the same for the group list', groups),
      row('the same for the topic list, immediately after `ottla console` has started', cold),
    ]
  } finally {
    await browser.close()
  }
}

/** Resolves to the records per second. */
async function searchThroughput({ address }: ConsoleNode): Promise<number> {
  const rates: number[] = []
  for (let at = 0; at < ATTEMPTS; at++) {
    const begin = performance.now()
    const lines = await (await fetch(`${address}/api/topics/events/records?filter=${NO_MATCH}`)).text()
    const last = lines.trimEnd().split('\n').at(-1)!
    const { searched } = JSON.parse(last) as { readonly searched?: number }
    if (searched !== RECORDS) throw new Error(`the search has not read all ${RECORDS} records: ${last}`)
    rates.push((RECORDS / (performance.now() - begin)) * 1000)
  }
  return median(rates)
}

/** Writes a record each millisecond until `work` ends. */
async function whileWriting<T>({ kafka }: ConsoleNode, work: () => Promise<T>): Promise<T> {
  const producer = kafka.producer()
  await producer.send('writes', { value: 'first' })
  const timer = setInterval(() => void producer.send('writes', { value: 'x'.repeat(500) }), 1)
  try {
    return await work()
  } finally {
    clearInterval(timer)
    await producer.flush()
  }
}

function verdict(isMet: boolean): string {
  return isMet ? 'met' : 'missed'
}

function thousands(count: number): string {
  return (Math.round(count / 100) * 100).toLocaleString('en')
}
