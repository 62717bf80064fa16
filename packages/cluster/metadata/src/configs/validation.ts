/**
 * Validates config names and values. Like Kafka's controller, it revalidates all of a resource's configs on every
 * change. Brokers also validate their own dynamic configs.
 */
import { Pattern } from '@ottla/base/pattern'
import { type ConfigDefinition, ConfigError } from './definition.ts'
import {
  brokerConfigOf,
  brokerConfigs,
  type ConfigDefinitions,
  clientMetricsConfigs,
  dynamicBrokerConfigs,
  groupConfigs,
  topicConfigs,
} from './definitions.ts'
import { parseConfigValue } from './value.ts'

/** Checks all configs of a topic together. Throws ConfigError. */
export function validateTopicConfigs(configs: ReadonlyMap<string, string>): void {
  validateAll(topicConfigs, configs, 'topic')
  // A config that depends on another one is checked only if both are set here. The defaults may differ between brokers.
  const max = numericConfig(configs, 'max.compaction.lag.ms')
  const min = numericConfig(configs, 'min.compaction.lag.ms')
  if (max !== undefined && min !== undefined && min > max) {
    throw new ConfigError(
      `conflict topic config setting min.compaction.lag.ms (${configs.get('min.compaction.lag.ms')}) > max.compaction.lag.ms (${configs.get('max.compaction.lag.ms')})`,
    )
  }
}

function numericConfig(configs: ReadonlyMap<string, string>, name: string): number | undefined {
  const text = configs.get(name)
  return text === undefined ? undefined : Number(text)
}

/** Checks all configs of a group. Throws ConfigError. */
export function validateGroupConfigs(configs: ReadonlyMap<string, string>): void {
  validateAll(groupConfigs, configs, 'group')
  const assignor = configs.get('streams.assignor.name')?.trim() ?? STREAMS_ASSIGNOR
  if (assignor === STREAMS_ASSIGNOR) return
  const hint = `Registered assignors are: [${STREAMS_ASSIGNOR}].`
  throw new ConfigError(`streams.assignor.name '${assignor}' is not a registered task assignor. ${hint}`)
}

/** The only assignor that brokers have. */
const STREAMS_ASSIGNOR = 'sticky'

/**
 * Checks all configs of a client-metrics resource (KIP-714). Throws ConfigError. Where Kafka uses a different error
 * code, it throws the result of `refused`.
 */
export function validateClientMetricsConfigs(
  configs: ReadonlyMap<string, string>,
  refused: (message: string) => Error,
): void {
  for (const [name, text] of configs) {
    const definition = clientMetricsConfigs.get(name)
    if (definition === undefined) throw refused(`Unknown client metrics configuration: ${name}`)
    parseConfigValue(definition, text)
  }
  const interval = configs.get('interval.ms')
  if (interval !== undefined && (Number(interval) < 100 || Number(interval) > 3_600_000)) {
    throw refused(`Invalid value ${interval} for interval.ms, interval must be between 100 and 3600000 (1 hour)`)
  }
  const match = configs.get('match')?.trim() ?? ''
  if (match === '') return
  // An empty item is an error here, so `splitList` does not apply.
  for (const pattern of match.split(',').map((item) => item.trim())) {
    const [name = '', expression, ...more] = pattern.split('=')
    const isPair = expression !== undefined && more.length === 0
    if (!isPair || !CLIENT_MATCH_KEYS.has(name.trim()) || !isValidPattern(expression.trim())) {
      throw new ConfigError(`Illegal client matching pattern: ${pattern}`)
    }
  }
}

function isValidPattern(text: string): boolean {
  try {
    Pattern.ofConfig(text)
    return true
  } catch {
    // An invalid pattern gives a PatternError.
    return false
  }
}

const CLIENT_MATCH_KEYS: ReadonlySet<string> = new Set([
  'client_instance_id',
  'client_id',
  'client_software_name',
  'client_software_version',
  'client_source_address',
  'client_source_port',
])

/**
 * Checks the dynamic configs of one broker (`perBroker`) or of all brokers. Unknown configs pass, because plugins may
 * use them. Throws ConfigError, which requests report as INVALID_REQUEST.
 */
export function validateDynamicBrokerConfigs(configs: ReadonlyMap<string, string>, perBroker: boolean): void {
  const names = [...configs.keys()]
  const rejectKeys = (refused: string[], reason: string) => {
    if (refused.length > 0) throw new ConfigError(`${reason}: [${refused.join(', ')}]`)
  }
  const definitions = names.map((name) => ({ name, definition: brokerConfigOf(name) }))
  const isStatic = ({ definition }: { definition: ConfigDefinition | undefined }) =>
    definition !== undefined && !dynamicBrokerConfigs.has(definition.name)
  rejectKeys(
    definitions.filter(isStatic).map(({ name }) => name),
    'Cannot update these configs dynamically',
  )
  if (!perBroker) {
    rejectKeys(
      definitions
        .filter(({ name, definition }) =>
          name.startsWith('listener.name.')
            ? !CLUSTER_LEVEL_LISTENER_CONFIGS.has(definition?.name ?? '')
            : definition?.update === 'per-broker',
        )
        .map(({ name }) => name),
      'Cannot update these configs at default cluster level, broker id must be specified',
    )
  }
  rejectKeys(
    names.filter((name) => LISTENER_ONLY_CONFIGS.has(name)),
    'These security configs can be dynamically updated only per-listener using the listener prefix',
  )
  for (const { name, definition } of definitions) {
    if (definition !== undefined) parseConfigValue({ ...definition, name }, configs.get(name))
  }
}

const effectiveConfigCaches = {
  perBroker: new WeakMap<object, ReadonlyMap<string, string>>(),
  clusterWide: new WeakMap<object, ReadonlyMap<string, string>>(),
}

/**
 * The stored broker configs that pass `validateDynamicBrokerConfigs`. Kafka's controller stores the others too if a
 * client calls it directly, and Kafka's brokers ignore them. `stored` must be immutable, because the result is cached.
 */
export function effectiveBrokerConfigs(
  stored: ReadonlyMap<string, string>,
  perBroker: boolean,
): ReadonlyMap<string, string> {
  const cache = perBroker ? effectiveConfigCaches.perBroker : effectiveConfigCaches.clusterWide
  const cached = cache.get(stored)
  if (cached !== undefined) return cached
  const effective = new Map(stored)
  for (const [name, value] of stored) {
    try {
      validateDynamicBrokerConfigs(new Map([[name, value]]), perBroker)
    } catch (error) {
      if (!(error instanceof ConfigError)) throw error
      effective.delete(name)
    }
  }
  cache.set(stored, effective)
  return effective
}

/** Configs of a listener that may also be set for all brokers. */
const CLUSTER_LEVEL_LISTENER_CONFIGS: ReadonlySet<string> = new Set([
  'max.connections',
  'max.connection.creation.rate',
  'num.network.threads',
])

/** Security configs (keys and trusted certificates) that can only be changed for a single listener. */
const LISTENER_ONLY_CONFIGS: ReadonlySet<string> = new Set(
  [...brokerConfigs.keys()].filter(
    (name) => /^ssl\.(key|truststore)(store)?\./.test(name) && dynamicBrokerConfigs.has(name),
  ),
)

function validateAll(definitions: ConfigDefinitions, configs: ReadonlyMap<string, string>, kind: string): void {
  for (const name of configs.keys()) {
    if (!definitions.has(name)) throw new ConfigError(`Unknown ${kind} config name: ${name}`)
  }
  for (const [name, text] of configs) parseConfigValue(definitions.get(name)!, text)
}
