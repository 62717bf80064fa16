/** The connector plugins available to this worker. */
import { JAVA_PLUGINS_ADVICE, shortName } from '../config/plugin.ts'
import type { Connector } from '../connector.ts'
import { connectors as builtIn } from '../connectors/index.ts'
import { ConfigError } from '../errors.ts'

export class Plugins {
  readonly connectors: readonly Connector[]

  /** `others` are user connectors, which take precedence over built-in ones. */
  constructor(others: readonly Connector[] = []) {
    this.connectors = [...others, ...builtIn]
  }

  /** Finds a connector by class or alias. As in Apache Kafka, the package and the `Connector` suffix are optional. */
  find(name: string): Connector | null {
    return this.connectors.find((connector) => namesOf(connector).includes(name)) ?? null
  }

  /** Like `find`, but throws a ConfigError if there is no match. */
  connector(name: string): Connector {
    const found = this.find(name)
    if (found !== null) return found
    const known = [...new Set(this.connectors.map((connector) => shortName(connector.class)))].sort()
    throw new ConfigError(
      `Failed to find any class that implements Connector and which name matches ${name}, available connectors are: ${known.join(', ')}. ${JAVA_PLUGINS_ADVICE}`,
    )
  }
}

function namesOf({ class: name, aliases = [] }: Connector): string[] {
  return [name, ...aliases].flatMap((alias) => [alias, shortName(alias), shortName(alias).replace(/Connector$/, '')])
}
