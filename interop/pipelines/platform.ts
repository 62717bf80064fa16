// A broker and its services, each in its own process. Only timeouts and the default partition count are configured.
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Kafka } from '@ottla/client'
import type { ConnectorStatus } from '@ottla/client/connect-rest'
import { freePort } from '../../tools/free-port.mjs'
import { SHORT_GROUP_SESSIONS, SHORT_SESSIONS } from '../connect/workers.ts'
import { type Child, killChild, until } from '../harness/process.ts'
import { freshStart, ottlaChild, runOttla } from '../harness/targets/ottla.ts'
import { propertiesText } from '../harness/targets/properties.ts'
import type { Target as Broker } from '../harness/targets/target.ts'

const TIMEOUT_MS = 120_000

type Part = Pick<Broker, 'crash' | 'kill' | 'output'>

export class Platform implements AsyncDisposable {
  readonly kafka: Kafka
  /** Receives the log of each process. */
  readonly dir: string
  /** Tells the CLI where the broker and the services are. */
  readonly #env: Record<string, string>
  readonly #parts = new Map<string, Part>()

  private constructor(broker: Broker) {
    this.kafka = new Kafka({ brokers: [broker.bootstrap], logger: 'error' })
    this.dir = broker.dir
    this.#env = { OTTLA_BROKERS: broker.bootstrap }
    this.#parts.set('broker', broker)
  }

  static async start(partitions: number, workerSettings: Readonly<Record<string, string>> = {}): Promise<Platform> {
    const platform = new Platform(
      await freshStart({
        ...SHORT_GROUP_SESSIONS,
        'num.partitions': partitions,
        'log.retention.check.interval.ms': 1000,
        'log.cleaner.backoff.ms': 500,
      }),
    )
    const config = join(platform.dir, 'worker.properties')
    writeFileSync(
      config,
      propertiesText({
        ...SHORT_SESSIONS,
        'scheduled.rebalance.max.delay.ms': '0',
        'offset.flush.interval.ms': 2000,
        ...workerSettings,
      }),
    )
    await Promise.all([
      platform.service('OTTLA_REGISTRY', ['registry'], '/subjects'),
      platform.service('OTTLA_CONNECT', ['connect', 'start', '--config', config], '/readyz'),
    ])
    return platform
  }

  get connectUrl(): string {
    return this.#env['OTTLA_CONNECT']!
  }

  get partNames(): readonly string[] {
    return [...this.#parts.keys()].sort()
  }

  /** Starts `ottla ARGS --port PORT` unless it is running, and resolves to its URL. The CLI finds it in `variable`. */
  async service(variable: string, args: readonly string[], readyPath: string): Promise<string> {
    if (this.#env[variable] !== undefined) return this.#env[variable]
    const name = args[0]!
    const port = await freePort()
    const url = `http://127.0.0.1:${port}`
    const children: Child[] = []
    const start = async (): Promise<void> => {
      const child = ottlaChild([...args, '--port', String(port)], this.dir, this.#env)
      children.push(child)
      const isReady = async (): Promise<true | undefined> => {
        if (child.ended()) throw new Error(`${name} exited: ${child.output()}`)
        return (await fetch(url + readyPath).catch(() => null))?.ok || undefined
      }
      await until(`${name} is ready`, TIMEOUT_MS, isReady, () => child.output())
    }
    const kill = (): Promise<void> => killChild(children.at(-1)!)
    this.#parts.set(name, {
      kill,
      crash: () => kill().then(start),
      output: () => children.map((child) => child.output()).join('\nkill -9\n'),
    })
    await start()
    this.#env[variable] = url
    return url
  }

  /** Runs `ottla ARGS`, and resolves to its standard output. Rejects if the command fails. */
  cli(...args: readonly string[]): Promise<string> {
    return runOttla(args, this.#env)
  }

  /** Kills a process with SIGKILL, and starts it again. */
  crash(name: string): Promise<void> {
    return this.#parts.get(name)!.crash()
  }

  /** The error of each failed connector and task. */
  async failures(): Promise<readonly string[]> {
    const response = await fetch(`${this.connectUrl}/connectors?expand=status`)
    if (!response.ok) return [`the worker responded with status ${response.status}`]
    return Object.values((await response.json()) as Record<string, { status: ConnectorStatus }>).flatMap(({ status }) =>
      [status.connector, ...status.tasks]
        .filter(({ state }) => state === 'FAILED')
        .map(({ trace }) => `${status.name}: ${trace?.split('\n')[0]}`),
    )
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.kafka.close()
    for (const [name, part] of this.#parts) {
      writeFileSync(join(this.dir, `${name}.log`), part.output())
      await part.kill()
    }
  }
}
