/** Collects all validation errors of a connector config. */
import { checkSetting, type Props, readConfig } from '../config/read.ts'
import type { Connector } from '../connector.ts'
import { converterOf } from '../converters/types.ts'
import { ConfigError } from '../errors.ts'
import { createPredicate, createTransform } from './chain.ts'
import { inspectConfig } from './check-config.ts'
import { CONVERTER_SETTINGS, parseAliases, sectionsOf } from './config-sections.ts'
import { configDefOf } from './connector-config.ts'
import type { Plugins } from './plugins.ts'
import type { WorkerContext } from './task.ts'

/** Error messages by setting name. */
export type ConfigErrors = ReadonlyMap<string, readonly string[]>

/** `connector` is null if its class is unknown. */
export async function collectConfigErrors(
  plugins: Plugins,
  host: WorkerContext,
  connector: Connector | null,
  props: Props,
): Promise<ConfigErrors> {
  const errors = new Map<string, string[]>()
  const add = (name: string, message: string | null): void => {
    if (message !== null) errors.set(name, [...new Set([...(errors.get(name) ?? []), message])])
  }
  for (const { config } of sectionsOf(connector, props)) {
    for (const [name, key] of Object.entries(config)) add(name, checkSetting(name, key, props).error)
  }
  /** Creates a plugin, unless one of its settings is known to be wrong. */
  const attempt = (name: string, prefix: string, make: () => unknown): void => {
    if (![...errors.keys()].some((wrong) => wrong.startsWith(prefix))) add(name, captureErrorMessage(make))
  }
  for (const name of CONVERTER_SETTINGS) {
    if (props[name] !== undefined) attempt(name, name, () => converterOf(props[name]!, name, props))
  }
  for (const [setting, make] of [
    ['predicates', createPredicate],
    ['transforms', createTransform],
  ] as const) {
    for (const name of parseAliases(props, setting)) {
      attempt(`${setting}.${name}.type`, `${setting}.${name}.`, () => make(props, name))
    }
  }
  if (connector === null) {
    attempt('connector.class', 'connector.class', () => plugins.connector(props['connector.class']!))
    return errors
  }
  for (const [name, message] of inspectConfig(host, connector, props).problems) add(name, message)
  if (captureErrorMessage(() => readConfig(configDefOf(connector), props)) !== null) return errors
  const own = await connector.validate?.(readConfig(connector.config, props), props)
  for (const [name, message] of Object.entries(own ?? {})) add(name, message)
  return errors
}

function captureErrorMessage(work: () => unknown): string | null {
  try {
    work()
    return null
  } catch (error) {
    if (error instanceof ConfigError) return error.message
    throw error
  }
}
