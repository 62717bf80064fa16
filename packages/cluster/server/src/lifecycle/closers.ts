import type { Logger } from '@ottla/base'

type Close = () => void | Promise<void>

/** Closes the components of a node in reverse order. */
export class Closers {
  readonly #logger: Logger
  readonly #components: { readonly name: string; close: Close }[] = []

  constructor(logger: Logger) {
    this.#logger = logger
  }

  /** Registers a component. Returns a function that replaces its `close`. */
  add(name: string, close: Close): (replacement: Close) => void {
    const component = { name, close }
    this.#components.push(component)
    return (replacement) => {
      component.close = replacement
    }
  }

  /** Closes all components. A failure is logged and does not stop the rest. */
  async close(): Promise<void> {
    for (let component = this.#components.pop(); component !== undefined; component = this.#components.pop()) {
      try {
        await component.close()
      } catch (error) {
        this.#logger.log('error', 'failed to close a node component', { part: component.name, error })
      }
    }
  }
}
