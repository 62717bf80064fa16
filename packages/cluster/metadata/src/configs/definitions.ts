import { type ConfigDefinition, type ConfigSynonym, type ConfigType, type UpdateMode } from './definition.ts'
import {
  BROKER_DYNAMIC_TABLE,
  BROKER_TABLE,
  CLIENT_METRICS_TABLE,
  GROUP_TABLE,
  QUOTA_IP_TABLE,
  QUOTA_USER_CLIENT_TABLE,
  TOPIC_TABLE,
  USER_TABLE,
} from './generated.ts'
import { createValidator } from './validators.ts'

/** All configs of one kind of resource, by name, sorted by name. */
export type ConfigDefinitions = ReadonlyMap<string, ConfigDefinition>

function parseDefinitions(
  rows: readonly (readonly string[])[],
  lastColumn: 'synonyms' | 'update' | 'none',
): ConfigDefinitions {
  return new Map(rows.map((row) => [row[0]!, parseDefinition(row, lastColumn)]))
}

function parseDefinition(row: readonly string[], lastColumn: 'synonyms' | 'update' | 'none'): ConfigDefinition {
  const [name, type, defaultText, valid, importance, internal, extra] = row
  return {
    name: name!,
    type: type as ConfigType,
    defaultValue: parseDefault(defaultText!),
    validate: createValidator(valid!),
    importance: importance as ConfigDefinition['importance'],
    internal: internal === 'yes',
    update: lastColumn === 'update' ? (extra as UpdateMode) : 'read-only',
    synonyms: lastColumn === 'synonyms' ? parseSynonyms(extra!) : [],
  }
}

function parseDefault(text: string): string | null | undefined {
  if (text === '(required)') return undefined
  if (text === 'null') return null
  return text === '(empty)' ? '' : text
}

/** Parses a string like `log.roll.ms, log.roll.hours (1 -> 3600000)`. */
function parseSynonyms(text: string): ConfigSynonym[] {
  if (text === '-') return []
  return text.split(', ').map((word) => {
    const [, name, factor] = /^(\S+)(?: \(1 -> (\d+)\))?$/.exec(word)!
    return { name: name!, factor: Number(factor ?? '1') }
  })
}

export const topicConfigs: ConfigDefinitions = parseDefinitions(TOPIC_TABLE, 'synonyms')
export const groupConfigs: ConfigDefinitions = parseDefinitions(GROUP_TABLE, 'synonyms')
export const clientMetricsConfigs: ConfigDefinitions = parseDefinitions(CLIENT_METRICS_TABLE, 'none')
export const ipQuotaConfigs: ConfigDefinitions = parseDefinitions(QUOTA_IP_TABLE, 'none')
export const clientQuotaConfigs: ConfigDefinitions = parseDefinitions(QUOTA_USER_CLIENT_TABLE, 'none')
export const userConfigs: ConfigDefinitions = parseDefinitions(USER_TABLE, 'none')
/** The configs that server.properties may contain. */
export const brokerConfigs: ConfigDefinitions = parseDefinitions(BROKER_TABLE, 'update')

/** Replication quotas. They can only be set dynamically, so they are not in the table of broker configs. */
const dynamicOnlyConfigs: ConfigDefinitions = new Map(
  BROKER_DYNAMIC_TABLE.filter(([name]) => !brokerConfigs.has(name!)).map(([name, update]) => [
    name!,
    parseDefinition([name!, 'long', '9223372036854775807', '[0,...]', 'medium', 'no', update!], 'update'),
  ]),
)

/** The configs that can be changed on a broker while it runs. */
export const dynamicBrokerConfigs: ConfigDefinitions = new Map(
  BROKER_DYNAMIC_TABLE.map(([name]) => [name!, (brokerConfigs.get(name!) ?? dynamicOnlyConfigs.get(name!))!]),
)

/**
 * The prefix of configs for one listener: `listener.name.internal.ssl.client.auth`. Group 1 is the name without the
 * prefix.
 */
const LISTENER_PREFIX = /^listener\.name\.[^.]*\.(.*)$/

/**
 * The definition of a broker config. The name may have the prefix of a listener, and after it the prefix of a SASL
 * mechanism.
 */
export function brokerConfigOf(name: string): ConfigDefinition | undefined {
  const base = LISTENER_PREFIX.exec(name)?.[1]
  if (base === undefined) return brokerConfigs.get(name) ?? dynamicOnlyConfigs.get(name)
  return brokerConfigs.get(base) ?? brokerConfigs.get(base.slice(base.indexOf('.') + 1))
}

/**
 * The names that a broker tries to find a value, in order. The first that is set wins, as in
 * `DynamicBrokerConfig.brokerConfigSynonyms`.
 */
export function brokerConfigSynonyms(name: string): readonly string[] {
  const special = BROKER_SYNONYMS.get(name)
  if (special !== undefined) return special
  const base = LISTENER_PREFIX.exec(name)?.[1]
  if (base === undefined) return [name]
  // SASL configs of a listener may also name the mechanism.
  return [name, brokerConfigs.has(base) ? base : base.slice(base.indexOf('.') + 1)]
}

const BROKER_SYNONYMS: ReadonlyMap<string, readonly string[]> = new Map(
  [
    ['log.roll.ms', 'log.roll.hours'],
    ['log.roll.jitter.ms', 'log.roll.jitter.hours'],
    ['log.flush.interval.ms', 'log.flush.scheduler.interval.ms'],
    ['log.retention.ms', 'log.retention.minutes', 'log.retention.hours'],
  ].flatMap((names) => names.map((name) => [name, names] as const)),
)
