import { type BrokerConfig, ConfigError } from '@ottla/metadata'

/** Reads a boolean `ottla.*` config. Throws ConfigError. */
export function readFlag({ properties }: Pick<BrokerConfig, 'properties'>, key: string, defaultValue = false): boolean {
  const value = properties.get(key) ?? String(defaultValue)
  if (value !== 'true' && value !== 'false') throw ConfigError.invalid(key, value, 'expected true or false')
  return value === 'true'
}
