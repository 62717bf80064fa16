/**
 * Measures the console: its size, how fast long lists are, and whether a search delays the broker in the same process. Writes a section of
 * docs/performance.md. A pair of rounds takes a second, so the default needs over half an hour.
 *
 *     node_modules/.bin/node bench/console.ts [--out FILE] [--pairs N]
 */
import { mkdtempDisposable } from 'node:fs/promises'
import { cpus, loadavg, tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { launchBrowser } from '../interop/lib/browser.ts'
import { keepProcessorsAwake } from './awake.ts'
import { type ConsoleNode, RECORDS, startConsoleNode, startNodeWithLogin } from './console-node.ts'
import { ATTEMPTS, filterTopics, scrollRecords, sizeOfFirstPage, TOPICS, WHEEL_PX } from './console-pages.ts'
import { SEARCH_HEAD, searchRow, thousands, verdict } from './console-rows.ts'
import { ROUND_MS, SearchTrial } from './console-search.ts'
import { writeSection } from './report.ts'

const LIMIT_MS = 120_000
/** At full speed the rise is large, so fewer pairs show it. */
const PAIRS_AT_FULL_SPEED = 40
/** Without the noise of a disk, a fifth of the pairs is enough. */
const SHARE_IN_MEMORY = 0.2

const { values } = parseArgs({
  options: { out: { type: 'string', default: 'docs/performance.md' }, pairs: { type: 'string', default: '1000' } },
})
const pairs = Number(values.pairs)
const pairsInMemory = Math.ceil(pairs * SHARE_IN_MEMORY)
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
  'The next table shows how much a search raises the 99th percentile of the time until a write is acknowledged. A producer writes a record each millisecond.',
  `A round takes ${ROUND_MS} ms. Rounds with and without a search take turns in ${pairs} pairs, with \`--memory\` in ${pairsInMemory}, at full speed in ${PAIRS_AT_FULL_SPEED}. "Typical round" is the median of the rises of these pairs.`,
  'Each round with a search begins 50 ms after the start of a new one. Half of them search six partitions, and the others search one.',
  '"All writes" compares the 99th percentiles of all writes together. It also shows rare stalls, but stalls of the machine make it less exact.',
  awake === null
    ? 'Idle processors could go to sleep, which adds noise. Run the script as root on Linux to prevent that.'
    : 'Idle processors did not go to sleep (`/dev/cpu_dma_latency`). So the times are short, and even a small delay shows.',
  'With a confidence of 95 %, the true rise is in the range in brackets. The goal of at most +5 % is met only if the whole range meets it.',
  '',
  ...SEARCH_HEAD,
  ...(await searchRows('default: flushes each write', (dir) => startConsoleNode(['--data', dir]), pairs, true)),
  ...(await searchRows('`--memory`', () => startConsoleNode(['--memory']), pairsInMemory, false)),
  ...(await searchRows('with a login, flushes each write', startNodeWithLogin, pairs, false)),
  '',
  "While producers write, a search decodes and filters in a process of Linux's class `SCHED_IDLE`. But each read still interrupts the broker's main thread, and a write that comes meanwhile waits.",
  'So these searches read at most 2 MB/s, in parts that grow from 32 KiB to 1 MiB. Without a login they read directly from the log. With a login they use fetches, because fetches check the permissions.',
  '`ottla console` runs in a process of its own, so there the broker only answers the fetches.',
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

async function searchRows(
  name: string,
  start: (dir: string) => Promise<ConsoleNode>,
  count: number,
  withFullSpeed: boolean,
): Promise<string[]> {
  console.error(`measuring the broker: ${name}`)
  await using dir = await mkdtempDisposable(join(tmpdir(), 'ottla-bench-'))
  await using node = await start(dir.path)
  using trial = new SearchTrial(node)
  const rows = [searchRow(name, await trial.delays(count, 'normal'), true)]
  if (withFullSpeed)
    rows.push(
      searchRow('the same, after a click on "Full speed"', await trial.delays(PAIRS_AT_FULL_SPEED, 'full'), false),
    )
  return rows
}
