import type { ConnectionContext } from '@ottla/dispatch'

/** Tracks each connection's latest pipelined Produce request, so that appends keep the request order. */
export class AppendOrder {
  readonly #lastAppends = new Map<ConnectionContext, Promise<unknown>>()

  /** Resolves when the connection's latest request has appended or failed. undefined if none is pending. */
  lastOf(connection: ConnectionContext): Promise<unknown> | undefined {
    return this.#lastAppends.get(connection)
  }

  add(connection: ConnectionContext, appended: Promise<unknown>): void {
    const done = appended.catch(() => {})
    this.#lastAppends.set(connection, done)
    void done.then(() => {
      if (this.#lastAppends.get(connection) === done) this.#lastAppends.delete(connection)
    })
  }
}
