import type { Logger } from '@ottla/base'

type Close = () => void | Promise<void>

/** Closes the parts of a node in reverse order. */
export class Closers {
  readonly #logger: Logger
  readonly #parts: { readonly name: string; close: Close }[] = []

  constructor(logger: Logger) {
    this.#logger = logger
  }

  /** Adds an open part. Returns a function that replaces its `close`. */
  add(name: string, close: Close): (instead: Close) => void {
    const part = { name, close }
    this.#parts.push(part)
    return (instead) => {
      part.close = instead
    }
  }

  /** Closes all parts. If one fails, the error is logged and the others are still closed. */
  async close(): Promise<void> {
    for (let part = this.#parts.pop(); part !== undefined; part = this.#parts.pop()) {
      try {
        await part.close()
      } catch (error) {
        this.#logger.log('error', 'a part of the node could not be closed', { part: part.name, error })
      }
    }
  }
}
