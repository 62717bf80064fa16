import type { Logger } from '@ottla/base'

type Close = () => void | Promise<void>

/** Closes the components of a node in reverse order. */
export class Closers {
  readonly #logger: Logger
  readonly #parts: { readonly name: string; close: Close }[] = []

  constructor(logger: Logger) {
    this.#logger = logger
  }

  /** Registers a component. Returns a function that replaces its `close`. */
  add(name: string, close: Close): (instead: Close) => void {
    const part = { name, close }
    this.#parts.push(part)
    return (instead) => {
      part.close = instead
    }
  }

  /** Closes all components. A failure is logged and does not stop the rest. */
  async close(): Promise<void> {
    for (let part = this.#parts.pop(); part !== undefined; part = this.#parts.pop()) {
      try {
        await part.close()
      } catch (error) {
        this.#logger.log('error', 'a component of the node could not be closed', { part: part.name, error })
      }
    }
  }
}
