// The operations that scenarios can use on any server.
import type { Child } from '../process.ts'

/** The kind of server. */
export type TargetName = 'kafka' | 'ottla'

/** A running server on a loopback port with its own directory. */
export interface Target {
  readonly name: TargetName
  /** `host:port` of the listener for clients. It does not change after a restart. */
  readonly bootstrap: string
  /** The directory with all data of this server. */
  readonly dir: string
  /** Stops cleanly (SIGTERM) and starts again with the same directory and port. */
  restart(): Promise<void>
  /** Kills the process (SIGKILL) and starts again with the same directory. */
  crash(): Promise<void>
  /** Pauses the process (SIGSTOP). It keeps its sockets and answers nothing. */
  pause(): void
  resume(): void
  /** Stops cleanly. The directory is kept. */
  stop(): Promise<void>
  /** Kills the process (SIGKILL). The directory is kept. */
  kill(): Promise<void>
  /** The end of the process's output. */
  output(): string
}

/** A server process that can be restarted. It is paused and stopped by its pid. */
export class Served {
  #child: Child | null = null

  set(child: Child): void {
    this.#child = child
  }

  get child(): Child {
    if (this.#child === null) throw new Error('the server was not started')
    return this.#child
  }

  output(): string {
    return this.#child?.output() ?? ''
  }

  signal(name: NodeJS.Signals): void {
    this.child.process.kill(name)
  }
}
