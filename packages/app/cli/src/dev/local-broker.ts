/** A supervised broker process of `ottla dev --brokers N`. */
import { type ChildProcess, spawn } from 'node:child_process'
import { closeSync, openSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { CliError } from '@ottla/host/process'
import type { LocalNode } from './local-cluster.ts'

export interface LocalBrokerEvents {
  /** The process exited unexpectedly. */
  readonly onCrash: (broker: LocalBroker, reason: string) => void
  /** The broker has restarted. */
  readonly returned: (broker: LocalBroker) => void
}

/** Long enough to see that the cluster works without the broker. */
export const RESTART_DELAY_MS = 10_000

/** The graceful shutdown timeout. */
const STOP_TIMEOUT_MS = 20_000

export class LocalBroker {
  readonly id: number
  /** `host:port` */
  kafka = ''
  /** `http://host:port` */
  http = ''
  clusterId = ''
  readonly #node: LocalNode
  readonly #events: LocalBrokerEvents
  #child: ChildProcess | null = null
  #exited: Promise<void> = Promise.resolve()
  #restartTimer: NodeJS.Timeout | null = null
  #stopping = false

  constructor(node: LocalNode, events: LocalBrokerEvents) {
    this.id = node.id
    this.#node = node
    this.#events = events
  }

  get pid(): number {
    return this.#child?.pid ?? 0
  }

  /** Resolves when the broker is ready. Throws CliError with its last log line if it exits first. */
  async start(): Promise<void> {
    const log = join(this.#node.dir, 'ottla.log')
    const errors = openSync(log, 'a')
    const args = [...process.execArgv, process.argv[1]!, 'start', '-c', this.#node.config]
    const child = spawn(process.execPath, args, {
      // Ctrl-C in the terminal reaches only this process, which then stops the brokers.
      detached: true,
      stdio: ['ignore', 'pipe', errors],
      env: { ...process.env, OTTLA_DEV_BROKER: 'true', OTTLA_STOP_WITH_PARENT: String(process.pid) },
    })
    closeSync(errors)
    this.#child = child
    let isReady = false
    let out = ''
    this.#exited = new Promise((resolve) => {
      child.once('exit', (code, signal) => {
        this.#child = null
        resolve()
        if (isReady && !this.#stopping) this.#scheduleRestart(signal ?? `status ${code}`)
      })
    })
    await new Promise<void>((resolve, reject) => {
      child.stdout!.on('data', (chunk: Buffer) => {
        out += chunk.toString()
        if (isReady || !out.endsWith('\n')) return
        isReady = true
        this.kafka = /PLAINTEXT:\/\/([^,]+)/.exec(out)![1]!
        this.http = /(http:\/\/[^/]+)\/metrics/.exec(out)![1]!
        this.clusterId = /cluster (\S+),/.exec(out)![1]!
        resolve()
      })
      void this.#exited.then(() => reject(new CliError(`broker ${this.id} exited: ${lastLineOf(log)}`)))
    })
  }

  /** Asks the broker to stop, and kills it if it does not. Resolves when it has ended. */
  async stop(): Promise<void> {
    this.#stopping = true
    if (this.#restartTimer !== null) clearTimeout(this.#restartTimer)
    const child = this.#child
    if (child === null) return
    child.kill('SIGTERM')
    // A process that SIGSTOP has frozen handles no signal until it continues.
    if (process.platform !== 'win32') child.kill('SIGCONT')
    const kill = (): void => void child.kill('SIGKILL')
    const killTimer = setTimeout(() => {
      process.stderr.write(`broker ${this.id} has not stopped in ${STOP_TIMEOUT_MS / 1000} s, and is killed\n`)
      kill()
    }, STOP_TIMEOUT_MS)
    // A second Ctrl-C exits immediately, and must not orphan the broker.
    process.once('exit', kill)
    await this.#exited
    clearTimeout(killTimer)
    process.removeListener('exit', kill)
  }

  #scheduleRestart(reason: string): void {
    this.#events.onCrash(this, reason)
    this.#restartTimer = setTimeout(() => {
      this.start().then(
        () => this.#events.returned(this),
        (error: Error) => {
          if (!this.#stopping) this.#scheduleRestart(error.message)
        },
      )
    }, RESTART_DELAY_MS)
  }
}

function lastLineOf(file: string): string {
  return readFileSync(file, 'utf8').trimEnd().split('\n').at(-1) ?? ''
}
