// A cluster and its services, each in its own process. Only timeouts and the default partition count are tuned.
import { appendFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Kafka } from '@ottla/client'
import type { ConnectorStatus } from '@ottla/client/connect-rest'
import { freePort } from '../../tools/free-port.mjs'
import { SHORT_GROUP_SESSIONS, SHORT_SESSIONS } from '../connect/workers.ts'
import { ottlaChild, runOttla } from '../harness/targets/ottla.ts'
import { propertiesText } from '../harness/targets/properties.ts'
import { type Cluster, type Part, securedCluster, singleBroker, startPart } from './clusters.ts'

type Settings = Readonly<Record<string, string>>

interface PlatformOptions {
  /** Three brokers with TLS, SCRAM and ACLs, instead of one without. */
  readonly isSecured?: boolean
  readonly brokerSettings?: Settings
  readonly workerSettings?: Settings
  /** Runs once the brokers are ready. */
  readonly beforeServices?: (platform: Platform) => Promise<unknown>
}

export class Platform implements AsyncDisposable {
  /** Receives the log of each process. */
  readonly dir: string
  /** The administrator's client properties. */
  readonly adminConfig: string
  #cluster: Cluster
  readonly #startCluster: () => Promise<Cluster>
  /** The URL of each service, by its environment variable. */
  readonly #urls: Record<string, string> = {}
  readonly #parts = new Map<string, Part>()
  /** Each starts a service for the current cluster. */
  readonly #serviceStarters: (() => Promise<void>)[] = []

  private constructor(cluster: Cluster, startCluster: () => Promise<Cluster>) {
    this.dir = cluster.dir
    this.#cluster = cluster
    this.#startCluster = startCluster
    this.adminConfig = join(this.dir, 'admin.properties')
    this.#useCluster(cluster)
  }

  static async start(
    partitions: number,
    { isSecured = false, brokerSettings, workerSettings, beforeServices }: PlatformOptions = {},
  ): Promise<Platform> {
    const startCluster = (): Promise<Cluster> =>
      (isSecured ? securedCluster : singleBroker)({
        ...SHORT_GROUP_SESSIONS,
        'num.partitions': partitions,
        'log.retention.check.interval.ms': 1000,
        'log.cleaner.backoff.ms': 500,
        ...brokerSettings,
      })
    const platform = new Platform(await startCluster(), startCluster)
    await beforeServices?.(platform)
    await Promise.all([
      platform.service('OTTLA_REGISTRY', ['registry'], '/subjects'),
      platform.service('OTTLA_CONNECT', ['connect', 'start'], '/readyz', {
        ...SHORT_SESSIONS,
        'scheduled.rebalance.max.delay.ms': '0',
        'offset.flush.interval.ms': '2000',
        ...(isSecured && { 'ottla.connector.allowed.addresses': '127.0.0.1,localhost' }),
        ...workerSettings,
      }),
    ])
    return platform
  }

  get kafka(): Kafka {
    return this.#cluster.kafka
  }

  get connectUrl(): string {
    return this.#urls['OTTLA_CONNECT']!
  }

  /** Authenticates the administrator to the services. */
  get headers(): { readonly authorization?: string } {
    const { password } = this.#cluster
    return password === undefined ? {} : { authorization: `Basic ${btoa(`admin:${password}`)}` }
  }

  /** The settings with which a connector logs in to the registry. */
  get registryLogin(): Settings {
    const { password } = this.#cluster
    const parts = password === undefined ? [] : ['key', 'value']
    return Object.fromEntries(
      parts.map((part) => [`${part}.converter.basic.auth.user.info`, `ottla-connect:${password}`]),
    )
  }

