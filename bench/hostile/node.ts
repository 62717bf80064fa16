/** `ottla dev` with a probe in every process, and a quiet client that writes and reads all the time. */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { Kafka } from '@ottla/client'
import { type Child, sleep, startChild, stopChild, until } from '../../interop/harness/process.ts'
import { currentBundle } from '../../tools/command.mjs'
import { SAMPLE } from './computation.ts'
import { type Target, TOPICS } from './input.ts'

const START_MS = 120_000
const QUIET_PAUSE_MS = 20

/** The worst values since the last call of `take`, in ms. */
export interface Worst {
  /** By process. */
  readonly stallsMs: Map<string, number>
  /** From the quiet client's `send` until its consumer has the record. */
  latencyMs: number
}

export class WatchedNode {
  readonly target: Target
  /** The errors of the quiet client. */
  readonly errors: string[] = []
  /** The child processes that had to be replaced. */
  readonly restarts: string[] = []
  readonly #child: Child
  /** The processes that run beside `ottla dev`. */
  readonly #standalone: readonly Child[]
  readonly #started = new Set<string>()
  readonly #dir: string
  readonly #kafka: Kafka
  #worst: Worst = { stallsMs: new Map(), latencyMs: 0 }
  #isStopping = false

  private constructor(child: Child, standalone: readonly Child[], dir: string, target: Target) {
    this.#child = child
    this.#standalone = standalone
    this.#dir = dir
    this.target = target
    this.#kafka = new Kafka({ brokers: [target.kafka], logger: 'error' })
    for (const line of child.output().split('\n')) this.#onProbeLine(line)
    for (const { process } of [child, ...standalone]) {
      createInterface({ input: process.stdout }).on('line', (line) => this.#onProbeLine(line))
    }
  }

  static async start(): Promise<WatchedNode> {
    const dir = mkdtempSync(join(tmpdir(), 'ottla-hostile-'))
    const program = join(await currentBundle(), 'command.js')
    const env = { NODE_OPTIONS: `--import ${import.meta.resolve('./probe.mjs')}` }
    const spawn = (...args: string[]): Child => startChild(process.execPath, [program, ...args], env, dir)
    const ports = ['kafka', 'http', 'registry', 'gateway', 'connect', 'sql'].flatMap((name) => [`--${name}-port`, '0'])
    const child = spawn('dev', '--json', ...ports)
    const line = await until('ottla dev', START_MS, () => /^.*"kafka":.*$/m.exec(child.output())?.[0])
    const target = JSON.parse(line) as Omit<Target, 'mqtt' | 'mcp'>
    const gateway = ['gateway', '-b', target.kafka, '--port', '0', '--mqtt-port', '0']
    const devices = spawn(...gateway)
    const mqtt = await until('ottla gateway', START_MS, () => /mqtt:\/\/\S+/.exec(devices.output())?.[0])
    const agent = spawn('mcp', '-b', target.kafka, '--port', '0', '--registry', target.registry, '--no-server')
    const mcp = await until('ottla mcp', START_MS, () => /http:\S+\/mcp/.exec(agent.output())?.[0])
    const node = new WatchedNode(child, [devices, agent], dir, { ...target, mqtt, mcp })
    await node.#prepare()
    return node
  }

  /** The end of its output if the broker's process has ended, or null. */
  get lastWords(): string | null {
    return this.#child.ended() ? this.#child.output().slice(-2000) : null
  }

  /** The highest resident memory of the broker's process so far. */
  get peakMegabytes(): number {
    return Number(/VmHWM:\s+(\d+)/.exec(readFileSync(`/proc/${this.#child.process.pid}/status`, 'utf8'))![1]) / 1024
  }

  /** Says if a standalone service has exited, or if the gateway hangs or has lost its consumer. Otherwise null. */
  async serviceFailure(): Promise<string | null> {
    const exited = this.#standalone.find((child) => child.ended())
    if (exited !== undefined) return `a standalone service has exited\n${exited.output().slice(-2000)}`
    const url = `${this.target.gateway}/consumers/quiet/instances/quiet/subscription`
    try {
      const response = await fetch(url, { signal: AbortSignal.timeout(START_MS) })
      const body = await response.text()
      return response.ok ? null : `the gateway responds with ${response.status} ${body}`
    } catch (error) {
      return `the gateway is not responding: ${String((error as Error).cause ?? error)}`
    }
  }

  take(): Worst {
    const worst = this.#worst
    this.#worst = { stallsMs: new Map(), latencyMs: 0 }
    return worst
  }

  async stop(): Promise<void> {
    this.#isStopping = true
    if (!this.#child.ended()) await this.#kafka.close()
    for (const child of this.#standalone) await stopChild(child)
    await stopChild(this.#child)
    rmSync(this.#dir, { recursive: true, force: true })
  }

  async #prepare(): Promise<void> {
    const { topics } = this.#kafka.admin()
    for (const [name, configs] of Object.entries({ ...TOPICS, quiet: {}, sample: {}, ruled: {} })) {
      await topics.create({ name, partitions: 1, configs })
    }
    await this.#kafka.producer().send('sample', { value: JSON.stringify(SAMPLE) })
    const rule = {
      schemaType: 'JSON',
      schema: '{"type":"array"}',
      metadata: { properties: { 'ottla.enforce': 'value' } },
    }
    const response = await fetch(`${this.target.registry}/subjects/enforced-value/versions`, {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify(rule),
    })
    if (!response.ok) throw new Error(`the registry refuses the schema: ${await response.text()}`)
    await fetch(`${this.target.gateway}/consumers/quiet`, { method: 'POST', body: '{"name":"quiet"}' })
    const failed = (error: Error): void => {
      if (!this.#isStopping) this.errors.push(error.message)
    }
    const consumer = this.#kafka.consumer({ topics: ['quiet'], autoOffsetReset: 'earliest' })
    const eachRecord = ({ value }: { value: unknown }): void => {
      this.#worst.latencyMs = Math.max(this.#worst.latencyMs, performance.now() - Number(String(value)))
    }
    consumer.run({ eachRecord }).catch(failed)
    void this.#write(failed)
  }

  async #write(failed: (error: Error) => void): Promise<void> {
    const producer = this.#kafka.producer()
    while (!this.#isStopping) {
      await producer.send('quiet', { value: String(performance.now()) }).catch(failed)
      await sleep(QUIET_PAUSE_MS)
    }
  }

  #onProbeLine(line: string): void {
    const [kind, value = '', command = ''] = line.split(' ')
    if (kind === 'started') {
      if (this.#started.has(value)) this.restarts.push(value)
      this.#started.add(value)
    } else if (kind === 'stall') {
      const name = command === 'dev' ? 'broker' : command
      const { stallsMs } = this.#worst
      stallsMs.set(name, Math.max(stallsMs.get(name) ?? 0, Number(value)))
    }
  }
}
