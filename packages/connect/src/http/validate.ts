/** Checks the settings of a connector, and describes them for forms. */
import { HIDDEN, hidePasswords } from '@ottla/base'
import type { ConfigKey } from '../config/key.ts'
import { type ConfigDef, check, type Props, readConfig } from '../config/read.ts'
import type { Connector } from '../connector.ts'
import { converterOf } from '../converters/types.ts'
import { ConfigError } from '../errors.ts'
import { chainOf } from '../worker/chain.ts'
import { commonConfig, configOf } from '../worker/connector-config.ts'
import type { Plugins } from '../worker/plugins.ts'
import type { Worker } from '../worker/worker.ts'

interface ConfigInfo {
  readonly definition: object
  readonly value: {
    readonly name: string
    readonly value: string | null
    readonly recommended_values: readonly string[]
    readonly errors: readonly string[]
    readonly visible: boolean
  }
}

export interface Validation {
  readonly name: string
  readonly error_count: number
  readonly groups: readonly string[]
  readonly configs: readonly ConfigInfo[]
}

export async function validated({ plugins, resolve }: Worker, given: Props): Promise<Validation> {
  const props = await resolve(given)
  const references = Object.keys(given).filter((name) => given[name] !== props[name] && props[name] !== '')
  const withoutValues = (message: string): string =>
    hidePasswords(references.reduce((text, name) => text.replaceAll(props[name]!, () => given[name]!), message))
  const connector = connectorOf(plugins, props)
  const def = connector === null ? commonConfig : configOf(connector)
  const others = connector === null ? {} : await problemsOf(connector, props)
  const configs = Object.entries<ConfigKey<unknown>>(def).map(([name, key], at) => {
    const { value, error } = check(name, key, props)
    const errors = [
      error,
      name === 'connector.class' && connector === null ? unknownClass(plugins, props) : null,
      others[name],
    ]
    const text = references.includes(name) ? given[name]! : shown(value)
    return {
      definition: definitionOf(name, key, at),
      value: {
        name,
        value: key.type === 'PASSWORD' && value != null ? HIDDEN : text && hidePasswords(text),
        recommended_values: key.oneOf ?? [],
        errors: errors.filter((one): one is string => (one ?? null) !== null).map(withoutValues),
        visible: true,
      },
    }
  })
  const count = configs.filter(({ value }) => value.errors.length > 0).length
  return { name: given['connector.class'] ?? '', error_count: count, groups: ['Common', 'Connector'], configs }
}

/** The description of a setting. */
export function definitionOf(name: string, key: ConfigKey<unknown>, order: number): object {
  return {
    name,
    type: key.type,
    required: key.default === undefined,
    default_value: key.default === undefined ? null : shown(key.default),
    importance: key.importance,
    documentation: key.doc,
    group: name in commonConfig ? 'Common' : 'Connector',
    order_in_group: order + 1,
    width: 'MEDIUM',
    display_name: name,
    dependents: [],
    order: order + 1,
  }
}

function shown(value: unknown): string | null {
  if (value === null || value === undefined) return null
  return Array.isArray(value) ? value.join(',') : String(value as string | number | boolean)
}

function connectorOf(plugins: Plugins, props: Props): Connector | null {
  try {
    return plugins.connector(props['connector.class'] ?? '')
  } catch {
    return null
  }
}

function unknownClass(plugins: Plugins, props: Props): string | null {
  if (props['connector.class'] === undefined) return null
  return messageOf(() => plugins.connector(props['connector.class']!))
}

/** What is wrong with settings that need more than their definition, by name. */
async function problemsOf(connector: Connector, props: Props): Promise<Readonly<Record<string, string>>> {
  const problems: Record<string, string> = {}
  const note = (name: string, work: () => unknown): void => {
    const message = messageOf(work)
    if (message !== null) problems[name] = message
  }
  for (const name of ['key.converter', 'value.converter', 'header.converter']) {
    if (props[name] !== undefined) note(name, () => converterOf(props[name]!, name, props))
  }
  // Other errors are noted where they belong.
  if (messageOf(() => readConfig(commonConfig, props)) === null) note('transforms', () => chainOf(props))
  if (connector.type === 'sink' && (props['topics'] === undefined) === (props['topics.regex'] === undefined)) {
    problems['topics'] = 'Must configure one of topics or topics.regex'
  }
  if (messageOf(() => readConfig(configOf(connector), props)) !== null) return problems
  return { ...problems, ...(await connector.validate?.(readConfig(connector.config as ConfigDef, props))) }
}

function messageOf(work: () => unknown): string | null {
  try {
    work()
    return null
  } catch (error) {
    if (error instanceof ConfigError) return error.message
    throw error
  }
}
