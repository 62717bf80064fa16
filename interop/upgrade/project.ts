// A user's project folder, and one build of Ottla that runs in it.
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { type ConsumerRecord, Kafka, readRanges } from '@ottla/client'
import { currentBundle } from '../../tools/command.mjs'
import { rootDir } from '../harness/cache.ts'
import { type Child, commandOutput, startChild, stopChild, until } from '../harness/process.ts'
import { type Release, releaseProject } from '../harness/releases.ts'

const START_TIMEOUT_MS = 120_000

/** For `expect.poll`. A killed member keeps its partitions until its session expires. */
export const WAIT = { timeout: 150_000, interval: 250 }

export interface Build {
  /** The script of the `ottla` command. */
  readonly command: string
  /** The directory from which programs import `ottla`. */
  readonly packageDir: string
}

export function releaseBuild(release: Release): Build {
  const packageDir = releaseProject(release)
  return { command: join(packageDir, 'node_modules', '.bin', 'ottla'), packageDir }
}

export async function currentBuild(): Promise<Build> {
  return { command: join(await currentBundle(), 'command.js'), packageDir: rootDir }
}

type Addresses = Readonly<Record<'kafka' | 'http' | 'registry' | 'connect' | 'sql', string>>

interface TextRecord {
  readonly key: string | null
  readonly value: string | null
}

/** One kind of stored data. A release stores it, and the current build must continue with it. */
export interface Check {
  readonly name: string
  readonly store: (project: Project) => Promise<void>
  /** Runs last, so that the release is stopped with work in flight. */
  readonly interrupt?: (project: Project) => Promise<void>
  readonly verify: (project: Project) => Promise<void>
}

export interface StartOptions {
  /** The time at which the clocks of all processes begin, so that old data does not expire. */
  readonly nowMs?: number
  /** Connectors store the address of the registry. Default: a free port. */
  readonly registryPort?: number
}

export class Project implements AsyncDisposable {
  readonly dir: string
  readonly build: Build
  readonly addresses: Addresses
  readonly kafka: Kafka
  readonly #server: Child
  readonly #clockOffsetMs: number

  private constructor(dir: string, build: Build, server: Child, addresses: Addresses, clockOffsetMs: number) {
    this.dir = dir
    this.build = build
    this.addresses = addresses
    this.kafka = new Kafka({ brokers: [addresses.kafka], logger: 'error' })
    this.#server = server
    this.#clockOffsetMs = clockOffsetMs
  }

  /** Starts `ottla dev`. */
  static async start(dir: string, build: Build, options: StartOptions): Promise<Project> {
    const { nowMs = Date.now(), registryPort = 0 } = options
    const clockOffsetMs = nowMs - Date.now()
    const ports = ['kafka', 'http', 'gateway', 'connect', 'sql'].flatMap((name) => [`--${name}-port`, '0'])
    const args = [build.command, 'dev', '--json', '--registry-port', `${registryPort}`, ...ports]
    const server = startChild(process.execPath, args, environmentOf(dir, clockOffsetMs), dir)
    const banner = await until(
      'the banner of ottla dev',
      START_TIMEOUT_MS,
      () => /^\{.*"kafka".*\}$/m.exec(server.output())?.[0],
      () => server.output(),
    )
    return new Project(dir, build, server, JSON.parse(banner) as Addresses, clockOffsetMs)
  }

  now(): number {
    return Date.now() + this.#clockOffsetMs
  }

  /** Resolves to the standard output of `ottla ARGS`. Rejects if the command fails. */
  ottla(...args: readonly string[]): Promise<string> {
    return this.pipe('', ...args)
  }

  pipe(stdin: string, ...args: readonly string[]): Promise<string> {
    return commandOutput(process.execPath, [this.build.command, ...args], { stdin, env: this.#env, cwd: this.dir })
  }

  /** Starts a module that imports this build's `ottla`. It finds the project in `PROJECT_DIR`. */
  startProgram(source: string): Child {
    const args = ['--input-type=module', '--eval', source]
    return startChild(process.execPath, args, { ...this.#env, PROJECT_DIR: this.dir }, this.build.packageDir)
  }

  /** The committed records of a topic, in the order of each partition. */
  async records(topic: string): Promise<TextRecord[]> {
    const found: TextRecord[] = []
    const ranges = await this.kafka.admin().offsets.ranges(topic)
    const collect = async (records: readonly ConsumerRecord[]): Promise<null> => {
      for (const { key, value } of records) {
        found.push({ key: key?.toString('latin1') ?? null, value: value?.toString() ?? null })
      }
      return null
    }
    await readRanges(this.kafka, ranges, collect, { isolationLevel: 'read_committed' })
    return found
  }

  async values(topic: string): Promise<(string | null)[]> {
    return (await this.records(topic)).map(({ value }) => value)
  }

  write(name: string, text: string): void {
    writeFileSync(join(this.dir, name), text)
  }

  read(name: string): string {
    return readFileSync(join(this.dir, name), 'utf8')
  }

  /** Resolves when the server and its services have ended. */
  async stop(signal: 'SIGTERM' | 'SIGKILL'): Promise<void> {
    if (!this.#server.ended()) {
      // The services share the server's output, which closes with the last of them.
      const closed = once(this.#server.process, 'close')
      this.#server.process.kill(signal)
      await closed
    }
    await this.kafka.close()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.kafka.close()
    await stopChild(this.#server)
  }

  get #env(): Record<string, string> {
    const { kafka, registry, connect, sql } = this.addresses
    const addresses = { OTTLA_BROKERS: kafka, OTTLA_REGISTRY: registry, OTTLA_CONNECT: connect, OTTLA_SQL: sql }
    return { ...environmentOf(this.dir, this.#clockOffsetMs), ...addresses }
  }
}

function environmentOf(dir: string, clockOffsetMs: number): Record<string, string> {
  const shiftClock = `const { now } = Date; Date.now = () => now() + ${clockOffsetMs}`
  return {
    XDG_CONFIG_HOME: join(dir, 'config'),
    XDG_STATE_HOME: join(dir, 'state'),
    LOCAL_SECRET: 'the secret of the local KMS',
    NODE_OPTIONS: `--import=data:text/javascript,${encodeURIComponent(shiftClock)}`,
  }
}
