/** Changes of the configs of topics, brokers, groups and client metrics. */

import { hasPlaceholder, splitList } from '@ottla/base'
import { REMOTE_STORE_ID_CONFIG } from '@ottla/base/system-topics'
import {
  alterList,
  BALANCER_SETTING_KEYS,
  type BrokerConfigLayers,
  brokerConfigOf,
  CORDONED_DIRECTORIES_SINCE,
  type ConfigDefinitions,
  ConfigError,
  ConfigResolver,
  ConfigResourceType,
  dynamicBrokerConfigs,
  groupConfigs,
  parseBalancerSettings,
  topicConfigs,
  validateClientMetricsConfigs,
  validateDynamicBrokerConfigs,
  validateDynamicSecurityConfigs,
  validateGroupConfigs,
  validateRemoteStorage,
  validateTopicConfigs,
  versionedRecord,
} from '@ottla/metadata'
import {
  BALANCER_CONFIG_PREFIX,
  createConfigRecord,
  ErrorCode,
  isMirrorConfig,
  type MetadataRecord,
  MIRROR_CONFIG_PREFIX,
} from '@ottla/protocol'
import { ControllerError } from '../controller-error.ts'
import type { ControllerOptions } from '../options.ts'
import { epochBumpsAfterTruncation } from '../partitions/mirror-epochs.ts'
import type { ControllerState } from '../state.ts'
import { validateTopicName } from '../topics/topic-names.ts'
import type { TopicPolicies } from '../topics/topic-policies.ts'

/** Operations of IncrementalAlterConfigs, by code. */
export const ConfigOperation = { SET: 0, DELETE: 1, APPEND: 2, SUBTRACT: 3 } as const

/** An unknown operation. In Kafka's controller the whole request fails with an unexpected error. */
export class UnknownOperationError extends Error {
  override name = 'UnknownOperationError'
}

export interface ConfigChange {
  readonly name: string
  readonly operation: number
  readonly value: string | null
}

/** The maximum config value length that fits into a ConfigRecord. */
const MAX_VALUE_LENGTH = 32_767

const MIN_ISR_CONFIG = 'min.insync.replicas'
const CORDONED_DIRS_CONFIG = 'cordoned.log.dirs'

export class ConfigControl {
  /** Effective configs as this node sees them. */
  readonly resolver: ConfigResolver
  readonly #state: ControllerState
  readonly #policies: TopicPolicies | undefined

  constructor(state: ControllerState, options: ControllerOptions) {
    this.#state = state
    this.#policies = options.topicPolicies
    this.resolver = new ConfigResolver(
      (): BrokerConfigLayers => ({
        dynamicBroker: state.configs(ConfigResourceType.BROKER, String(options.nodeId)),
        dynamicDefault: state.configs(ConfigResourceType.BROKER, ''),
        staticBroker: options.staticConfigs,
      }),
    )
  }

  /**
   * Checks the changes of one resource and returns their records. No two changes may have the same key. Throws
   * ControllerError if the changes of this resource are rejected, and UnknownOperationError if the whole request is
   * rejected.
   */
  incrementalAlter(type: number, name: string, changes: readonly ConfigChange[]): MetadataRecord[] {
    const newValues = changes.map((change): [string, string | null] => [
      change.name,
      this.#applyChange(type, name, change),
    ])
    return this.#validateAndBuildRecords(type, name, newValues)
  }

  /** Returns the records that replace all configs of a resource by these (AlterConfigs). Throws ControllerError. */
  replace(type: number, name: string, configs: ReadonlyMap<string, string>): MetadataRecord[] {
    const newValues: [string, string | null][] = [...configs]
    for (const key of this.#state.configs(type, name).keys()) {
      // Replacing all configs must not make mirror topics writable, resume a paused balancer, or forget the store.
      const isKept =
        key.startsWith(MIRROR_CONFIG_PREFIX) || key.startsWith(BALANCER_CONFIG_PREFIX) || key === REMOTE_STORE_ID_CONFIG
      if (!configs.has(key) && !isKept) newValues.push([key, null])
    }
    return this.#validateAndBuildRecords(type, name, newValues)
  }

