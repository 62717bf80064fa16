/** Measures how much a search of the console delays the writes to the broker in the same process. */
import { type ChildProcess, fork } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Producer } from '@ottla/client'
import type { ConsoleNode } from './console-node.ts'
import type { Pair } from './pairs.ts'

export const ROUND_MS = 400
/** The time in which a search gets going, or ends. */
const SETTLE_MS = 50
/** After this time, the reads of a slowed search in one partition have their full size. */
const GROWN_MS = 350
/** The time from one such read to the next. A round begins at a random point of it, so that the rounds see the usual number of reads. */
const LARGE_READ_MS = 524
/** A search reports its progress only a few times a second, so a round is too short to measure its speed. */
const SPEED_MS = 4000
/** No record fits, so the search reads the whole topic. */
const FILTER = `filter=${encodeURIComponent('total > 100000 && status == "paid"')}`
/**
 * The newest records may be in memory, and the oldest ones in files. A search begins with small reads. If it reads all partitions, a round sees only these.
 * If it reads one partition, the reads grow sooner, so a round also sees large ones.
 */
const STARTS = ['start=newest', 'start=oldest', 'start=newest&partition=0', 'start=oldest&partition=0']

export interface Delays {
  /** The times until the writes were acknowledged, in ms: a round without a search, and the round with a search next to it. */
  readonly pairs: readonly Pair[]
  /** Records per second that the search reads meanwhile. */
  readonly speed: number
  /** The share of the time in which the broker's main thread runs, from 0 to 1. */
  readonly busy: { readonly calm: number; readonly searching: number }
}

/** Writes to a node, with and without a search. */
export class SearchTrial implements Disposable {
  readonly #node: ConsoleNode
  readonly #producer: Producer
  /** This process starts only once. After a `fork`, the parent is slow for a while, which would count as a delay by the search. */
  readonly #searcher: ChildProcess = fork(new URL('./console-searcher.ts', import.meta.url))

  constructor(node: ConsoleNode) {
    this.#node = node
    this.#producer = node.kafka.producer()
    this.#searcher.on('exit', (status) => {
      if (status !== null) throw new Error('the search has failed, see above')
    })
  }

  [Symbol.dispose](): void {
    this.#searcher.kill()
  }

  /** The two cases take turns in short rounds, so that other programs disturb both of them. `phase` says which part of a search a round sees. */
  async delays(count: number, speed: 'normal' | 'full', phase: 'start' | 'later' = 'start'): Promise<Delays> {
    const query = speed === 'full' ? '&speed=full' : ''
    // The compiler needs some time for the code of the broker and of the search.
    await this.#whileSearching(query, () => this.#write(SPEED_MS))
    const { searched } = await this.#whileSearching(query, () => this.#write(SPEED_MS))
    const busy = { calm: 0, searching: 0 }
    const round = async (kind: keyof typeof busy): Promise<Float64Array> => {
      const isLater = phase === 'later' && kind === 'searching'
      await this.#write(isLater ? GROWN_MS + Math.random() * LARGE_READ_MS : SETTLE_MS)
      const before = this.#mainThreadMs()
      const times = await this.#write(ROUND_MS)
      busy[kind] += (this.#mainThreadMs() - before) / (count * ROUND_MS)
      return times
    }
    const pairs: Pair[] = []
    const starts = phase === 'start' ? STARTS : STARTS.filter((start) => start.includes('partition'))
    for (let at = 0; at < count; at++) {
      const start = `${query}&${starts[at % starts.length]!}`
      // The broker does some work at fixed intervals. With a fixed order, this work could always fall into the same case.
      const early = Math.random() < 0.5 ? await round('calm') : null
      const { result: changed } = await this.#whileSearching(start, () => round('searching'))
      pairs.push({ plain: early ?? (await round('calm')), changed })
    }
    return { pairs, speed: (searched / SPEED_MS) * 1000, busy }
  }

  /** Returns the records per second of a search while nobody writes. */
  async speedAlone(): Promise<number> {
    // The search is slow for a second after the last write.
    await sleep(1100)
    return ((await this.#whileSearching('', async () => await sleep(SPEED_MS))).searched / SPEED_MS) * 1000
  }

  async #whileSearching<T>(query: string, work: () => Promise<T>): Promise<{ result: T; searched: number }> {
    this.#searcher.send(`${this.#node.address}/api/topics/events/records?${FILTER}${query}`)
    const result = await work()
    this.#searcher.send('stop')
    const [searched] = (await once(this.#searcher, 'message')) as [number]
    return { result, searched }
  }

  /** Writes a record each millisecond. Returns for each one the time until it is acknowledged, in ms. */
  async #write(ms: number): Promise<Float64Array> {
    const sent: Promise<number>[] = []
    for (const end = performance.now() + ms; performance.now() < end; await sleep(1)) {
      const from = performance.now()
      sent.push(this.#producer.send('writes', { value: 'x'.repeat(500) }).then(() => performance.now() - from))
    }
    return Float64Array.from(await Promise.all(sent))
  }

  /** The processor time of the broker's main thread so far, in ms. Linux only. */
  #mainThreadMs(): number {
    return Number.parseInt(readFileSync(`/proc/${this.#node.pid}/schedstat`, 'utf8'), 10) / 1e6
  }
}
