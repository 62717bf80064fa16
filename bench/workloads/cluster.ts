/** The nodes of one system. They stay up, and warm, from one workload to the next. */
import { copyFileSync, existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { Kafka } from '@ottla/client'
import { certificatesDir } from '../../interop/harness/cache.ts'
import { until } from '../../interop/harness/process.ts'
import { type LocalNode, localNodes, type Program } from '../../interop/harness/targets/local-nodes.ts'
import { freePort } from '../../tools/free-port.mjs'
import type { Workload } from './catalog.ts'
import { flushDirtyPages } from './disk.ts'

export const TIMEOUT_MS = 120_000
export const RETENTION_CHECK_MS = 5000

/** With the defaults, retention runs every five minutes, and a deleted topic occupies the disk for another minute. */
export const CLEANUP_SETTINGS: Readonly<Record<string, string>> = {
  'log.retention.check.interval.ms': String(RETENTION_CHECK_MS),
  'log.initial.task.delay.ms': '1000',
  'log.segment.delete.delay.ms': '500',
}

export const CA_FILE: string = join(certificatesDir, 'ca.pem')

export class Cluster {
  readonly dir: string
  readonly nodes: LocalNode[] = []
  readonly tlsAddresses: string[] = []
  #profileDir: string | undefined
  #program: Program | undefined

  constructor(parentDir: string) {
    this.dir = mkdtempSync(join(parentDir, 'cluster-'))
  }

  /** Each node is a broker and a controller. `profileDir` enables `startProfile`, for Ottla only. */
  async start(
    program: Program,
    size: number,
    profileDir?: string,
    configure?: (node: LocalNode) => Promise<void>,
  ): Promise<void> {
    this.#profileDir = profileDir
    const places = Array.from({ length: size }, () => ({ host: '127.0.0.1', namespace: null }))
    const settings = {
      ...CLEANUP_SETTINGS,
      'default.replication.factor': String(size),
      'offsets.topic.replication.factor': String(size),
      'transaction.state.log.replication.factor': String(size),
      'transaction.state.log.min.isr': String(Math.min(size, 2)),
      'min.insync.replicas': String(Math.min(size, 2)),
      'listener.security.protocol.map': 'CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,SSL:SSL',
      'ssl.keystore.type': 'PEM',
      'ssl.keystore.location': join(certificatesDir, 'node.pem'),
    }
    this.nodes.push(...(await localNodes(this.dir, { program, places, settings })))
    for (const { properties } of this.nodes) {
      const address = `127.0.0.1:${await freePort()}`
      writeFileSync(properties, readFileSync(properties, 'utf8').replace(/^listeners=.*/m, `$&,SSL://${address}`))
      this.tlsAddresses.push(address)
    }
    const flags = profileDir === undefined ? [] : ['--import', import.meta.resolve('./profiler.mjs')]
    for (const node of this.nodes) await configure?.(node)
    this.#program = { ...program, start: [...flags, ...program.start] }
    await Promise.all(this.nodes.map((node) => this.startNode(node)))
  }

  async startNode(node: LocalNode, timeoutMs?: number): Promise<void> {
    await node.start(this.#program, undefined, timeoutMs)
  }

  /** Profiles the nodes until disposal. Returns null if profiling is disabled. */
  startProfile(name: string, nodes: readonly LocalNode[] = this.nodes): AsyncDisposable | null {
    const dir = this.#profileDir
    if (dir === undefined) return null
    const toggle = (): void => nodes.forEach(({ pid }) => process.kill(pid, 'SIGUSR2'))
    toggle()
    return {
      [Symbol.asyncDispose]: async () => {
        toggle()
        for (const { id, properties } of nodes) {
          const file = `${properties}.cpuprofile`
          await until('the profile is written', TIMEOUT_MS, () => existsSync(file) || undefined)
          copyFileSync(file, join(dir, `${name}.${id}.cpuprofile`))
          rmSync(file)
        }
      },
    }
  }

  get addresses(): string[] {
    return this.nodes.map(({ address }) => address)
  }

  sum(measure: (node: LocalNode) => number): number {
    return this.nodes.reduce((sum, node) => sum + measure(node), 0)
  }

  /** Resolves when all partitions respond. Disposal leaves neither files nor dirty pages to the next measurement. */
  async createTopic({ name, partitions, topicConfig = {} }: Workload): Promise<AsyncDisposable> {
    await using kafka = this.client()
    await kafka.admin().topics.create({ name, partitions, configs: topicConfig })
    await kafka.admin().offsets.list(name, 'end')
    return { [Symbol.asyncDispose]: () => this.#deleteTopic(name) }
  }

  /** The paths of a topic's segments, including those that were renamed for deletion but still exist. */
  segmentFiles(topic: string): string[] {
    return this.#partitionDirs(topic).flatMap((dir) =>
      readdirSync(dir)
        .map((name) => join(dir, name.replace(/\.deleted$/, '')))
        .filter((file) => file.endsWith('.log')),
    )
  }

  /** Includes directories that were renamed for deletion. */
  async countPartitionDirs(topics: readonly string[]): Promise<number> {
    const names = await Promise.all(this.nodes.map(({ logDir }) => readdir(logDir)))
    const wanted = new Set(topics)
    return names.flat().filter((name) => wanted.has(name.replace(/-\d+(\.\w+-delete)?$/, ''))).length
  }

  client(): Kafka {
    const timeouts = { callTimeoutMs: TIMEOUT_MS, missingTopicTimeoutMs: TIMEOUT_MS }
    return new Kafka({ brokers: this.addresses, logger: 'error', ...timeouts })
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.nodes.map((node) => node.kill()))
    rmSync(this.dir, { recursive: true, force: true })
  }

  async #deleteTopic(topic: string): Promise<void> {
    await using kafka = this.client()
    // The load generator may have been stopped before it could delete its last short-lived topic.
    const all = (await kafka.admin().topics.list()).map(({ name }) => name)
    const topics = all.filter((name) => name === topic || name.startsWith(`${topic}.`))
    await kafka.admin().topics.delete(topics)
    await until(
      `the files of ${topic} are deleted`,
      TIMEOUT_MS,
      async () => (await this.countPartitionDirs(topics)) === 0 || undefined,
    )
    flushDirtyPages(this.dir)
  }

  #partitionDirs(topic: string): string[] {
    return this.nodes.flatMap(({ logDir }) =>
      readdirSync(logDir)
        .filter((name) => name.startsWith(`${topic}-`))
        .map((name) => join(logDir, name)),
    )
  }
}
