/** Checks the settings of a connector, and describes them for forms. */
import { isDeepStrictEqual } from 'node:util'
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

/** The errors of each setting. */
type Errors = Readonly<Record<string, readonly string[]>>

const HIDDEN_REASON = 'the reason is hidden, because it could show the value of a reference'

/**
 * The values of references decide which settings are wrong. But every text of the response comes from `given`. A search
 * for the values in a string would not be enough, because a message can have a part of a value, or a changed one.
 */
export async function validated({ plugins, resolve, reach }: Worker, given: Props): Promise<Validation> {
  const props = await resolve(given)
  const connector = connectorOf(plugins, props)
  const errorsFor = (some: Props): Promise<Errors> => reach.run(() => errorsOf(plugins, connector, some))
  const errors = isDeepStrictEqual(props, given)
    ? await errorsFor(given)
    : await errorsWithoutValues(errorsFor, given, props)
  const configs = keysOf(connector).map(([name, key], at) => {
    const value = props[name] === given[name] ? check(name, key, given).value : given[name]
    const text = shown(value)
    return {
      definition: definitionOf(name, key, at),
      value: {
        name,
        value: key.type === 'PASSWORD' && value != null ? HIDDEN : text && hidePasswords(text),
        recommended_values: key.oneOf ?? [],
        errors: errors[name]!.map(hidePasswords),
        visible: true,
      },
    }
  })
  const count = configs.filter(({ value }) => value.errors.length > 0).length
  return { name: given['connector.class'] ?? '', error_count: count, groups: ['Common', 'Connector'], configs }
}

function keysOf(connector: Connector | null): [string, ConfigKey<unknown>][] {
  return Object.entries<ConfigKey<unknown>>(connector === null ? commonConfig : configOf(connector))
}

async function errorsOf(plugins: Plugins, connector: Connector | null, props: Props): Promise<Errors> {
  const others =
    connector === null ? { 'connector.class': unknownClass(plugins, props) } : await problemsOf(connector, props)
  const byName = new Map(Object.entries(others))
  return Object.fromEntries(
    keysOf(connector).map(([name, key]) => [
      name,
      [check(name, key, props).error, byName.get(name)].flatMap((one) => one ?? []),
    ]),
  )
}

/** Shows a message only if the check gives the same message without the values of the references. */
async function errorsWithoutValues(
  errorsFor: (props: Props) => Promise<Errors>,
  given: Props,
  resolved: Props,
): Promise<Errors> {
  const errors = await errorsFor(resolved).catch(() => {
    throw new ConfigError(`The check of the settings has failed: ${HIDDEN_REASON}`)
  })
  if (Object.values(errors).flat().length === 0) return errors
  const safe = await errorsFor(given).catch((): Errors => ({}))
  return Object.fromEntries(
    Object.entries(errors).map(([name, messages]) => [
      name,
      messages.map((one) => (safe[name]?.includes(one) ? one : `Invalid configuration ${name}: ${HIDDEN_REASON}`)),
    ]),
  )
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
  return { ...problems, ...(await connector.validate?.(readConfig(connector.config as ConfigDef, props), props)) }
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
