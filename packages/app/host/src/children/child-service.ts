/**
 * Runs a service in a child process, so that its faults cannot stop or stall the broker. The process starts on first
 * use, and restarts after a crash or hang. Its entry point is `main.ts`.
 */

import { randomUUID } from 'node:crypto'
import { Agent } from 'node:http'
import { type Clock, type Logger, settledWithin } from '@ottla/base'
import { alreadySent, type Exchange, proxy } from '@ottla/http/light'
import type { KnownUser } from '@ottla/server'
import { type ChildFunctions, SENDER_HEADER, type ServiceName, TOKEN_HEADER } from './messages.ts'
import { SupervisedProcess } from './supervised-process.ts'

/** In the published package, the child's bundle is next to this file. */
const ENTRY_POINT = new URL(import.meta.url.endsWith('.ts') ? './main.ts' : './service.js', import.meta.url)
/** Allows for the 5 s that connector tasks get to stop. */
const SHUTDOWN_TIMEOUT_MS = 10_000

const agent = new Agent({ keepAlive: true, maxFreeSockets: 8 })

export interface ChildOptions {
  readonly name: ServiceName
  readonly clock: Clock
  readonly logger: Logger
  /** Returns the settings passed to the service whenever it starts. */
  readonly settings: () => object
  /** The functions that the child may call. */
  readonly functions?: object
  /** The child's entry point. Tests pass a bundle, which starts faster. */
  readonly code?: string | undefined
}

export class ChildService {
  readonly #options: ChildOptions
  readonly #process: SupervisedProcess<ChildFunctions, { readonly port: number; readonly token: string }>

  constructor(options: ChildOptions) {
    const { name, clock, logger, settings, functions, code = ENTRY_POINT } = options
    this.#options = options
    this.#process = new SupervisedProcess({
      description: `the ${name} service process`,
      clock,
      logger,
      code,
      args: [name],
      // Do not inherit the broker's Node options, such as --inspect.
      execArgv: [],
      functions,
      open: async (remote) => {
        const token: string = randomUUID()
        return { port: await remote.open(token, settings()), token }
      },
      advice: name === 'connect' ? 'if a connector is the cause, start with --no-connectors' : undefined,
    })
  }

  /** Resolves when the child serves requests. Rejects with CliError. */
  async open(): Promise<void> {
    await this.#process.open()
  }

  /** The child gets `sender` with the request. Rejects like `open`, or with HttpError 400 or 502. */
  async serve(exchange: Exchange, sender: unknown = null): Promise<Response> {
    const { port, token } = await this.#process.open()
    const headers = { [TOKEN_HEADER]: token, [SENDER_HEADER]: Buffer.from(JSON.stringify(sender)).toString('base64') }
    // The parent has checked the credentials, except for the gateway's tokens, which only the gateway can read.
    const strippedHeaders = this.#options.name === 'gateway' ? ['cookie'] : ['cookie', 'authorization']
    await proxy({ url: `http://127.0.0.1:${port}`, agent, headers }, exchange, strippedHeaders)
    return alreadySent()
  }

  async releaseUser(user: KnownUser): Promise<void> {
    await this.#process.remote?.releaseUser(user)
  }

  /** Resolves to null if the service is ready. If the child hangs, it resolves when the child is killed. */
  async notReady(): Promise<string | null> {
    return (
      this.#process.downReason ??
      (await this.#process.remote?.notReady().catch(() => 'the child process has exited')) ??
      null
    )
  }

  async close(): Promise<void> {
    await this.#process.close((remote) => settledWithin(this.#options.clock, SHUTDOWN_TIMEOUT_MS, remote.close()))
  }
}
