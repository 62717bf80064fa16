/** Measures how much a search of the console delays the writes to the broker in the same process. Linux only. */
import { type ChildProcess, fork } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Producer } from '@ottla/client'
import { type ConsoleNode, RECORDS } from './console-node.ts'
import type { Pair } from './pairs.ts'

/** The trial asks after each slice of time whether the search has worked in it. */
export const SLICE_MS = 20
/** The request and its questions about the topic come before the first read. */
const REQUEST_MS = 100
/** The search counts producers as active for a second after their last write. */
const QUIET_MS = 1100
/** No record fits, so the search reads the whole topic. */
const FILTER = `filter=${encodeURIComponent('total > 100000 && status == "paid"')}`
/** The newest records may be in memory, and the oldest ones in files. */
const STARTS = ['start=newest', 'start=oldest']

/** The times until writes were acknowledged, in ms. */
export interface Delays {
  /** All writes from the request to the end of the search, compared with those to the other broker. */
  readonly whole: Pair
  readonly firstSecond: Pair
  /** The writes to the searched broker in the rests between the reads. */
  readonly resting: Float64Array
  /** The length of the search, in ms. */
  readonly ms: number
}

interface Slice {
  /** One list for each node. */
  readonly times: readonly number[][]
  /** True if the process that filters has run. */
  readonly hasWorked: boolean
}

/** Writes to nodes in turn, and searches in one of them. */
export class SearchTrial implements Disposable {
  readonly #nodes: readonly ConsoleNode[]
  readonly #producers: readonly Producer[]
  /** This process starts only once. After a `fork`, the parent is slow for a while, which would count as a delay by the search. */
  readonly #searcher: ChildProcess = fork(new URL('./console-searcher.ts', import.meta.url))

  constructor(...nodes: readonly ConsoleNode[]) {
    this.#nodes = nodes
    this.#producers = nodes.map(({ kafka }) => kafka.producer())
    this.#searcher.on('exit', (status) => {
      if (status !== null) throw new Error('the search has failed, see above')
    })
  }

  [Symbol.dispose](): void {
    this.#searcher.kill()
  }

  /**
   * Searches the whole topic `count` times at the normal speed. Needs two equal nodes. The noise of the machine reaches both at the same time, so
   * the node without a search shows the normal delay. They swap their roles after each search.
   */
  async delays(count: number): Promise<Delays[]> {
    // Each broker starts the process that filters, and the compiler needs some time for the code.
    await this.#writeWhile(sleep(QUIET_MS), null)
    for (const node of [0, 1]) await this.#writeWhile(this.#search(node, STARTS[0]!), null)
    const found: Delays[] = []
    for (let at = 0; at < count; at++) {
      const node = at % 2
      const pid = childOf(this.#nodes[node]!.pid)
      const begin = performance.now()
      const slices = await this.#writeWhile(this.#search(node, STARTS[Math.floor(at / 2) % 2]!), pid)
      const ms = performance.now() - begin
      // The broker reads shortly before the process runs, and answers shortly after it.
      const isResting = (_: Slice, index: number): boolean =>
        index * SLICE_MS >= REQUEST_MS && slices.slice(index - 1, index + 2).every(({ hasWorked }) => !hasWorked)
      const pairOf = (some: Slice[]): Pair => ({ changed: timesOf(some, node), plain: timesOf(some, 1 - node) })
      const firstSecond = pairOf(slices.slice(0, 1000 / SLICE_MS))
      found.push({ whole: pairOf(slices), firstSecond, resting: timesOf(slices.filter(isResting), node), ms })
      console.error(`  search ${at + 1} of ${count}`)
    }
    return found
  }

  /** A search at full speed has no rests. It is so short that rounds with and without it can take turns quickly. */
  async delaysAtFullSpeed(count: number): Promise<Pair[]> {
    const pairs: Pair[] = []
    for (let at = 0; at < count; at++) {
      const begin = performance.now()
      const changed = timesOf(await this.#writeWhile(this.#search(0, 'speed=full'), null), 0)
      pairs.push({ changed, plain: timesOf(await this.#writeWhile(sleep(performance.now() - begin), null), 0) })
    }
    return pairs
  }

  /** Returns the records per second of a search while nobody writes. */
  async speedAlone(): Promise<number> {
    await sleep(QUIET_MS)
    const rounds = 20
    const begin = performance.now()
    for (let at = 0; at < rounds; at++) await this.#search(0, '')
    return ((rounds * RECORDS) / (performance.now() - begin)) * 1000
  }

  /** `node` is an index into the nodes. */
  async #search(node: number, query: string): Promise<void> {
    this.#searcher.send(`${this.#nodes[node]!.address}/api/topics/events/records?${FILTER}&${query}`)
    const [searched] = (await once(this.#searcher, 'message')) as [number]
    if (searched !== RECORDS) throw new Error(`the search has read ${searched} of ${RECORDS} records`)
  }

  /** Writes a record each millisecond until `work` ends. `pid` is the process that filters. */
  async #writeWhile(work: Promise<unknown>, pid: number | null): Promise<Slice[]> {
    const state = { isOver: false }
    void work.then(() => (state.isOver = true))
    const slices: Slice[] = []
    const last: Promise<unknown>[] = []
    let ran = pid === null ? '' : runTimeOf(pid)
    let node = 0
    for (let end = performance.now() + SLICE_MS; !state.isOver; end += SLICE_MS) {
      const times = this.#nodes.map((): number[] => [])
      for (; performance.now() < end; await sleep(1)) {
        node = (node + 1) % this.#nodes.length
        const [from, own] = [performance.now(), times[node]!]
        const sent = this.#producers[node]!.send('writes', { value: 'x'.repeat(500) })
        last[node] = sent.then(() => own.push(performance.now() - from))
      }
      const before = ran
      if (pid !== null) ran = runTimeOf(pid)
      slices.push({ times, hasWorked: ran !== before })
    }
    // The topic has one partition, so the answers of each node come in order.
    await Promise.all(last)
    return slices
  }
}

function timesOf(slices: readonly Slice[], node: number): Float64Array {
  return Float64Array.from(slices.flatMap(({ times }) => times[node]!))
}

function childOf(pid: number): number {
  const child = Number(readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8'))
  if (!(child > 0)) throw new Error('the broker must have exactly one child, which filters. Is `chrt` installed?')
  return child
}

/** The text changes whenever the process runs. */
function runTimeOf(pid: number): string {
  return readFileSync(`/proc/${pid}/schedstat`, 'utf8')
}
