/** `ottla dev` with a probe in its event loop, and a quiet client that writes and reads all the time. */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { Kafka } from '@ottla/client'
import { type Child, sleep, startChild, stopChild, until } from '../../interop/harness/process.ts'
import { currentBundle } from '../../tools/command.mjs'
import { type Target, TOPICS } from './input.ts'

const START_MS = 120_000
const QUIET_PAUSE_MS = 20

/** The worst values since the last call of `take`, in ms. */
export interface Worst {
  stretchMs: number
  /** From the quiet client's `send` until its consumer has the record. */
  latencyMs: number
}

export class WatchedNode {
  readonly target: Target
  /** The errors of the quiet client. */
  readonly errors: string[] = []
  readonly #child: Child
  readonly #devices: Child
  readonly #dir: string
  readonly #kafka: Kafka
  #worst: Worst = { stretchMs: 0, latencyMs: 0 }
  #isStopping = false

  private constructor(child: Child, devices: Child, dir: string, target: Target) {
    this.#child = child
    this.#devices = devices
    this.#dir = dir
    this.target = target
    this.#kafka = new Kafka({ brokers: [target.kafka], logger: 'error' })
    createInterface({ input: child.process.stdout }).on('line', (line) => {
      if (line.startsWith('stretch ')) this.#note('stretchMs', Number(line.slice('stretch '.length)))
    })
  }

  static async start(): Promise<WatchedNode> {
    const dir = mkdtempSync(join(tmpdir(), 'ottla-hostile-'))
    const program = ['--import', join(import.meta.dirname, 'probe.mjs'), join(await currentBundle(), 'command.js')]
    const ports = ['kafka', 'http', 'registry', 'gateway', 'connect'].flatMap((name) => [`--${name}-port`, '0'])
    const child = startChild(process.execPath, [...program, 'dev', '--json', ...ports], {}, dir)
    const line = await until('ottla dev', START_MS, () => /^.*"kafka":.*$/m.exec(child.output())?.[0])
    const target = JSON.parse(line) as Omit<Target, 'mqtt'>
    const gateway = ['gateway', '-b', target.kafka, '--port', '0', '--mqtt-port', '0']
    const devices = startChild(process.execPath, [...program, ...gateway], {}, dir)
    const mqtt = await until('ottla gateway', START_MS, () => /mqtt:\/\/\S+/.exec(devices.output())?.[0])
    const node = new WatchedNode(child, devices, dir, { ...target, mqtt })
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

  /** False if a gateway has ended or hangs, or has lost its consumer, because its process has started again. */
  async isGatewayIntact(): Promise<boolean> {
    const url = `${this.target.gateway}/consumers/quiet/instances/quiet/subscription`
    const response = await fetch(url, { signal: AbortSignal.timeout(START_MS) }).catch(() => null)
    await response?.arrayBuffer()
    return response?.ok === true && !this.#devices.ended()
  }

  take(): Worst {
    const worst = this.#worst
    this.#worst = { stretchMs: 0, latencyMs: 0 }
    return worst
  }

  async stop(): Promise<void> {
    this.#isStopping = true
    if (!this.#child.ended()) await this.#kafka.close()
    await stopChild(this.#devices)
    await stopChild(this.#child)
    rmSync(this.#dir, { recursive: true, force: true })
  }

  async #prepare(): Promise<void> {
    const { topics } = this.#kafka.admin()
    for (const [name, configs] of Object.entries({ ...TOPICS, quiet: {} })) {
      await topics.create({ name, partitions: 1, configs })
    }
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
    const failed = (error: Error): void => void (this.#isStopping || this.errors.push(error.message))
    const consumer = this.#kafka.consumer({ topics: ['quiet'], autoOffsetReset: 'earliest' })
    const eachRecord = ({ value }: { value: unknown }): void =>
      this.#note('latencyMs', performance.now() - Number(String(value)))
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

  #note(name: keyof Worst, ms: number): void {
    this.#worst[name] = Math.max(this.#worst[name], ms)
  }
}
