/** The connectors that this worker knows. */
import { shortName } from '../config/plugin.ts'
import type { Connector } from '../connector.ts'
import { connectors as builtIn } from '../connectors/index.ts'
import { ConfigError } from '../errors.ts'

export class Plugins {
  readonly connectors: readonly Connector[]

  /** `others` are connectors of the user. They come first, so they can replace built-in ones. */
  constructor(others: readonly Connector[] = []) {
    this.connectors = [...others, ...builtIn]
  }

  /**
   * Finds a connector by its class or an alias. As in Apache Kafka, the last part of the name is enough, also without
   * `Connector`.
   */
  find(name: string): Connector | null {
    return this.connectors.find((one) => namesOf(one).includes(name)) ?? null
  }

  /** The same, but throws a ConfigError if there is none. */
  connector(name: string): Connector {
    const found = this.find(name)
    if (found !== null) return found
    const known = [...new Set(this.connectors.map((one) => shortName(one.class)))].sort()
    throw new ConfigError(
      `Failed to find any class that implements Connector and which name matches ${name}, available connectors are: ${known.join(', ')}`,
    )
  }
}

function namesOf({ class: name, aliases = [] }: Connector): string[] {
  return [name, ...aliases].flatMap((one) => [one, shortName(one), shortName(one).replace(/Connector$/, '')])
}
