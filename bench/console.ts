/**
 * Measures the console: its size, how fast long lists are, and whether a search delays the broker in the same process. Writes a section of
 * docs/performance.md.
 *
 *     node_modules/.bin/node bench/console.ts [--out FILE] [--rounds N]
 */
import { mkdtempSync, rmSync } from 'node:fs'
import { cpus, loadavg, tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { gzipSync } from 'node:zlib'
import { launchBrowser, type Page } from '../interop/lib/browser.ts'
import { RECORDS, startConsoleNode } from './console-node.ts'
import { type Delays, delays, ROUND_MS, speedAlone } from './console-search.ts'
import { median, writeSection } from './report.ts'

const TOPICS = 10_000
const LIMIT_MS = 120_000
const ATTEMPTS = 5
/** About one step of a mouse wheel. */
const WHEEL_PX = 120

const { values } = parseArgs({
  options: { out: { type: 'string', default: 'docs/performance.md' }, rounds: { type: 'string', default: '120' } },
})
const rounds = Number(values.rounds)
/** Other programs slow down everything that this measures. */
const load = Math.round(loadavg()[1]!)
const onDisk = await delaysOnDisk()
await using node = await startConsoleNode(['--memory'])
const { address, kafka } = node
const browser = await launchBrowser()

try {
  const size = await sizeOfFirstPage()
  const inMemory = await delays(node, rounds)
  const alone = await speedAlone(node)
  const page = await browser.newPage({ baseURL: address, viewport: { width: 1440, height: 1000 } })
  page.setDefaultTimeout(LIMIT_MS)
  const scrolling = await scrollRecords(page)
  const filtering = await filterTopics(page)
  const thousands = (count: number): string => (Math.round(count / 1000) * 1000).toLocaleString('en')
  writeSection(values.out, '## Console', [
    `Written by \`node_modules/.bin/node bench/console.ts\`; do not edit. Chromium without a graphics card and \`ottla dev\` share ${cpus().length} processors.`,
    `The numbers of the pages are medians of ${ATTEMPTS} attempts. For the writes, the cases take turns ${rounds} times, with a write each millisecond for ${ROUND_MS} ms. The result is the median of these rounds.`,
    `The load of the machine was ${load} before the start. Above ${cpus().length}, other programs make all results worse.`,
    '',
    '| | result | goal |',
    '| --- | --- | --- |',
    `| compressed JavaScript of the first page, KB | ${size.toFixed(1)} | at most 70: ${verdict(size <= 70)} |`,
    `| ${thousands(TOPICS)} topics: from a key in the filter to the next picture, ms, the slowest key | ${filtering.toFixed(0)} | at most 50: ${verdict(filtering <= 50)} |`,
    `| ${thousands(RECORDS)} records: pictures per second while scrolling fast, ${WHEEL_PX} pixels in each picture | ${scrolling.wheel.toFixed(0)} | at least 45: ${verdict(scrolling.wheel >= 45)} |`,
    `| the same while dragging the scroll bar, so that all rows are new in each picture | ${scrolling.drag.toFixed(0)} | at least 45: ${verdict(scrolling.drag >= 45)} |`,
    `| rows in the page meanwhile | ${scrolling.rows} | - |`,
    ...rowsOf('with the default settings, which flush each write to the disk', onDisk),
    ...rowsOf('with `--memory`', inMemory),
    `| records per second that a search with an expression reads: during these writes, and alone | ${thousands(inMemory.speed)}, ${thousands(alone)} | - |`,
    '',
    'While the scroll bar is dragged, the code of the console takes about an eighth of the work. The browser needs the rest to lay out',
    'the new text and to paint it. A graphics card would do the painting.',
    '',
    "A search decodes and filters in a thread with a low priority. But the broker's main thread still reads the bytes, and a write that comes meanwhile waits.",
    'So while producers write, searches read at most 2 MB/s, in parts of 32 KiB, and directly from the log. With fetches at 3 MB/s, the 99th percentile rose by a fifth.',
    'If the broker has a login, the console still uses fetches, because they check the permissions. This case is not measured here.',
    '`ottla console` runs in a process of its own, so there the broker only answers the fetches.',
  ])
} finally {
  await browser.close()
}

function verdict(isMet: boolean): string {
  return isMet ? 'met' : 'missed'
}

async function delaysOnDisk(): Promise<Delays> {
  const dir = mkdtempSync(join(tmpdir(), 'ottla-bench-'))
  try {
    await using durable = await startConsoleNode(['--data', dir])
    return await delays(durable, rounds)
  } finally {
    rmSync(dir, { recursive: true, force: true })
  }
}

function rowsOf(storage: string, { calm, control, searching, busy }: Delays): string[] {
  const change = (ms: number): string => `${ms < calm ? '' : '+'}${((ms / calm - 1) * 100).toFixed(0)} %`
  const isNoisy = Math.abs(control - calm) > Math.abs(searching - calm * 1.05)
  return [
    `| ${storage}: acknowledged write, 99th percentile, ms, without and with a search that never ends | ${calm.toFixed(2)}, ${searching.toFixed(2)} (${change(searching)}) | at most +5 %: ${isNoisy ? 'too much noise to say' : verdict(searching <= calm * 1.05)} |`,
    `| the same without a search once more, which shows the noise | ${control.toFixed(2)} (${change(control)}) | - |`,
    `| share of the time in which the broker's main thread works: without and with the search | ${(busy.calm * 100).toFixed(0)} %, ${(busy.searching * 100).toFixed(0)} % | - |`,
  ]
}

async function sizeOfFirstPage(): Promise<number> {
  const html = await (await fetch(address)).text()
  const scripts = Array.from(html.matchAll(/(?:src|href)="([^"]+\.js)"/g), ([, path]) => path!)
  const sizes = await Promise.all(
    scripts.map(async (path) => gzipSync(Buffer.from(await (await fetch(address + path)).arrayBuffer())).length),
  )
  return sizes.reduce((total, one) => total + one, 0) / 1000
}

/** Returns the pictures per second for both speeds, and the most rows that the page had. */
async function scrollRecords(page: Page): Promise<{ wheel: number; drag: number; rows: number }> {
  await page.goto('/topics/events')
  await page.getByRole('table', { name: 'Records' }).getByRole('link').first().waitFor()
  const { wheel, drag, rows } = await page.evaluate<{ wheel: number[]; drag: number[]; rows: number }>(`(async () => {
    const frame = () => new Promise((resolve) => requestAnimationFrame(resolve))
    const loaded = () => Number(document.querySelector('table.records').getAttribute('aria-rowcount')) - 1
    while (loaded() < ${RECORDS}) {
      scrollTo(0, document.documentElement.scrollHeight)
      await frame()
    }
    scrollTo(0, 0)
    await frame()
    const [wheel, drag] = [[], []]
    let rows = 0
    for (const [speeds, pixels] of [[wheel, ${WHEEL_PX}], [drag, 1500]]) {
      while (speeds.length < ${ATTEMPTS}) {
        const begin = performance.now()
        let frames = 0
        for (; performance.now() - begin < 1000; frames++) {
          scrollBy(0, pixels)
          await frame()
          rows = Math.max(rows, document.querySelectorAll('table.records tbody tr').length)
        }
        speeds.push(frames / ((performance.now() - begin) / 1000))
      }
    }
    return { wheel, drag, rows }
  })()`)
  return { wheel: median(wheel), drag: median(drag), rows }
}

/** Returns the longest time in ms from a key to the next picture. */
async function filterTopics(page: Page): Promise<number> {
  const names = Array.from({ length: TOPICS }, (_, n) => ({ name: `team-${n % 97}.stream-${n}`, partitions: 1 }))
  for (let at = 0; at < names.length; at += 500) await kafka.admin().topics.create(names.slice(at, at + 500))
  await page.goto('/topics')
  await page
    .getByText(/10,00\d/)
    .first()
    .waitFor()
  const keys = await page.evaluate<number[][]>(`(async () => {
    const field = document.querySelector('input.filter')
    const text = 'stream-9'
    const times = []
    for (let length = 1; length <= text.length; length++) {
      const attempts = []
      for (let round = 0; round < ${ATTEMPTS}; round++) {
        field.value = text.slice(0, length - 1)
        field.dispatchEvent(new Event('input', { bubbles: true }))
        await new Promise((resolve) => requestAnimationFrame(() => setTimeout(resolve)))
        const begin = performance.now()
        field.value = text.slice(0, length)
        field.dispatchEvent(new Event('input', { bubbles: true }))
        await new Promise((resolve) => requestAnimationFrame(() => setTimeout(resolve)))
        attempts.push(performance.now() - begin)
      }
      times.push(attempts)
    }
    return times
  })()`)
  return Math.max(...keys.map(median))
}
