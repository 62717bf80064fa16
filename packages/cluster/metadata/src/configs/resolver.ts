import { hidePasswords } from '@ottla/base'
import type { ConfigDefinition, ConfigType } from './definition.ts'
import {
  brokerConfigOf,
  brokerConfigSynonyms,
  brokerConfigs,
  clientMetricsConfigs,
  dynamicBrokerConfigs,
  groupConfigs,
  topicConfigs,
} from './definitions.ts'
import { effectiveBrokerConfigs } from './validation.ts'
import { canonicalText, parseConfigText } from './value.ts'

/** The source of a value, with the codes of DescribeConfigs. */
export const ConfigSource = {
  UNKNOWN: 0,
  DYNAMIC_TOPIC: 1,
  DYNAMIC_BROKER: 2,
  DYNAMIC_DEFAULT_BROKER: 3,
  STATIC_BROKER: 4,
  DEFAULT: 5,
  DYNAMIC_BROKER_LOGGER: 6,
  DYNAMIC_CLIENT_METRICS: 7,
  DYNAMIC_GROUP: 8,
} as const

/** Types with the codes of DescribeConfigs. 0 is used for unknown configs. */
const TYPE_CODES: Readonly<Record<ConfigType, number>> = {
  boolean: 1,
  string: 2,
  int: 3,
  short: 4,
  long: 5,
  double: 6,
  list: 7,
  class: 8,
  password: 9,
}

export interface ConfigEntrySynonym {
  readonly name: string
  readonly value: string | null
  readonly source: number
}

/** One config in a DescribeConfigs response. */
export interface ConfigEntry {
  readonly name: string
  /** null if the value is sensitive, or if nothing is set and the default is null. */
  readonly value: string | null
  readonly source: number
  readonly sensitive: boolean
  readonly readOnly: boolean
  /** The code in DescribeConfigs, from 1 (boolean) to 9 (password). 0 is unknown. */
  readonly type: number
  /** All values, in order of precedence. */
  readonly synonyms: readonly ConfigEntrySynonym[]
}

/** The configs that apply if a topic or group does not set its own, as one broker or controller sees them. */
export interface BrokerConfigLayers {
  /** Dynamic configs of this broker. */
  readonly dynamicBroker: ReadonlyMap<string, string>
  /** Dynamic configs for all brokers. They belong to the broker resource with the empty name. */
  readonly dynamicDefault: ReadonlyMap<string, string>
  /** server.properties. */
  readonly staticBroker: ReadonlyMap<string, string>
}

/**
 * Finds the value of a config and its source. Order of precedence: the resource's own value, dynamic broker config,
 * dynamic default for all brokers, server.properties, default. Results are computed at each call. Code that runs
 * for every request should keep them until the image changes.
 */
export class ConfigResolver {
  readonly #layers: () => BrokerConfigLayers

