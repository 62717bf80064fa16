import { missingValueMessage, parseType } from '@ottla/base/config-def'
import { type ConfigDefinition, ConfigError, type ConfigType, type ConfigValue } from './definition.ts'

/** Parses a string like `ConfigDef.parseType`. Returns the value and its canonical form. Throws ConfigError. */
export function parseConfigText(name: string, type: ConfigType, raw: string): { value: ConfigValue; text: string } {
  const value = parseType(type, raw, (reason) => ConfigError.invalid(name, raw, reason))
  if (typeof value === 'bigint') return { value: Number(value), text: String(value) }
  if (typeof value === 'number') return { value, text: javaDouble(value) }
  if (typeof value !== 'object') return { value, text: String(value) }
  // Duplicates are dropped rather than rejected (KIP-1161), so that old configs stay valid.
  const items = [...new Set(value)]
  return { value: items, text: items.join(',') }
}

/** Parses and validates a value, or the default if it is undefined. Throws ConfigError. */
export function parseConfigValue(definition: ConfigDefinition, raw: string | undefined): ConfigValue {
  const { name, type, defaultValue } = definition
  const text = raw ?? defaultValue
  if (text === undefined) throw new ConfigError(missingValueMessage(name))
  const value = text === null ? null : parseConfigText(name, type, text).value
  definition.validate(name, value)
  return value
}

/** Kafka's canonical form of a configured value. Unparseable values are returned unchanged. */
export function canonicalText(type: ConfigType, text: string): string {
  try {
    return parseConfigText('', type, text).text
  } catch (error) {
    if (error instanceof ConfigError) return text
    throw error
  }
}

/** Formats a number like Java's `Double.toString`: `0.5`, `2.147483647E9`. */
export function javaDouble(value: number): string {
  if (!Number.isFinite(value)) return String(value)
  const size = Math.abs(value)
  if (size === 0) return Object.is(value, -0) ? '-0.0' : '0.0'
  if (size >= 1e-3 && size < 1e7) {
    const plain = String(value)
    return plain.includes('.') ? plain : `${plain}.0`
  }
  const [mantissa, exponent] = value.toExponential().split('e')
  return `${mantissa!.includes('.') ? mantissa : `${mantissa}.0`}E${Number(exponent)}`
}
