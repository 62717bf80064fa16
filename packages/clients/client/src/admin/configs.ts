import { option } from '@ottla/base'
import {
  DescribeConfigsRequestType,
  type DescribeConfigsResponse,
  IncrementalAlterConfigsRequestType,
  ListConfigResourcesRequestType,
} from '@ottla/protocol'
import { checkOptions } from '../check-options.ts'
import { anyBroker, broker, controller, type Destination } from '../engine/destination.ts'
import type { Engine } from '../engine/engine.ts'
import { brokerError, isUnavailableApi } from '../errors.ts'
import { CALL_OPTIONS, CHANGE_OPTIONS } from './option-names.ts'
import { type AdminCallOptions, type OneOrMany, Outcomes, toArray } from './partial.ts'
import type { ChangeOptions } from './topics.ts'

/** The types of resources with configs, and their numbers in the protocol. */
const RESOURCE_TYPES = { topic: 2, broker: 4, 'broker-logger': 8, 'client-metrics': 16, group: 32 } as const

/**
 * `name` is the name of a topic or group, or the id of a broker. With type `broker`, the name '' means the default of
 * all brokers.
 */
export interface ConfigResource {
  readonly type: keyof typeof RESOURCE_TYPES
  readonly name: string
}

/** The source of a config value, in order of precedence. */
export type ConfigSource =
  | 'topic'
  | 'group'
  | 'client-metrics'
  | 'dynamic-broker-logger'
  | 'dynamic-broker'
  | 'dynamic-default-broker'
  | 'static-broker'
  | 'default'
  | 'unknown'

const CONFIG_SOURCES: Readonly<Record<number, ConfigSource>> = {
  1: 'topic',
  2: 'dynamic-broker',
  3: 'dynamic-default-broker',
  4: 'static-broker',
  5: 'default',
  6: 'dynamic-broker-logger',
  7: 'client-metrics',
  8: 'group',
}

export interface ConfigEntry {
  readonly name: string
  /** null if there is no value. Also null for secrets, because brokers do not return them. */
  readonly value: string | null
  readonly source: ConfigSource
  readonly isReadOnly: boolean
  readonly isSensitive: boolean
  /** null if the call did not request it. */
  readonly documentation: string | null
}

export interface DescribedConfigs extends ConfigResource {
  readonly entries: readonly ConfigEntry[]
}

export interface ConfigChange {
  readonly set?: Readonly<Record<string, string>>
  /** These keys get their default values again. */
  readonly reset?: readonly string[]
  /** Adds entries to keys whose value is a list. */
  readonly append?: Readonly<Record<string, string>>
  /** Removes entries from keys whose value is a list. */
  readonly subtract?: Readonly<Record<string, string>>
}

/** `admin.configs`: reads and changes the configs of topics, brokers and groups. */
export class Configs {
  readonly #engine: Engine

  /** @internal */
  constructor(engine: Engine) {
    this.#engine = engine
  }

  /**
   * Returns the configs of resources, or only `keys`. `documentation` requests an explanation of each key. Throws
   * PartialError, for example with UNKNOWN_TOPIC_OR_PARTITION.
   */
  async describe(
    resources: OneOrMany<ConfigResource>,
    options: AdminCallOptions & { readonly keys?: readonly string[]; readonly documentation?: boolean } = {},
  ): Promise<DescribedConfigs[]> {
    checkOptions('`configs.describe`', options, {
      ...CALL_OPTIONS,
      keys: option.arrayOf(option.string),
      documentation: option.boolean,
    })
    const { keys, documentation, ...call } = options
    const outcomes = new Outcomes<DescribedConfigs>()
    const groups = groupByDestination(toArray(resources), anyBroker)
    await Promise.all(
      groups.map(async ([to, list]) => {
        const body = DescribeConfigsRequestType.create({
          resources: list.map(({ type, name }) => ({
            resourceType: RESOURCE_TYPES[type],
            resourceName: name,
            configurationKeys: keys === undefined ? null : [...keys],
            unknownTags: null,
          })),
          includeDocumentation: documentation === true,
        })
        const response = await this.#engine
          .call(DescribeConfigsRequestType, body, to, { ...call, errorOf: () => 0 })
          .catch((error: unknown) => {
            if (!isUnavailableApi(error)) throw error
            // Callers that tolerate unreadable configs then also work with a service that lacks this API.
            for (const { name } of list) outcomes.fail(name, error)
            return { results: [] }
          })
        for (const result of response.results) {
          const resource = resourceOf(result)
          const details = { request: 'DescribeConfigs', ...topicOf(resource) }
          outcomes.take(resource.name, result, details, () => ({ ...resource, entries: entriesOf(result) }))
        }
      }),
    )
    return outcomes.settle()
  }