  /** `layers` is called each time, so the values may change with the image. */
  constructor(layers: () => BrokerConfigLayers) {
    this.#layers = () => {
      const { dynamicBroker, dynamicDefault, staticBroker } = layers()
      return {
        dynamicBroker: effectiveBrokerConfigs(dynamicBroker, true),
        dynamicDefault: effectiveBrokerConfigs(dynamicDefault, false),
        staticBroker,
      }
    }
  }

  /** The value of one topic config as a string. null if the default is null. `name` must be a topic config. */
  topicValue(overrides: ReadonlyMap<string, string>, name: string): string | null {
    return this.#resolve(topicConfigs.get(name)!, overrides, ConfigSource.DYNAMIC_TOPIC, this.#layers()).value
  }

  /** All topic configs as strings, including internal ones. A log is opened with these. */
  topicValues(overrides: ReadonlyMap<string, string>): Map<string, string | null> {
    const layers = this.#layers()
    const values = new Map<string, string | null>()
    for (const definition of topicConfigs.values()) {
      values.set(definition.name, this.#resolve(definition, overrides, ConfigSource.DYNAMIC_TOPIC, layers).value)
    }
    return values
  }

  /**
   * The topic configs for a CreateTopics response: sorted by name and without synonyms. Values from the request are
   * returned unchanged.
   */
  createdTopicEntries(overrides: ReadonlyMap<string, string>): ConfigEntry[] {
    const layers = this.#layers()
    return visibleDefinitions(topicConfigs.values(), overrides).map((definition) => {
      const { value, source } = this.#resolve(definition, overrides, ConfigSource.DYNAMIC_TOPIC, layers)
      return entryOf(definition, overrides.get(definition.name) ?? value, source, [])
    })
  }

  /** DescribeConfigs of a topic. */
  describeTopic(overrides: ReadonlyMap<string, string>): ConfigEntry[] {
    return this.#describeResource(topicConfigs.values(), overrides, ConfigSource.DYNAMIC_TOPIC)
  }

  /** DescribeConfigs of a group. A group config without a matching broker config is listed as its own synonym. */
  describeGroup(overrides: ReadonlyMap<string, string>): ConfigEntry[] {
    return this.#describeResource(groupConfigs.values(), overrides, ConfigSource.DYNAMIC_GROUP).map((entry) => {
      const { name, synonyms: brokerSynonyms, defaultValue = null } = groupConfigs.get(entry.name)!
      if (brokerSynonyms.length > 0 || defaultValue === null) return entry
      return { ...entry, synonyms: [...entry.synonyms, { name, value: defaultValue, source: ConfigSource.DEFAULT }] }
    })
  }

  /**
   * The value of one group config as a string. A dynamic value is capped at this node's limits, because the controller
   * validated it against its own, which may differ or have changed since.
   */
  groupValue(overrides: ReadonlyMap<string, string>, name: string): string | null {
    const { value, source } = this.#resolve(
      groupConfigs.get(name)!,
      overrides,
      ConfigSource.DYNAMIC_GROUP,
      this.#layers(),
    )
    if (source === ConfigSource.DEFAULT || source === ConfigSource.STATIC_BROKER) return value
    const { min, max } = this.groupLimits(name)
    if (min !== null && Number(value) < min) return String(min)
    return max !== null && Number(value) > max ? String(max) : value
  }

  /** This node's `group.*.min.*` and `group.*.max.*` for a group config. null if there is no such limit. */
  groupLimits(name: string): { readonly min: number | null; readonly max: number | null } {
    const limit = (bound: string): number | null => {
      // The limit of `streams.num.standby.replicas` is `group.streams.max.standby.replicas`.
      const value = this.brokerValue(name.replace(/^(\w+)\.(?:num\.)?/, `group.$1.${bound}.`))
      return value === null ? null : Number(value)
    }
    return { min: limit('min'), max: limit('max') }
  }

  /** DescribeConfigs of a client-metrics resource. */
  describeClientMetrics(overrides: ReadonlyMap<string, string>): ConfigEntry[] {
    return visibleDefinitions(clientMetricsConfigs.values()).map((definition) => {
      const configured = overrides.get(definition.name)
      const source = configured === undefined ? ConfigSource.DEFAULT : ConfigSource.DYNAMIC_CLIENT_METRICS
      const value =
        configured === undefined ? (definition.defaultValue ?? null) : canonicalText(definition.type, configured)
      const synonyms = configured === undefined ? [] : [{ name: definition.name, value, source }]
      return entryOf(definition, value, source, synonyms)
    })
  }

  /** DescribeConfigs of this broker: all defined configs, and all unknown configs that are set. */
  describeBroker(): ConfigEntry[] {
    const { staticBroker, dynamicBroker, dynamicDefault } = this.#layers()
    const names = new Set(visibleDefinitions(brokerConfigs.values()).map((definition) => definition.name))
    for (const layer of [staticBroker, dynamicDefault, dynamicBroker]) {
      for (const name of layer.keys()) names.add(name)
    }
    return [...names].sort().map((name) => this.#describeBrokerConfig(name, false))
  }

  /** DescribeConfigs of the broker resource with the empty name: only the configs that are set for all brokers. */
  describeDefaultBroker(): ConfigEntry[] {
    return [...this.#layers().dynamicDefault.keys()].sort().map((name) => this.#describeBrokerConfig(name, true))
  }

  /** The effective value of a broker config as a string. null if nothing is set and the default is null. */
  brokerValue(name: string): string | null {
    const { dynamicBroker, dynamicDefault, staticBroker } = this.#layers()
    for (const layer of [dynamicBroker, dynamicDefault, staticBroker]) {
      const value = layer.get(name)
      if (value !== undefined) return canonicalText(brokerConfigOf(name)?.type ?? 'string', value)
    }
    return brokerConfigOf(name)?.defaultValue ?? null
  }

  #describeBrokerConfig(name: string, defaultsOnly: boolean): ConfigEntry {
    const definition = brokerConfigOf(name)
    // An unknown config may be a secret, so its value is never shown. Ottla has no secrets of its own.
    const sensitive = definition === undefined ? !name.startsWith('ottla.') : definition.type === 'password'
    const all = this.#brokerSynonyms(name, sensitive)
    const synonyms = defaultsOnly ? all.filter(({ source }) => source === ConfigSource.DYNAMIC_DEFAULT_BROKER) : all
    const text = defaultsOnly ? (this.#layers().dynamicDefault.get(name) ?? null) : this.brokerValue(name)
    return {
      name,
      value: sensitive || text === null ? null : withoutUrlCredentials(name, text),
      source: synonyms[0]?.source ?? ConfigSource.DEFAULT,
      sensitive,
      readOnly: !dynamicBrokerConfigs.has(definition?.name ?? name),
      type: definition === undefined ? 0 : TYPE_CODES[definition.type],
      synonyms,
    }
  }

  #describeResource(
    definitions: Iterable<ConfigDefinition>,
    overrides: ReadonlyMap<string, string>,
    overrideSource: number,
  ): ConfigEntry[] {
    const layers = this.#layers()
    return visibleDefinitions(definitions, overrides).map((definition) => {
      const { value } = this.#resolve(definition, overrides, overrideSource, layers)
      const first = definition.synonyms[0]
      const synonyms = first === undefined ? [] : this.#brokerSynonyms(first.name, definition.type === 'password')
      if (overrides.has(definition.name)) synonyms.unshift({ name: definition.name, value, source: overrideSource })
      return entryOf(definition, value, synonyms[0]?.source ?? ConfigSource.DEFAULT, synonyms)
    })
  }

  /**
   * The values of a broker config and its synonyms in order of precedence, beginning with the first that has the
   * config's own name.
   */
  #brokerSynonyms(name: string, sensitive: boolean): ConfigEntrySynonym[] {
    const { dynamicBroker, dynamicDefault, staticBroker } = this.#layers()
    const found: ConfigEntrySynonym[] = []
    const names = brokerConfigSynonyms(name)
    const add = (source: number, valueOf: (name: string) => string | null | undefined) => {
      for (const synonym of names) {
        const value = valueOf(synonym) ?? null
        if (value !== null) {
          found.push({ name: synonym, value: sensitive ? null : withoutUrlCredentials(name, value), source })
        }
      }
    }
    add(ConfigSource.DYNAMIC_BROKER, (synonym) => dynamicBroker.get(synonym))
    add(ConfigSource.DYNAMIC_DEFAULT_BROKER, (synonym) => dynamicDefault.get(synonym))
    add(ConfigSource.STATIC_BROKER, (synonym) => staticBroker.get(synonym))
    add(ConfigSource.DEFAULT, (synonym) => brokerConfigs.get(synonym)?.defaultValue)
    const from = found.findIndex((synonym) => synonym.name === name)
    return from < 0 ? [] : found.slice(from)
  }

  #resolve(
    definition: ConfigDefinition,
    overrides: ReadonlyMap<string, string>,
    overrideSource: number,
    layers: BrokerConfigLayers,
  ): { value: string | null; source: number } {
    const configured = overrides.get(definition.name)
    if (configured !== undefined) return { value: canonicalText(definition.type, configured), source: overrideSource }
    const order = [
      [layers.dynamicBroker, ConfigSource.DYNAMIC_BROKER],
      [layers.dynamicDefault, ConfigSource.DYNAMIC_DEFAULT_BROKER],
      [layers.staticBroker, ConfigSource.STATIC_BROKER],
    ] as const
    for (const [layer, source] of order) {
      for (const synonym of definition.synonyms) {
        const value = layer.get(synonym.name)
        if (value !== undefined) return { value: convertUnit(definition, value, synonym.factor), source }
      }
    }
    return { value: definition.defaultValue ?? firstOfDefault(definition), source: ConfigSource.DEFAULT }
  }
}