  /** Returns the records for the configs of a new topic. Throws ControllerError. */
  newTopicRecords(name: string, configs: ReadonlyMap<string, string>): MetadataRecord[] {
    for (const value of configs.values()) checkLength(value)
    this.#validate(ConfigResourceType.TOPIC, name, configs)
    return [...configs].map(([key, value]) => this.#record(ConfigResourceType.TOPIC, name, key, value))
  }

  /**
   * Returns the records that lift the cordon of an unregistered broker. Unlike in Kafka, a later broker with
   * its id does not inherit it. Clients could not delete it, because they send such changes to the broker itself.
   */
  uncordon(brokerId: number): MetadataRecord[] {
    const name = String(brokerId)
    if (!this.#state.configs(ConfigResourceType.BROKER, name).has(CORDONED_DIRS_CONFIG)) return []
    return [this.#record(ConfigResourceType.BROKER, name, CORDONED_DIRS_CONFIG, null)]
  }

  /**
   * For changes that bypass the broker, which alone knows its directories. They may only lift a cordon, for example of
   * a stopped broker. Throws ControllerError.
   */
  checkAddsNoCordon(records: readonly MetadataRecord[]): void {
    for (const { type, record } of records) {
      if (type !== 'ConfigRecord' || record.name !== CORDONED_DIRS_CONFIG) continue
      const { resourceType, resourceName, value } = record
      const current = splitList(this.#state.configs(resourceType, resourceName).get(CORDONED_DIRS_CONFIG))
      if (splitList(value).every((dir) => current.includes(dir))) continue
      throw new ControllerError(
        ErrorCode.INVALID_CONFIG,
        `A controller can only remove entries from ${CORDONED_DIRS_CONFIG}. To add one, send the change to broker ${resourceName}.`,
      )
    }
  }

  #applyChange(type: number, name: string, change: ConfigChange): string | null {
    const current = this.#state.configs(type, name).get(change.name) ?? null
    switch (change.operation) {
      case ConfigOperation.SET:
        return change.value
      case ConfigOperation.DELETE:
        return null
      case ConfigOperation.APPEND:
      case ConfigOperation.SUBTRACT:
        return this.#applyListChange(type, change, current)
      default:
        throw new UnknownOperationError(`operation ${change.operation} on ${change.name}`)
    }
  }

  #applyListChange(type: number, change: ConfigChange, current: string | null): string {
    const definition = definitionsOf(type).get(change.name)
    const append = change.operation === ConfigOperation.APPEND
    if (definition?.type !== 'list') {
      throw new ControllerError(
        ErrorCode.INVALID_CONFIG,
        `Can't ${append ? 'APPEND' : 'SUBTRACT'} to key ${change.name} because its type is not LIST.`,
      )
    }
    return alterList(current ?? definition.defaultValue ?? '', append ? 'append' : 'subtract', change.value ?? '')
  }

  #validateAndBuildRecords(
    type: number,
    name: string,
    newValues: readonly [string, string | null][],
  ): MetadataRecord[] {
    const current = this.#state.configs(type, name)
    // Write a record for a broker even if the value is the same. It makes the broker read files such as keystores
    // again.
    const changed = newValues.filter(
      ([key, value]) => type === ConfigResourceType.BROKER || (current.get(key) ?? null) !== value,
    )
    checkDynamic(type, name, changed)
    this.#checkMinIsr(type, name, changed)
    if (type === ConfigResourceType.BROKER) this.#checkCordon(changed)
    const all = new Map(current)
    for (const [key, value] of changed) {
      if (value === null) {
        all.delete(key)
      } else {
        checkLength(value)
        all.set(key, value)
      }
    }
    // Check in Kafka's order, because an invalid name and a missing topic are different errors.
    this.#checkName(type, name)
    this.#validate(type, name, all)
    this.#checkExists(type, name)
    if (type === ConfigResourceType.TOPIC) this.#policies?.checkConfigChange(name, current, all, this.resolver)
    return changed.flatMap(([key, value]) => [
      ...epochBumpsAfterTruncation(this.#state, key, current.get(key), value),
      this.#record(type, name, key, value),
    ])
  }

  /** With eligible leader replicas (ELR), all brokers must use the same min.insync.replicas. */
  #checkMinIsr(type: number, name: string, newValues: readonly [string, string | null][]): void {
    if (type !== ConfigResourceType.BROKER || !this.#state.isElrEnabled) return
    const change = newValues.find(([key]) => key === MIN_ISR_CONFIG)
    if (change === undefined) return
    if (name !== '') {
      throw new ControllerError(
        ErrorCode.INVALID_CONFIG,
        `Broker-level ${MIN_ISR_CONFIG} cannot be altered while ELR is enabled.`,
      )
    }
    if (change[1] === null) {
      throw new ControllerError(
        ErrorCode.INVALID_CONFIG,
        `Cluster-level ${MIN_ISR_CONFIG} cannot be removed while ELR is enabled.`,
      )
    }
  }

  /** An older metadata version cannot record a cordon, so placement would ignore it. */
  #checkCordon(newValues: readonly [string, string | null][]): void {
    const isSet = newValues.some(([key, value]) => key === CORDONED_DIRS_CONFIG && value !== null)
    if (!isSet || this.#state.metadataVersion >= CORDONED_DIRECTORIES_SINCE) return
    throw new ControllerError(
      ErrorCode.INVALID_CONFIG,
      `${CORDONED_DIRS_CONFIG} requires metadata.version 4.3-IV0 or later.`,
    )
  }

  #checkExists(type: number, name: string): void {
    if (type !== ConfigResourceType.TOPIC || this.#state.topic(name) !== undefined) return
    throw new ControllerError(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, `The topic '${name}' does not exist.`)
  }

  #checkName(type: number, name: string): void {
    const refuse = (message: string): never => {
      throw new ControllerError(ErrorCode.INVALID_REQUEST, message)
    }
    switch (type) {
      case ConfigResourceType.TOPIC:
        if (name === '') refuse('Default topic resources are not allowed.')
        validateTopicName(name)
        return
      case ConfigResourceType.BROKER:
        if (name !== '' && !/^\d+$/.test(name)) refuse('Unable to parse broker name as a base 10 number.')
        return
      case ConfigResourceType.CLIENT_METRICS:
        if (name === '') refuse("Subscription name can't be empty")
        return
      case ConfigResourceType.GROUP:
        if (name === '') refuse('Default group resources are not allowed.')
        return
      default:
        refuse(`Unknown resource type ${type}`)
    }
  }

  #validate(type: number, name: string, configs: ReadonlyMap<string, string>): void {
    try {
      if (type === ConfigResourceType.TOPIC) {
        // A config that Kafka 4 has removed may still be stored. It is not described, so it must not block a change.
        const stored = this.#state.configs(type, name)
        validateTopicConfigs(
          new Map([...configs].filter(([key, value]) => topicConfigs.has(key) || stored.get(key) !== value)),
        )
        validateRemoteStorage(name, stored, configs, this.resolver)
      } else if (type === ConfigResourceType.GROUP) {
        validateGroupConfigs(configs)
      } else if (type === ConfigResourceType.CLIENT_METRICS) {
        validateClientMetricsConfigs(configs, invalidRequest)
      } else {
        // Brokers validate what they forward, but clients may also call a controller directly.
        const stored = this.#state.configs(type, name)
        validateDynamicSecurityConfigs(stored, configs)
        const changed = [...configs].filter(([key, value]) => stored.get(key) !== value)
        validateDynamicBrokerConfigs(new Map(changed), name !== '')
        parseBalancerSettings(new Map(changed))
      }
    } catch (error) {
      if (!(error instanceof ConfigError)) throw error
      throw new ControllerError(ErrorCode.INVALID_CONFIG, error.message)
    }
    if (type === ConfigResourceType.GROUP) this.#checkGroupLimits(configs)
  }

