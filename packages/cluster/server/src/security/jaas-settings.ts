import { type BrokerConfig, ConfigError } from '@ottla/metadata'
import { parseJaas } from '@ottla/net'

/** Like Kafka, this ignores `sasl.jaas.config` without the name of the mechanism. */
function jaasTextOf({ properties }: BrokerConfig, listener: string, mechanism: string): string | undefined {
  return properties.get(jaasKey(listener, mechanism)) ?? properties.get(`${mechanism.toLowerCase()}.sasl.jaas.config`)
}

/** The options of the mechanism's login module, or null if it has none. Throws ConfigError. */
export function jaasOf(config: BrokerConfig, listener: string, mechanism: string): ReadonlyMap<string, string> | null {
  const key = jaasKey(listener, mechanism)
  const text = jaasTextOf(config, listener, mechanism)
  if (text === undefined) return null
  const options = parseJaas(text)
  // The message must not contain the value, because it has passwords.
  if (options === null) throw new ConfigError(`${key}: expected MODULE required NAME="VALUE" ...;`)
  return options
}

export function jaasKey(listener: string, mechanism: string): string {
  return `listener.name.${listener.toLowerCase()}.${mechanism.toLowerCase()}.sasl.jaas.config`
}
