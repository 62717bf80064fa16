/** Three nodes with ACLs, and their observers: a quiet client, a scraper, the console and the stall probe. */
import { readFileSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { Kafka } from '@ottla/client'
import { sleep, startChild, stopChild, until } from '../../interop/harness/process.ts'
import type { LocalNode, Program } from '../../interop/harness/targets/local-nodes.ts'
import { freePort } from '../../tools/free-port.mjs'
import { Cluster, TIMEOUT_MS } from '../workloads/cluster.ts'
import { USER } from './tenants.ts'

export const QUIET_TOPIC = 'production.quiet'
export const SCRAPE_INTERVAL_MS = 15_000
const QUIET_PAUSE_MS = 50
/** The console's pages poll at this interval. */
const PAGE_INTERVAL_MS = 2000
/** Ticking every millisecond would inflate the idle CPU. A stall is overstated by at most this interval. */
const PROBE = `${import.meta.resolve('../hostile/probe.mjs')}?intervalMs=10`

const SCRAPE_LOGIN = { headers: { authorization: `Basic ${btoa(`${USER}:secret`)}` } }

const SETTINGS = [
  'listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,SSL:SSL,APPS:SASL_PLAINTEXT',
  'sasl.enabled.mechanisms=PLAIN',
  `listener.name.apps.plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required user_${USER}="secret";`,
  'authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer',
  'super.users=User:ANONYMOUS',
  'auto.create.topics.enable=false',
  'group.initial.rebalance.delay.ms=3000',
  'log.retention.check.interval.ms=60000',
  'offsets.retention.check.interval.ms=10000',
  'offsets.topic.num.partitions=50',
  'offsets.topic.compression.codec=1',
]

/** In ms. A stall is the CPU time of one turn of a node's event loop, and is measured only for Ottla. */
export interface Observed {
  readonly latenciesMs: number[]
  readonly stallsMs: number[]
}

export class WatchedCluster {
  readonly cluster: Cluster = new Cluster(tmpdir())
  /** Failures of the observers, and the errors that Ottla has logged. */
  readonly problems: Set<string> = new Set()
  readonly #appAddresses: string[] = []
  readonly #metricsUrls = new Map<LocalNode, string>()
  readonly #stopping = new AbortController()
  readonly #resources = new AsyncDisposableStack()
  #observed: Observed = { latenciesMs: [], stallsMs: [] }

  async start(program: Program, profileDir: string | undefined): Promise<void> {
    const isOttla = program.name === 'Ottla'
    const start = isOttla ? ['--import', PROBE, ...program.start] : program.start
    await this.cluster.start({ ...program, start }, 3, profileDir, async (node) => {
      const [apps, metrics] = [`127.0.0.1:${await freePort()}`, `127.0.0.1:${await freePort()}`]
      const text = readFileSync(node.properties, 'utf8').replace(/^listeners=.*/m, `$&,APPS://${apps}`)
      writeFileSync(node.properties, [text, ...SETTINGS, `ottla.http.address=${metrics}`].join('\n'))
      this.#appAddresses.push(apps)
      if (!isOttla) return
      this.#metricsUrls.set(node, `http://${metrics}/metrics`)
      node.onLine = (line) => {
        if (!line.startsWith('stall ')) {
          if (line.includes(' ERROR ')) this.problems.add(`node ${node.id}: ${line}`)
        } else if (node.isServing) {
          this.#observed.stallsMs.push(Number(line.split(' ')[1]))
        }
      }
    })
  }

  /** A client that is subject to the ACLs. It is closed with the cluster. */
  connect(): Kafka {
    const sasl = { mechanism: 'plain', username: USER, password: 'secret' } as const
    const timeouts = { callTimeoutMs: TIMEOUT_MS, missingTopicTimeoutMs: TIMEOUT_MS }
    return this.#resources.use(new Kafka({ brokers: this.#appAddresses, sasl, logger: 'error', ...timeouts }))
  }

  /** Returns what was observed since the last call. */
  take(): Observed {
    const observed = this.#observed
    this.#observed = { latenciesMs: [], stallsMs: [] }
    return observed
  }

  inBackground(name: string, loop: (signal: AbortSignal) => Promise<void>): void {
    const { signal } = this.#stopping
    loop(signal).catch((error: Error) => {
      if (!signal.aborted) this.problems.add(`${name}: ${error.message}`)
    })
  }

  startScraping(): void {
    for (const [node, url] of this.#metricsUrls) {
      this.inBackground(`the scrape of node ${node.id}`, async (signal) => {
        await sleep((node.id * SCRAPE_INTERVAL_MS) / this.#metricsUrls.size)
        while (!signal.aborted) {
          const pause = sleep(SCRAPE_INTERVAL_MS)
          await download(url, SCRAPE_LOGIN).catch((error: unknown) => {
            if (node.isServing) throw error
          })
          await pause
        }
      })
    }
  }

  /** The number of series of a metric on all nodes. null for Apache Kafka. */
  async countSeries(name: string): Promise<number | null> {
    let count = 0
    for (const url of this.#metricsUrls.values()) {
      count += (await (await fetch(url, SCRAPE_LOGIN)).text()).split(`\n${name}{`).length - 1
    }
    return this.#metricsUrls.size === 0 ? null : count
  }

  /** Runs `ottla console`, and polls it like an open page. */
  async openConsole({ command, start: [main] }: Program): Promise<void> {
    const child = startChild(command, [main!, 'console', '--port', '0', '-b', this.cluster.addresses.join()])
    this.#resources.defer(async () => {
      await stopChild(child)
    })
    const url = await until('the console', TIMEOUT_MS, () => /http:\/\/[\w.:]+/.exec(child.output())?.[0])
    await download(`${url}/api/overview`)
    this.inBackground('the console', async (signal) => {
      while (!signal.aborted) {
        await download(`${url}/api/overview`)
        await sleep(PAGE_INTERVAL_MS)
      }
    })
  }

  /** Writes to all brokers with `acks=all`. The returned function stops it, and resolves to the record count. */
  startQuietClient(): () => Promise<number> {
    const producer = this.connect().producer({ lingerMs: 0 })
    const records = this.cluster.nodes.map((_, partition) => ({ partition, value: 'quiet' }))
    const state = { isStopped: false, acknowledged: 0 }
    const write = async (): Promise<void> => {
      while (!state.isStopped) {
        const during = this.#observed
        const startMs = performance.now()
        await producer.sendBatch(QUIET_TOPIC, records)
        // A write that spans two phases counts in both.
        for (const { latenciesMs } of new Set([during, this.#observed])) latenciesMs.push(performance.now() - startMs)
        state.acknowledged += records.length
        await sleep(QUIET_PAUSE_MS)
      }
    }
    const writing = write()
    this.inBackground('the quiet client', () => writing)
    return async () => {
      state.isStopped = true
      await writing
      return state.acknowledged
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stopping.abort()
    await using _cluster = this.cluster
    await this.#resources.disposeAsync()
  }
}

/** Discards the body, because parsing it would delay the quiet client in this process. */
async function download(url: string, init: RequestInit = {}): Promise<void> {
  const response = await fetch(url, init)
  if (!response.ok) throw new Error(`${response.status} ${await response.text()}`)
  await response.body!.pipeTo(new WritableStream())
}
