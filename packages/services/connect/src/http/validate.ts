/** Checks the settings of a connector, and describes them for forms. */
import { isDeepStrictEqual } from 'node:util'
import { HIDDEN, hidePasswords } from '@ottla/base'
import { type ConfigKey, string } from '../config/key.ts'
import { checkSetting, type Props } from '../config/read.ts'
import type { Connector } from '../connector.ts'
import { ConfigError } from '../errors.ts'
import { type ConfigErrors, collectConfigErrors } from '../worker/config-errors.ts'
import { checkSections, sectionsOf } from '../worker/config-sections.ts'
import type { Worker } from '../worker/worker.ts'

interface ConfigInfo {
  readonly definition: { readonly group: string | null }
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

type KeyDescription = readonly [name: string, key: ConfigKey<unknown>, group: string | null]

const HIDDEN_REASON = 'the reason is hidden, because it could reveal a value from a config provider'

/**
 * The group of unknown settings. The warning is their documentation. Kafka's format has no field for warnings, and
 * strict clients refuse a response with a new field.
 */
const WARNINGS_GROUP = 'Warnings'

/** Kafka's groups of the common settings. */
const CONFIG_GROUPS: readonly (readonly [RegExp, string])[] = [
  [/^transforms$/, 'Transforms'],
  [/^predicates$/, 'Predicates'],
  [/^errors\./, 'Error Handling'],
  [/^topic\.creation\./, 'Topic Creation'],
  [/^(exactly\.once|transaction\.boundary)/, 'Exactly Once Support'],
  [/^offsets\./, 'offsets.topic'],
]

/**
 * Validates the resolved settings, but builds the response only from the unresolved ones. Redacting afterwards would
 * not suffice, because a message may contain a partial or transformed secret.
 */
export async function validateConnector(
  { plugins, resolve, allowlist, host }: Worker,
  given: Props,
): Promise<Validation> {
  const props = await resolve(given)
  const connector = plugins.find(props['connector.class'] ?? '')
  const errorsFor = (some: Props): Promise<ConfigErrors> =>
    allowlist.run(() => collectConfigErrors(plugins, host, connector, some))
  const known = describedKeys(connector, given)
  const names = new Set(known.map(([name]) => name))
  const errors = isDeepStrictEqual(props, given)
    ? await errorsFor(given)
    : await errorsWithoutValues(errorsFor, given, props, names)
  const wrong = [...errors.keys()].filter((name) => !names.has(name))
  const others = [
    ...wrong.map((name): KeyDescription => [name, string('', { default: null }), null]),
    ...warningsOf(connector, given, props).filter(([name]) => !errors.has(name)),
  ]
  const configs = [...known, ...others].map((described, index) => {
    const [name, key] = described
    // A setting without a definition may be a password.
    const value = !names.has(name)
      ? null
      : props[name] === given[name]
        ? checkSetting(name, key, given).value
        : given[name]
    // A parsed long may have saturated.
    const text =
      (key.type === 'STRING' || key.type === 'LONG') && value != null
        ? (given[name] ?? formatValue(value))
        : formatValue(value)
    return {
      definition: definitionOf(described, index),
      value: {
        name,
        value: key.type === 'PASSWORD' && value != null ? HIDDEN : text && hidePasswords(text),
        recommended_values: key.oneOf ?? [],
        errors: (errors.get(name) ?? []).map(hidePasswords),
        visible: true,
      },
    }
  })
  const groups = [...new Set(configs.flatMap(({ definition }) => definition.group ?? []))]
  return { name: given['connector.class'] ?? '', error_count: [...errors.values()].flat().length, groups, configs }
}

/** A connector's own definition overrides a common one of the same name. */
export function describedKeys(connector: Connector | null, props: Props): KeyDescription[] {
  const all = sectionsOf(connector, props).flatMap(({ group, config }) =>
    Object.entries(config).map(([name, key]): KeyDescription => {
      const isOwn = connector !== null && Object.hasOwn(connector.config, name)
      return [
        name,
        key,
        isOwn ? null : (group ?? CONFIG_GROUPS.find(([pattern]) => pattern.test(name))?.[1] ?? 'Common'),
      ]
    }),
  )
  return [...new Map(all.map((entry) => [entry[0], entry])).values()]
}

function warningsOf(connector: Connector | null, given: Props, resolved: Props): KeyDescription[] {
  if (connector === null) return []
  const warningsFor = (props: Props): ReadonlyMap<string, string> =>
    checkSections(sectionsOf(connector, props), props).warnings
  const real = warningsFor(resolved)
  return [...(isDeepStrictEqual(given, resolved) ? real : warningsFor(given))]
    .filter(([name]) => real.has(name))
    .map(([name, text]) => [name, string(text, { default: null, importance: 'LOW' }), WARNINGS_GROUP])
}

/**
 * Shows a message only if the check gives the same message without the values of the references. Even the name of a
 * setting can come from a value, as with `transforms=${file:...}`.
 */
async function errorsWithoutValues(
  errorsFor: (props: Props) => Promise<ConfigErrors>,
  given: Props,
  resolved: Props,
  known: ReadonlySet<string>,
): Promise<ConfigErrors> {
  const errors = await errorsFor(resolved).catch(() => {
    throw new ConfigError(`Config validation failed: ${HIDDEN_REASON}`)
  })
  if (errors.size === 0) return errors
  const safe = await errorsFor(given).catch((): ConfigErrors => new Map())
  return new Map(
    Array.from(errors, ([wrong, messages]) => {
      const section = [...known].find((prefix) => wrong.startsWith(`${prefix}.`)) ?? 'connector.class'
      const name = known.has(wrong) || Object.hasOwn(given, wrong) ? wrong : section
      const hidden = `Invalid configuration ${name}: ${HIDDEN_REASON}`
      return [name, messages.map((message) => (safe.get(name)?.includes(message) ? message : hidden))]
    }),
  )
}

export function definitionOf([name, key, group]: KeyDescription, order: number): ConfigInfo['definition'] {
  const definition = {
    name,
    type: key.type,
    required: key.default === undefined,
    default_value: key.default === undefined ? null : formatValue(key.default),
    importance: key.importance,
    documentation: key.doc,
    group,
    order_in_group: order + 1,
    width: 'MEDIUM',
    display_name: name,
    dependents: [],
    order: order + 1,
  }
  return definition
}

function formatValue(value: unknown): string | null {
  if (value === null || value === undefined) return null
  return Array.isArray(value) ? value.join(',') : String(value as string | number | boolean)
}
