import { configValueOf } from '@ottla/base'
import { CliError } from '@ottla/host/process'

/** Parses the `key=value` entries of an option that may be repeated. Throws CliError. */
export function parseKeyValues(option: string, entries: readonly string[]): Map<string, string> {
  const pairs = entries.map((entry): [string, string] => {
    const at = entry.indexOf('=')
    if (at < 1) throw new CliError(`${option} ${entry}: expected key=value`)
    return [entry.slice(0, at).trim(), entry.slice(at + 1).trim()]
  })
  return new Map(pairs)
}

/** Converts the units in the values of configs: `retention.ms=7d`. Throws CliError. */
export function resolveUnits(configs: Iterable<readonly [string, string]>): Map<string, string> {
  return withUsageErrors(() => new Map(Array.from(configs, ([key, value]) => [key, configValueOf(key, value)])))
}

/** Runs a parser. Its RangeError becomes a CliError for wrong usage. */
export function withUsageErrors<T>(parse: () => T): T {
  try {
    return parse()
  } catch (error) {
    throw error instanceof RangeError ? new CliError(error.message, { exitCode: 2 }) : error
  }
}
