/**
 * Measures the console: its size, how fast long lists are, and whether a search delays the broker in the same process. Writes a section of
 * docs/performance.md. A slowed search takes a minute, so the default needs about 40 minutes.
 *
 *     node_modules/.bin/node bench/console.ts [--out FILE] [--searches N]
 */
import { mkdtempDisposable } from 'node:fs/promises'
import { cpus, loadavg, tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { launchBrowser } from '../interop/console/browser.ts'
import { keepProcessorsAwake } from './awake.ts'
import { type ConsoleNode, RECORDS, startConsoleNode, startNodeWithLogin } from './console-node.ts'
import { ATTEMPTS, filterTopics, scrollRecords, sizeOfFirstPage, TOPICS, WHEEL_PX } from './console-pages.ts'
import { inPercent, SEARCH_HEAD, searchRow, thousands, verdict } from './console-rows.ts'
import { SearchTrial, SLICE_MS } from './console-search.ts'
import { typicalRise } from './pairs.ts'
import { writeSection } from './report.ts'

const LIMIT_MS = 120_000
const SEARCHES_AT_FULL_SPEED = 40

const { values } = parseArgs({
  options: { out: { type: 'string', default: 'docs/performance.md' }, searches: { type: 'string', default: '10' } },
})
const searches = Number(values.searches)
/** Other programs slow down everything that this measures. */
const load = loadavg()[0]!.toFixed(1)
using awake = keepProcessorsAwake()

writeSection(values.out, '## Console', [
  `Written by \`node_modules/.bin/node bench/console.ts\`; do not edit. All programs share ${cpus().length} processors, and Chromium has no graphics card.`,
  `The load of the machine was ${load} before the start. The numbers of the pages are medians of ${ATTEMPTS} attempts.`,
  '',
  '| | result | goal |',
  '| --- | --- | --- |',
  ...(await pageRows()),
  '',
  'The next table shows how much a search raises the 99th percentile (p99) of the time until a write is acknowledged.',
  'Two equal brokers run side by side, and a program writes a record each millisecond to them in turn. One broker has a search, and they swap after each search.',
  `Each row has ${searches} searches through all ${thousands(RECORDS)} records, half of them backwards. A cell has the median of their rises.`,
  'With a confidence of 95 %, the true rise is in the range in brackets. The goal of at most +5 % is met only if the whole range meets it.',
  '',
  ...SEARCH_HEAD,
  await slowedRow('default: flushes each write', onDisk),
  await slowedRow('`--memory`', () => startConsoleNode(['--memory'])),
  await slowedRow('with a login, flushes each write', startNodeWithLogin),
  '',
  '- "Whole search" has all writes from the request to the last answer.',
  '- The other broker has the same noise of the machine at the same time. This comparison shows each delay inside the broker, but not a delay of the whole machine.',
  `- A slowed search reads once in two seconds and rests in between. "Rests" are the slices of ${SLICE_MS} ms in which the process that filters has not run, and their neighbours have not either.`,
  '  This comparison also shows a delay of the whole machine, but not a delay that lasts through the rests.',
  '- A search reads its first 4 MiB at once. This happens in the first second.',
  awake === null
    ? '- Idle processors could go to sleep, which adds noise. Run the script as root on Linux to prevent that.'
    : '- Idle processors did not go to sleep (`/dev/cpu_dma_latency`). So the times are short, and even a small delay shows.',
  '',
  await fullSpeedSentence(),
])

async function pageRows(): Promise<string[]> {
  await using node = await startConsoleNode(['--memory'])
  const browser = await launchBrowser()
  try {
    const size = await sizeOfFirstPage(node.address)
    const page = await browser.newPage({ baseURL: node.address, viewport: { width: 1440, height: 1000 } })
    page.setDefaultTimeout(LIMIT_MS)
    const { wheel, drag, rows } = await scrollRecords(page)
    using trial = new SearchTrial(node)
    const alone = await trial.speedAlone()
    const filtering = await filterTopics(page, node.kafka)
    return [
      `| compressed JavaScript of the first page, KB | ${size.toFixed(1)} | at most 70: ${verdict(size <= 70)} |`,
      `| ${thousands(TOPICS)} topics: from a key in the filter to the next picture, ms, the slowest key | ${filtering.toFixed(0)} | at most 50: ${verdict(filtering <= 50)} |`,
      `| ${thousands(RECORDS)} records: pictures per second with the right rows, while scrolling ${WHEEL_PX} pixels in each picture | ${wheel.toFixed(0)} | at least 45: ${verdict(wheel >= 45)} |`,
      `| the same with jumps as from the scroll bar, so that all rows are new in each picture | ${drag.toFixed(0)} | at least 45: ${verdict(drag >= 45)} |`,
      `| rows in the page meanwhile | ${rows} | at most 60: ${verdict(rows <= 60)} |`,
      `| records per second that a search with an expression reads while nobody writes | ${thousands(alone)} | - |`,
    ]
  } finally {
    await browser.close()
  }
}

function onDisk(dir: string): Promise<ConsoleNode> {
  return startConsoleNode(['--data', dir])
}

async function slowedRow(name: string, start: (dir: string) => Promise<ConsoleNode>): Promise<string> {
  console.error(`measuring the broker: ${name}`)
  await using firstDir = await newDir()
  await using secondDir = await newDir()
  await using first = await start(firstDir.path)
  await using second = await start(secondDir.path)
  using trial = new SearchTrial(first, second)
  const row = searchRow(name, await trial.delays(searches))
  console.error(row)
  return row
}

async function fullSpeedSentence(): Promise<string> {
  await using dir = await newDir()
  await using node = await onDisk(dir.path)
  using trial = new SearchTrial(node)
  const rise = inPercent(typicalRise(await trial.delaysAtFullSpeed(SEARCHES_AT_FULL_SPEED)))
  return `After a click on "Full speed", the rise for the default broker is ${rise}, compared with the time after each of ${SEARCHES_AT_FULL_SPEED} searches.`
}

function newDir(): ReturnType<typeof mkdtempDisposable> {
  return mkdtempDisposable(join(tmpdir(), 'ottla-bench-'))
}
