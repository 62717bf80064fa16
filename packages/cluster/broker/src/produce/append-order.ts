import type { ConnectionContext } from '@ottla/dispatch'

/** Tracks each connection's latest pipelined Produce request, so that appends keep the request order. */
export class AppendOrder {
  readonly #last = new Map<ConnectionContext, Promise<unknown>>()

  /** Resolves when the connection's latest request has appended or failed. undefined if none is pending. */
  lastOf(connection: ConnectionContext): Promise<unknown> | undefined {
    return this.#last.get(connection)
  }

  add(connection: ConnectionContext, appended: Promise<unknown>): void {
    const done = appended.catch(() => {})
    this.#last.set(connection, done)
    void done.then(() => {
      if (this.#last.get(connection) === done) this.#last.delete(connection)
    })
  }
}
