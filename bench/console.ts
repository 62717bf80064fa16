/**
 * Measures the console: its size, how fast long lists are, and whether a search delays the broker in the same process. Writes a section of
 * docs/performance.md.
 *
 *     node_modules/.bin/node bench/console.ts [--out FILE] [--rounds N]
 */
import { readFileSync } from 'node:fs'
import { cpus, loadavg } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { gzipSync } from 'node:zlib'
import { Kafka, type Producer } from '@ottla/client'
import { launchBrowser, type Page } from '../interop/lib/browser.ts'
import { nodeBinary } from '../interop/lib/cache.ts'
import { startChild, stopChild, until } from '../interop/lib/process.ts'
import { currentBundle } from '../tools/command.mjs'
import { median, writeSection } from './report.ts'

const TOPICS = 10_000
const RECORDS = 100_000
const LIMIT_MS = 120_000
const ROUND_MS = 400
/** The time in which a search gets going, or ends. */
const SETTLE_MS = 40
const ALONE_MS = 1100
const ATTEMPTS = 5
/** About one step of a mouse wheel. */
const WHEEL_PX = 120

const { values } = parseArgs({
  options: { out: { type: 'string', default: 'docs/performance.md' }, rounds: { type: 'string', default: '40' } },
})
const rounds = Number(values.rounds)
const command = join(await currentBundle(), 'command.js')
const node = startChild(nodeBinary, [command, 'dev', '--memory', '--json', '--kafka-port', '0', '--http-port', '0'])
const ready = await until(
  'ottla dev',
  LIMIT_MS,
  () => /"kafka":"([^"]+)".*"http":"([^"]+)"/.exec(node.output()) ?? undefined,
)
const [bootstrap, address] = [ready[1]!, ready[2]!]
const kafka = new Kafka({ brokers: [bootstrap], logger: 'error' })
const browser = await launchBrowser()
/** Other programs slow down everything that this measures. */
const load = Math.round(loadavg()[1]!)

try {
  const size = await sizeOfFirstPage()
  await writeRecords()
  const { calm, control, searching, speed, busy } = await delays()
  const alone = await speedAlone()
  const page = await browser.newPage({ baseURL: address, viewport: { width: 1440, height: 1000 } })
  page.setDefaultTimeout(LIMIT_MS)
  const scrolling = await scrollRecords(page)
  const filtering = await filterTopics(page)
  const change = (ms: number): string => `${ms < calm ? '' : '+'}${((ms / calm - 1) * 100).toFixed(0)} %`
  const verdict = (isMet: boolean): string => (isMet ? 'met' : 'missed')
  const isNoisy = Math.abs(control - calm) > Math.abs(searching - calm * 1.05)
  const thousands = (count: number): string => (Math.round(count / 1000) * 1000).toLocaleString('en')
  writeSection(values.out, '## Console', [
    `Written by \`node_modules/.bin/node bench/console.ts\`; do not edit. Chromium without a graphics card and \`ottla dev --memory\` share ${cpus().length} processors.`,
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
    `| acknowledged write, 99th percentile, ms: without and with a search that never ends | ${calm.toFixed(2)}, ${searching.toFixed(2)} (${change(searching)}) | at most +5 %: ${isNoisy ? 'too much noise to say' : verdict(searching <= calm * 1.05)} |`,
    `| the same without a search once more, which shows the noise | ${control.toFixed(2)} (${change(control)}) | - |`,
    `| share of the time in which the broker's main thread works: without and with the search | ${(busy.calm * 100).toFixed(0)} %, ${(busy.searching * 100).toFixed(0)} % | - |`,
    `| records per second that a search with an expression reads: during these writes, and alone | ${thousands(speed)}, ${thousands(alone)} | - |`,
    '',
    'While the scroll bar is dragged, the code of the console takes about an eighth of the work. The browser needs the rest to lay out',
    'the new text and to paint it. A graphics card would do the painting.',
    '',
    "A search decodes and filters in a thread with a low priority. But the broker's main thread still answers its fetches and receives their bytes, and a write that",
    'comes meanwhile waits. So while producers write, searches read at most 3 MB/s, in parts of 32 KiB. `ottla console` runs in a process of its own, so there the broker only answers the fetches.',
  ])
} finally {
  await browser.close()
  await kafka.close()
  await stopChild(node)
}

async function sizeOfFirstPage(): Promise<number> {
  const html = await (await fetch(address)).text()
  const scripts = Array.from(html.matchAll(/(?:src|href)="([^"]+\.js)"/g), ([, path]) => path!)
  const sizes = await Promise.all(
    scripts.map(async (path) => gzipSync(Buffer.from(await (await fetch(address + path)).arrayBuffer())).length),
  )
  return sizes.reduce((total, one) => total + one, 0) / 1000
}

async function writeRecords(): Promise<void> {
  await kafka.admin().topics.create({ name: 'events', partitions: 6 })
  const producer = kafka.producer()
  for (let at = 0; at < RECORDS; at += 1000) {
    const records = Array.from({ length: 1000 }, (_, n) => {
      const value = { id: at + n, status: 'paid', total: n / 7, customer: { country: 'DE' }, note: 'x'.repeat(200) }
      return { key: `key-${at + n}`, value: JSON.stringify(value) }
    })
    await producer.sendBatch('events', records)
  }
}

interface Delays {
  /** The median of the rounds' 99th percentiles, in ms. So a few rounds in which the machine stalls do not decide.
   * `control` is measured like `calm`, so their difference is the noise of the machine.
   */
  readonly calm: number
  readonly control: number
  readonly searching: number
  /** Records per second that the search reads meanwhile. */
  readonly speed: number
  /** The share of the time in which the broker's main thread runs, from 0 to 1. */
  readonly busy: { readonly calm: number; readonly searching: number }
}

/** The three cases take turns in short rounds, so that other programs disturb all of them. */
async function delays(): Promise<Delays> {
  await kafka.admin().topics.create({ name: 'writes', partitions: 1 })
  const producer = kafka.producer()
  // The compiler needs some time for the code of the broker and of the search.
  await whileSearching(async () => await timesOfWrites(producer, 6 * ROUND_MS))
  const [calm, control, searching]: [number[], number[], number[]] = [[], [], []]
  let searched = 0
  const p99 = (times: number[]): number => times.sort((a, b) => a - b)[Math.floor(times.length * 0.99)]!
  const busyMs = new Map<number[], number>()
  const measure = async (times: number[]): Promise<void> => {
    const before = mainThreadMs()
    times.push(p99(await timesOfWrites(producer, ROUND_MS)))
    busyMs.set(times, (busyMs.get(times) ?? 0) + mainThreadMs() - before)
  }
  for (let round = 0; round < rounds; round++) {
    for (const times of round % 2 === 0 ? [calm, control] : [control, calm]) await measure(times)
    searched += await whileSearching(() => measure(searching))
  }
  const share = (times: number[]): number => busyMs.get(times)! / (rounds * ROUND_MS)
  const busy = { calm: share(calm), searching: share(searching) }
  const speed = (searched / (rounds * (ROUND_MS + SETTLE_MS))) * 1000
  return { calm: median(calm), control: median(control), searching: median(searching), speed, busy }
}

/** The processor time of the broker's main thread so far, in ms. Linux only. */
function mainThreadMs(): number {
  return Number.parseInt(readFileSync(`/proc/${node.process.pid!}/schedstat`, 'utf8'), 10) / 1e6
}

/** Searches for something that no record has, again and again, until `work` ends. Resolves to the number of searched records. */
async function whileSearching(work: () => Promise<unknown>): Promise<number> {
  const end = new AbortController()
  const url = `${address}/api/topics/events/records?filter=${encodeURIComponent('total > 100000 && status == "paid"')}`
  let searched = 0
  const search = async (): Promise<void> => {
    for (;;) {
      const before = searched
      const answer = await fetch(url, { signal: end.signal })
      if (!answer.ok) throw new Error(await answer.text())
      for await (const text of answer.body!.pipeThrough(new TextDecoderStream())) {
        for (const [, count] of text.matchAll(/"searched":(\d+),/g)) searched = before + Number(count)
      }
    }
  }
  const searching = search().catch((error: unknown) => {
    if (!end.signal.aborted) throw error
  })
  await sleep(SETTLE_MS)
  await work()
  end.abort()
  await searching
  await sleep(SETTLE_MS)
  return searched
}

/** Writes a record each millisecond. Returns for each one the time until it is acknowledged, in ms. */
async function timesOfWrites(producer: Producer, ms: number): Promise<number[]> {
  const sent: Promise<number>[] = []
  for (const end = performance.now() + ms; performance.now() < end; await sleep(1)) {
    const from = performance.now()
    sent.push(producer.send('writes', { value: 'x'.repeat(500) }).then(() => performance.now() - from))
  }
  return await Promise.all(sent)
}

/** Returns the records per second of a search while nobody writes. */
async function speedAlone(): Promise<number> {
  await sleep(ALONE_MS)
  return ((await whileSearching(async () => await sleep(ALONE_MS))) / (ALONE_MS + SETTLE_MS)) * 1000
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