  get bootstrap(): string {
    return /^bootstrap\.servers=(.*)/m.exec(this.#cluster.propertiesOf())![1]!
  }

  get partNames(): readonly string[] {
    return [...this.#parts.keys()].sort()
  }

  /** Starts `ottla ARGS --port PORT` unless it is running, and resolves to its URL. The CLI finds it in `variable`. */
  async service(
    variable: string,
    args: readonly string[],
    readyPath: string,
    settings: Settings = {},
  ): Promise<string> {
    if (this.#urls[variable] !== undefined) return this.#urls[variable]
    const name = args[0]!
    const port = await freePort()
    const url = `http://127.0.0.1:${port}`
    const config = join(this.dir, `${name}.properties`)
    const start = async (): Promise<void> => {
      writeFileSync(config, this.#cluster.propertiesOf(name) + propertiesText(settings))
      const part = await startPart(
        name,
        () => ottlaChild([...args, '--config', config, '--port', String(port)], this.dir, this.#urls),
        async () => (await fetch(url + readyPath, { headers: this.headers }).catch(() => null))?.ok === true,
      )
      this.#parts.set(name, part)
    }
    await start()
    this.#serviceStarters.push(start)
    this.#urls[variable] = url
    return url
  }

  /** Kills every process, and starts an empty cluster. After `fill`, the services return at their addresses. */
  async replaceCluster(fill: () => Promise<void>): Promise<void> {
    await this[Symbol.asyncDispose]()
    this.#parts.clear()
    this.#useCluster(await this.#startCluster())
    await fill()
    await Promise.all(this.#serviceStarters.map((start) => start()))
  }

  #useCluster(cluster: Cluster): void {
    this.#cluster = cluster
    writeFileSync(this.adminConfig, cluster.propertiesOf())
    for (const [index, part] of cluster.brokers.entries()) {
      this.#parts.set(index === 0 ? 'broker' : `broker-${index + 1}`, part)
    }
  }

  /** Calls the worker's REST API as the administrator. Rejects unless it succeeds. */
  async request<T = void>(method: string, path: string, body?: object): Promise<T> {
    const headers = { ...this.headers, 'content-type': 'application/json' }
    const response = await fetch(this.connectUrl + path, { method, headers, body: body ? JSON.stringify(body) : null })
    const text = await response.text()
    if (!response.ok) throw new Error(`${method} ${path}: ${text}`)
    return (text === '' ? undefined : JSON.parse(text)) as T
  }

  /** Runs `ottla ARGS` as the administrator, and resolves to its standard output. Rejects if the command fails. */
  cli(...args: readonly string[]): Promise<string> {
    const { password } = this.#cluster
    const command = [...args, '--config', this.adminConfig]
    // Before the services run, there are no logins to add.
    if (password === undefined || !('OTTLA_CONNECT' in this.#urls)) return runOttla(command, this.#urls)
    if (args[0] === 'connect' && args[1] === 'create') {
      command.push(...Object.entries(this.registryLogin).map((setting) => setting.join('=')))
    }
    command.push('-X', `schema.registry.url=${this.#urls['OTTLA_REGISTRY']}`)
    command.push('-X', 'basic.auth.credentials.source=SASL_INHERIT')
    return runOttla(command, { ...this.#urls, OTTLA_CONNECT: this.connectUrl.replace('//', `//admin:${password}@`) })
  }

  /** Kills a process with SIGKILL. */
  kill(name: string): Promise<void> {
    return this.#parts.get(name)!.kill()
  }

  /** Shuts a process down cleanly. */
  stop(name: string): Promise<void> {
    return this.#parts.get(name)!.stop()
  }

  /** Kills a process with SIGKILL unless it has ended, and starts it again. */
  crash(name: string): Promise<void> {
    return this.#parts.get(name)!.crash()
  }

  /** The error of each failed connector and task. */
  async failures(): Promise<readonly string[]> {
    const response = await fetch(`${this.connectUrl}/connectors?expand=status`, { headers: this.headers })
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
      appendFileSync(join(this.dir, `${name}.log`), part.output())
      await part.kill()
    }
  }
}