/** A URL is not sensitive as a whole, but may embed a password or token. */
function withoutUrlCredentials(name: string, value: string): string {
  return name.endsWith('.url') || name === 'ottla.remote.storage' ? hidePasswords(value) : value
}

/** Converts a synonym's value to the unit of the config, for example hours to milliseconds. */
function convertUnit(definition: ConfigDefinition, text: string, factor: number): string | null {
  if (isFirstOfList(definition)) return firstOf(text)
  if (factor === 1) return canonicalText(definition.type, text)
  const value = Number(parseConfigText(definition.name, 'int', text).value)
  // -1 means unlimited in every unit.
  return String(value < 0 ? -1 : value * factor)
}

/** True for `streams.assignor.name`: its value is the first entry of the broker's `group.streams.assignors`. */
function isFirstOfList({ type, synonyms }: ConfigDefinition): boolean {
  return type === 'string' && synonyms.some(({ name }) => brokerConfigs.get(name)?.type === 'list')
}

function firstOfDefault(definition: ConfigDefinition): string | null {
  if (!isFirstOfList(definition)) return null
  return firstOf(brokerConfigs.get(definition.synonyms[0]!.name)?.defaultValue ?? '')
}

function firstOf(list: string): string | null {
  return list.split(',')[0]?.trim() || null
}

/** Internal configs are described only if the resource sets them. */
function visibleDefinitions(
  definitions: Iterable<ConfigDefinition>,
  overrides?: ReadonlyMap<string, string>,
): ConfigDefinition[] {
  return [...definitions].filter(({ name, internal }) => !internal || overrides?.has(name))
}

function entryOf(
  definition: ConfigDefinition,
  value: string | null,
  source: number,
  synonyms: readonly ConfigEntrySynonym[],
): ConfigEntry {
  const sensitive = definition.type === 'password'
  return {
    name: definition.name,
    value: sensitive ? null : value,
    source,
    sensitive,
    readOnly: false,
    type: TYPE_CODES[definition.type],
    synonyms,
  }
}
