/** Runs user code, which also works unchanged in Node against real brokers. */
import type { Logger, Network } from '@ottla/base'
import * as client from '@ottla/client'
import { NodeClock, NodeRandom, nodeCryptography } from '@ottla/io-node'
import type { Line, ProgramView } from './messages.ts'

const MAX_LINES = 100
const MAX_LINE_CHARS = 500
const IMPORT_PATTERN = /^\s*import\s*\{([^}]*)\}\s*from\s*['"]([^'"]+)['"];?/gm

type Main = (...globals: unknown[]) => Promise<void>
const AsyncFunction = (async () => {}).constructor as new (...parts: string[]) => Main

export function createKafka(network: Network, logger: Logger, options: client.KafkaOptions): client.Kafka {
  const world = { clock: new NodeClock(), random: new NodeRandom(), network, cryptography: nodeCryptography, logger }
  return new client.Kafka({ ...options, world })
}

/** One run of a program. */
export class Program implements ProgramView {
  readonly lines: Line[] = []
  readonly #network: Network
  readonly #clients: client.Kafka[] = []
  readonly #timers = new Set<ReturnType<typeof setTimeout>>()
  #isStopped = false
  #hasReturned = false

  constructor(network: Network, code: string) {
    this.#network = network
    this.#run(code).catch((error: unknown) => this.fail(error))
  }

  /** As in Node, a program lives while it has timers or clients. */
  get isRunning(): boolean {
    return !this.#isStopped && (!this.#hasReturned || this.#timers.size > 0 || this.#clients.length > 0)
  }

  fail(error: unknown): void {
    this.#print(true, error)
    this.stop()
  }

  /** Consumers commit and leave their groups, so the next run resumes without delay. */
  stop(): void {
    this.#isStopped = true
    for (const timer of this.#timers) clearTimeout(timer)
    for (const kafka of this.#clients.splice(0)) kafka.close().catch(() => {})
  }

  async #run(code: string): Promise<void> {
    const log = (...values: unknown[]): void => this.#print(false, ...values)
    const error = (...values: unknown[]): void => this.#print(true, ...values)
    const globals = {
      console: { log, info: log, warn: error, error },
      setTimeout: (run: () => void, ms?: number) => this.#timer(run, ms, false),
      setInterval: (run: () => void, ms?: number) => this.#timer(run, ms, true),
      importOf: (name: string) => this.#module(name),
    }
    const body = code.replace(IMPORT_PATTERN, (_, names: string, from: string) => {
      return `const {${names.replaceAll(' as ', ': ')}} = importOf('${from}');`
    })
    if (/^\s*import\s/m.test(body)) {
      throw new Error("Unsupported import syntax. Use this form: import { Kafka } from 'ottla/client'")
    }
    await new AsyncFunction(...Object.keys(globals), `'use strict'; { ${body}\n}`)(...Object.values(globals))
    this.#hasReturned = true
  }

  #module(name: string): object {
    if (name === 'node:timers/promises') {
      return { setTimeout: (ms: number) => new Promise<void>((resolve) => void this.#timer(resolve, ms, false)) }
    }
    if (name !== 'ottla/client') {
      throw new Error(`Cannot import ${name}: the playground provides only ottla/client and node:timers/promises`)
    }
    const logger: Logger = {
      log: (level, message) => (level === 'warn' || level === 'error' ? this.#print(true, message) : undefined),
      enabled: (level) => level === 'warn' || level === 'error',
      child: () => logger,
    }
    const open = (options: client.KafkaOptions): client.Kafka => {
      if (this.#isStopped) throw new Error('the program is stopped')
      return this.#clients[this.#clients.push(createKafka(this.#network, logger, options)) - 1]!
    }
    return {
      ...client,
      Kafka: new Proxy(client.Kafka, { construct: (_, [options]: [client.KafkaOptions]) => open(options) }),
    }
  }

  #timer(run: () => void, ms: number | undefined, repeats: boolean): unknown {
    if (this.#isStopped) return undefined
    const timer = (repeats ? setInterval : setTimeout)(() => {
      if (!repeats) this.#timers.delete(timer)
      Promise.resolve()
        .then(run)
        .catch((error: unknown) => this.fail(error))
    }, ms)
    this.#timers.add(timer)
    return timer
  }

  #print(isError: boolean, ...values: unknown[]): void {
    if (this.#isStopped) return
    this.lines.push({ text: values.map(textOf).join(' ').slice(0, MAX_LINE_CHARS), isError })
    if (this.lines.length > MAX_LINES) this.lines.shift()
  }
}

function textOf(value: unknown): string {
  if (typeof value !== 'object' || value === null || value instanceof Error || Buffer.isBuffer(value)) {
    return String(value)
  }
  return JSON.stringify(value, (_, item: unknown) => (typeof item === 'bigint' ? String(item) : item))
}