  /** Group configs must lie within this node's `group.*.min.*` and `group.*.max.*` limits. */
  #checkGroupLimits(configs: ReadonlyMap<string, string>): void {
    const refuse = (message: string): never => {
      throw new ControllerError(ErrorCode.INVALID_CONFIG, message)
    }
    for (const [name, text] of configs) {
      const { min, max } = this.resolver.groupLimits(name)
      const value = Number(text)
      if ((min === null || value >= min) && (max === null || value <= max)) continue
      if (max === null) refuse(`${name} must be greater than or equal to ${min}`)
      if (min === null) refuse(`${name} must be less than or equal to ${max}`)
      refuse(`${name} must be in the range ${min} to ${max} inclusive.`)
    }
    if (configs.get('errors.deadletterqueue.topic.name')?.startsWith('__') === true) {
      refuse("errors.deadletterqueue.topic.name: DLQ topic name must not start with '__'")
    }
    for (const kind of ['consumer', 'share', 'streams']) {
      const value = (name: string) => Number(this.resolver.groupValue(configs, `${kind}.${name}`))
      if (value('session.timeout.ms') <= value('heartbeat.interval.ms')) {
        refuse(`${kind}.session.timeout.ms must be greater than ${kind}.heartbeat.interval.ms`)
      }
    }
  }

  #record(resourceType: number, resourceName: string, name: string, value: string | null): MetadataRecord {
    const record = createConfigRecord({ resourceType, resourceName, name, value })
    return versionedRecord('ConfigRecord', record, this.#state.metadataVersion)
  }
}