  /** @internal Reads a cluster-wide default config from one broker. undefined if unset, null if sensitive. */
  async defaultAt(brokerId: number, key: string, options: AdminCallOptions): Promise<string | null | undefined> {
    const resource = { resourceType: RESOURCE_TYPES.broker, resourceName: '', configurationKeys: [key] }
    const body = DescribeConfigsRequestType.create({ resources: [{ ...resource, unknownTags: null }] })
    const call = { ...options, errorOf: ({ results }: DescribeConfigsResponse) => results[0]?.errorCode ?? 0 }
    const { results } = await this.#engine.call(DescribeConfigsRequestType, body, broker(brokerId), call)
    return results[0]?.configs.find(({ name }) => name === key)?.value
  }

  /**
   * Changes only the keys in `change` (KIP-339). Needs brokers from 2.3 on. Throws a KafkaError, for example
   * INVALID_CONFIG.
   */
  async change(resource: ConfigResource, change: ConfigChange, options: ChangeOptions = {}): Promise<void> {
    checkOptions('`configs.change`', options, CHANGE_OPTIONS)
    checkOptions('a config change', change, {
      set: option.object,
      reset: option.knownAs(option.arrayOf(option.string), 'delete'),
      append: option.object,
      subtract: option.object,
    })
    const { validateOnly, ...call } = options
    const operation = (code: number, values: Readonly<Record<string, string>> = {}): AlterableConfig[] =>
      Object.entries(values).map(([name, value]) => ({ name, value, configOperation: code, unknownTags: null }))
    const body = IncrementalAlterConfigsRequestType.create({
      resources: [
        {
          resourceType: RESOURCE_TYPES[resource.type],
          resourceName: resource.name,
          configs: [
            ...operation(0, change.set),
            ...(change.reset ?? []).map((name) => ({ name, value: null, configOperation: 1, unknownTags: null })),
            ...operation(2, change.append),
            ...operation(3, change.subtract),
          ],
          unknownTags: null,
        },
      ],
      validateOnly: validateOnly === true,
    })
    const [[to]] = groupByDestination([resource], controller) as [[Destination, ConfigResource[]]]
    const type = IncrementalAlterConfigsRequestType
    const response = await this.#engine.call(type, body, to, {
      ...call,
      errorOf: () => 0,
    })
    for (const { errorCode, errorMessage } of response.responses) {
      if (errorCode === 0) continue
      throw brokerError(errorCode, errorMessage, { request: 'IncrementalAlterConfigs', ...topicOf(resource) })
    }
  }

  /**
   * Returns the resources that have their own configs: topics, groups, brokers and client metrics (KIP-1142). Throws a
   * KafkaError, for example CLUSTER_AUTHORIZATION_FAILED.
   */
  async resources(options: AdminCallOptions = {}): Promise<ConfigResource[]> {
    checkOptions('`configs.resources`', options, CALL_OPTIONS)
    const type = ListConfigResourcesRequestType
    const response = await this.#engine.call(type, type.create(), anyBroker, options)
    return response.configResources.map(resourceOf)
  }
}

interface AlterableConfig {
  name: string
  value: string | null
  configOperation: number
  unknownTags: null
}

/** Groups resources by destination. Broker configs and loggers must be requested from that broker. */
function groupByDestination(
  resources: readonly ConfigResource[],
  fallback: Destination,
): [Destination, ConfigResource[]][] {
  const groups = new Map<string, [Destination, ConfigResource[]]>()
  for (const resource of resources) {
    const isBroker = (resource.type === 'broker' || resource.type === 'broker-logger') && resource.name !== ''
    const key = isBroker ? resource.name : ''
    const group = groups.get(key) ?? [isBroker ? broker(Number(resource.name)) : fallback, []]
    groups.set(key, group)
    group[1].push(resource)
  }
  return [...groups.values()]
}

function resourceOf({ resourceType, resourceName }: { resourceType: number; resourceName: string }): ConfigResource {
  const type = Object.entries(RESOURCE_TYPES).find(([, code]) => code === resourceType)?.[0]
  return { type: type as ConfigResource['type'], name: resourceName }
}

function topicOf({ type, name }: ConfigResource): { topic?: string } {
  return type === 'topic' ? { topic: name } : {}
}

function entriesOf({ configs }: DescribeConfigsResponse['results'][number]): ConfigEntry[] {
  return configs
    .map(({ name, value, readOnly, configSource, isSensitive, documentation }) => ({
      name,
      value,
      source: CONFIG_SOURCES[configSource] ?? 'unknown',
      isReadOnly: readOnly,
      isSensitive,
      documentation,
    }))
    .sort((a, b) => (a.name < b.name ? -1 : 1))
}
