/** Measures how much a search of the console delays the writes to the broker in the same process. Needs curl. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { closeSync, openSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Producer } from '@ottla/client'
import type { ConsoleNode } from './console-node.ts'
import { median } from './report.ts'

export const ROUND_MS = 400
/** The time in which a search gets going, or ends. */
const SETTLE_MS = 100
/** curl repeats the search so many times, which takes longer than any measurement. */
const SEARCHES = 50
/** A search reports its progress only a few times a second, so a round is too short to measure its speed. */
const SPEED_MS = 4000

export interface Delays {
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
export async function delays({ kafka, address, pid }: ConsoleNode, rounds: number): Promise<Delays> {
  await kafka.admin().topics.create({ name: 'writes', partitions: 1 })
  const producer = kafka.producer()
  // The compiler needs some time for the code of the broker and of the search.
  await whileSearching(address, async () => await timesOfWrites(producer, 6 * ROUND_MS))
  const [calm, control, searching]: [number[], number[], number[]] = [[], [], []]
  const p99 = (times: number[]): number => times.sort((a, b) => a - b)[Math.floor(times.length * 0.99)]!
  const busyMs = new Map<number[], number>()
  const measure = async (times: number[]): Promise<void> => {
    const before = mainThreadMs(pid)
    times.push(p99(await timesOfWrites(producer, ROUND_MS)))
    busyMs.set(times, (busyMs.get(times) ?? 0) + mainThreadMs(pid) - before)
  }
  for (let round = 0; round < rounds; round++) {
    for (const times of round % 2 === 0 ? [calm, control] : [control, calm]) await measure(times)
    await whileSearching(address, () => measure(searching))
  }
  const share = (times: number[]): number => busyMs.get(times)! / (rounds * ROUND_MS)
  const busy = { calm: share(calm), searching: share(searching) }
  const searched = await whileSearching(address, () => timesOfWrites(producer, SPEED_MS))
  const speed = (searched / (SPEED_MS + SETTLE_MS)) * 1000
  return { calm: median(calm), control: median(control), searching: median(searching), speed, busy }
}

/** The processor time of the broker's main thread so far, in ms. Linux only. */
function mainThreadMs(pid: number): number {
  return Number.parseInt(readFileSync(`/proc/${pid}/schedstat`, 'utf8'), 10) / 1e6
}

/**
 * Searches for something that no record has, again and again, until `work` ends. Resolves to the number of searched records. Another process reads the
 * answers, as a browser would. In this process, that work would delay the producer, and would count as time of the broker.
 */
async function whileSearching(address: string, work: () => Promise<unknown>): Promise<number> {
  const url = `${address}/api/topics/events/records?filter=${encodeURIComponent('total > 100000 && status == "paid"')}`
  const file = join(tmpdir(), `ottla-search-${process.pid}`)
  const out = openSync(file, 'w')
  const curl = spawn(
    'curl',
    ['--silent', '--no-buffer', '--fail', '--fail-early', ...Array<string>(SEARCHES).fill(url)],
    { stdio: ['ignore', out, 'inherit'] },
  )
  const ended = once(curl, 'exit')
  await sleep(SETTLE_MS)
  await work()
  if (curl.exitCode !== null)
    throw new Error(`the search has ended too early, and curl has the status ${curl.exitCode}`)
  curl.kill()
  await ended
  closeSync(out)
  const counts = Array.from(readFileSync(file, 'utf8').matchAll(/"searched":(\d+),/g), ([, count]) => Number(count))
  rmSync(file)
  await sleep(SETTLE_MS)
  // The count begins again with each search.
  return counts.reduce((sum, count, at) => ((counts[at + 1] ?? 0) < count ? sum + count : sum), 0)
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
export async function speedAlone({ address }: ConsoleNode): Promise<number> {
  // The search is slow for a second after the last write.
  await sleep(1100)
  return ((await whileSearching(address, async () => await sleep(SPEED_MS))) / (SPEED_MS + SETTLE_MS)) * 1000
}