function checkDynamic(type: number, name: string, changed: readonly [string, string | null][]): void {
  if (type !== ConfigResourceType.BROKER) return
  const isClusterKey = (key: string, value: string): boolean =>
    name === '' && (isMirrorConfig(key, value) || BALANCER_SETTING_KEYS.includes(key) || key === REMOTE_STORE_ID_CONFIG)
  const keys = changed.filter(([key, value]) => value !== null && !isClusterKey(key, value)).map(([key]) => key)
  // Other brokers trust a broker's `ottla.*` configs, so only its properties file may set them.
  const staticOnly = keys.filter((key) => key.startsWith('ottla.'))
  if (staticOnly.length > 0) throw invalidRequest(`Cannot update these configs dynamically: [${staticOnly.join(', ')}]`)
  // Resolving a reference here would let a client read the files and the environment of a broker.
  const unresolved = changed.find(([key, value]) => /(^|\.)(ssl|sasl)\./.test(key) && hasPlaceholder(value ?? ''))
  if (unresolved !== undefined) {
    throw invalidRequest(
      `Config providers do not apply to dynamic configs, so set ${unresolved[0]} in server.properties`,
    )
  }
  // A truststore holds only public certificates, so its password is not a secret.
  const secrets = keys.filter(
    (key) => brokerConfigOf(key)?.type === 'password' && !key.endsWith('.ssl.truststore.password'),
  )
  if (secrets.length === 0) return
  throw invalidRequest(
    `These secrets would be stored unencrypted in the metadata log. Set them in server.properties instead: [${secrets.join(', ')}]`,
  )
}

function checkLength(value: string): void {
  if (value.length <= MAX_VALUE_LENGTH) return
  throw new ControllerError(
    ErrorCode.INVALID_CONFIG,
    `The configuration value cannot be added because it exceeds the maximum value size of ${MAX_VALUE_LENGTH} bytes.`,
  )
}

function definitionsOf(type: number): ConfigDefinitions {
  if (type === ConfigResourceType.TOPIC) return topicConfigs
  if (type === ConfigResourceType.GROUP) return groupConfigs
  // Kafka's controller does not know that some configs of client metrics are lists.
  return type === ConfigResourceType.CLIENT_METRICS ? NO_DEFINITIONS : dynamicBrokerConfigs
}

const NO_DEFINITIONS: ConfigDefinitions = new Map()

function invalidRequest(message: string): ControllerError {
  return new ControllerError(ErrorCode.INVALID_REQUEST, message)
}
