import { splitList } from '@ottla/base'
import { consumerAssignorName } from './assignors.ts'
import type { ConfigDefinition, ConfigValue } from './definition.ts'
import { ConfigError } from './definition.ts'
import { brokerConfigOf, brokerConfigs } from './definitions.ts'
import {
  type HostPort,
  type ListenerConfig,
  parseBootstrapServers,
  parseListeners,
  parseProtocolMap,
  parseQuorumVoters,
  type QuorumVoter,
} from './listeners.ts'
import { isJvmOnly, isObsolete, unsupportedKeyError } from './unsupported-keys.ts'
import { parseConfigValue } from './value.ts'

/** Configs of plugins and of Ottla. They get no warning about unknown keys. */
const EXTENSION_PREFIXES = ['ottla.', 'rsm.config.', 'rlmm.config.', 'listener.name.', 'config.providers.']
/** Only the authorizer reads these keys. */
export const AUTHORIZER_KEYS: readonly string[] = ['super.users', 'allow.everyone.if.no.acl.found']

/**
 * A server.properties file, parsed and checked like Kafka's `KafkaConfig`. The values never change. Some configs may
 * change while the broker runs: use a ConfigResolver for those. It uses these `properties` if nothing else is set.
 */
export class BrokerConfig {
  /** The keys and values of the file, with references to config providers already resolved. */
  readonly properties: ReadonlyMap<string, string>
  /** Keys that Ottla does not know, in the order of the file. They get a warning, as in Kafka. */
  readonly unknownKeys: readonly string[]
  /** Keys that only work in a JVM, in the order of the file. Ottla ignores them and logs one line. */
  readonly jvmOnlyKeys: readonly string[]
  /** Keys that Apache Kafka 4.0 removed, in the order of the file. They get a warning. */
  readonly obsoleteKeys: readonly string[]
  readonly nodeId: number
  readonly isBroker: boolean
  readonly isController: boolean
  /** All listeners of the node, including the controller's. */
  readonly listeners: readonly ListenerConfig[]
  /** The addresses for clients and other brokers. Defaults to `listeners`, even those without a host. */
  readonly advertisedListeners: readonly ListenerConfig[]
  /** In upper case; the first one is what brokers use to reach controllers. */
  readonly controllerListenerNames: readonly string[]
  readonly interBrokerListenerName: string
  /** Listener names to security protocols. */
  readonly securityProtocols: ReadonlyMap<string, string>
  readonly quorumVoters: readonly QuorumVoter[]
  readonly quorumBootstrapServers: readonly HostPort[]
  /** As returned by `resolveDir`, like `metadataLogDir`. */
  readonly logDirs: readonly string[]
  readonly metadataLogDir: string
  /**
   * The static configs for DescribeConfigs: `properties` plus derived values. `broker.id` and `node.id` default to each
   * other, and `ottla.remote.storage` sets `remote.log.storage.system.enable`.
   */
  readonly describedProperties: ReadonlyMap<string, string>
  /** The short names of `group.consumer.assignors`. Empty on a node that is only a controller. */
  readonly consumerAssignors: readonly string[]
  readonly #values = new Map<string, ConfigValue>()
  readonly #workingDir: string | undefined

  /** Relative directories are resolved against `workingDir`. Throws ConfigError for the first invalid config. */
  constructor(properties: ReadonlyMap<string, string>, workingDir?: string) {
    this.properties = properties
    this.#workingDir = workingDir
    for (const key of properties.keys()) checkSupportedKey(properties, key)
    this.unknownKeys = [...properties.keys()].filter((key) => !isBrokerKey(key) && !isObsolete(key))
    this.obsoleteKeys = [...properties.keys()].filter(isObsolete)
    this.jvmOnlyKeys = [...properties].filter(([key, value]) => isJvmOnly(key, value)).map(([key]) => key)
    for (const definition of brokerConfigs.values()) this.#values.set(definition.name, this.#parse(definition))
    const roles = this.list('process.roles')
    this.isBroker = roles.includes('broker')
    this.isController = roles.includes('controller')
    this.nodeId = this.number('node.id')
    this.controllerListenerNames = this.list('controller.listener.names').map((name) => name.toUpperCase())
    this.securityProtocols = this.#parseSecurityProtocols()
    this.listeners = parseListeners('listeners', this.list('listeners'), this.securityProtocols)
    this.interBrokerListenerName = this.#resolveInterBrokerListener()
    this.advertisedListeners = this.#parseAdvertisedListeners()
    this.quorumVoters = parseQuorumVoters(this.list('controller.quorum.voters'))
    this.quorumBootstrapServers = parseBootstrapServers(this.list('controller.quorum.bootstrap.servers'))
    const logDirs = this.list(this.list('log.dirs').length > 0 ? 'log.dirs' : 'log.dir')
    this.logDirs = [...new Set(logDirs.map((dir) => this.resolveDir(dir)))]
    const metadataLogDir = this.text('metadata.log.dir')
    this.metadataLogDir = metadataLogDir === null ? this.logDirs[0]! : this.resolveDir(metadataLogDir)
    this.describedProperties = withDerivedConfigs(this.properties)
    this.consumerAssignors = this.isBroker ? this.list('group.consumer.assignors').map(consumerAssignorName) : []
    checkConsistency(this)
  }

  /** A copy with additional or replaced properties. Throws ConfigError. */
  withOverrides(overrides: ReadonlyMap<string, string>): BrokerConfig {
    return new BrokerConfig(new Map([...this.properties, ...overrides]), this.#workingDir)
  }

  /**
   * The form in which directories are compared and reported: absolute, and without redundant slashes and dots. `..`
   * stays, because it may follow a symbolic link.
   */
  resolveDir(path: string): string {
    const isRelative = !/^([/\\]|[A-Za-z]:)/.test(path)
    const base = isRelative ? this.#workingDir : undefined
    // On Windows, two leading slashes begin a network path.
    const root = /^\/{0,2}/.exec(base ?? path)![0]
    const names = `${base ?? ''}/${path}`.split('/').filter((name) => name !== '' && name !== '.')
    return root + names.join('/') || '.'
  }

  /** True if ACLs decide what clients may do. */
  get hasAuthorizer(): boolean {
    return (this.text('authorizer.class.name') ?? '').trim() !== ''
  }

  /** Value of an int, short, long or double config. Throws ConfigError if it is null. */
  number(name: string): number {
    const value = this.#value(name)
    if (typeof value !== 'number') throw new ConfigError(`${name} is not set`)
    return value
  }

  boolean(name: string): boolean {
    return this.#value(name) === true
  }

  text(name: string): string | null {
    const value = this.#value(name)
    return value === null ? null : String(value)
  }

  /** Value of a list config. Empty if it is null. */
  list(name: string): readonly string[] {
    const value = this.#value(name)
    return typeof value === 'object' && value !== null ? value : []
  }

  /**
   * A config of one listener: the value with the prefix `listener.name.<name>.` if there is one, else the broker's
   * value.
   */
  ofListener(listener: string, name: string): ConfigValue {
    const own = `listener.name.${listener.toLowerCase()}.${name}`
    const configured = this.properties.get(own)
    const definition = brokerConfigOf(own)
    if (configured === undefined || definition === undefined) return this.#value(name)
    return parseConfigValue({ ...definition, name: own }, configured)
  }

  /** A config of one SASL mechanism. Its name may have the prefix `listener.name.<name>.<mechanism>.`. */
  ofMechanism(listener: string, mechanism: string, name: string): ConfigValue {
    const own = `${mechanism.toLowerCase()}.${name}`
    const isSet = this.properties.has(`listener.name.${listener.toLowerCase()}.${own}`)
    return this.ofListener(listener, isSet ? own : name)
  }

  #value(name: string): ConfigValue {
    const value = this.#values.get(name)
    if (value === undefined) throw new ConfigError(`${name} is not a broker config`)
    return value
  }

  #parse(definition: ConfigDefinition): ConfigValue {
    const configured = this.properties.get(definition.name)
    if (configured === undefined && definition.name === 'node.id' && this.properties.has('broker.id')) {
      return parseConfigValue(definition, this.properties.get('broker.id'))
    }
    return parseConfigValue(definition, configured)
  }

  /** Listeners of controllers use PLAINTEXT if the map does not name them, unless the node has a secured listener. */
  #parseSecurityProtocols(): Map<string, string> {
    const map = parseProtocolMap(this.text('listener.security.protocol.map')!)
    if (this.properties.has('listener.security.protocol.map')) return map
    const secured = this.list('listeners').some((entry) => /^(SSL|SASL_PLAINTEXT|SASL_SSL):/i.test(entry.trim()))
    if (!secured) {
      for (const name of this.controllerListenerNames) {
        if (!map.has(name)) map.set(name, 'PLAINTEXT')
      }
    }
    return map
  }

  #resolveInterBrokerListener(): string {
    const name = this.text('inter.broker.listener.name')?.toUpperCase()
    if (name === undefined) return this.text('security.inter.broker.protocol')!
    if (this.properties.has('security.inter.broker.protocol')) {
      throw new ConfigError(
        'Only one of inter.broker.listener.name and security.inter.broker.protocol should be set: remove one of them',
      )
    }
    return name
  }

  #parseAdvertisedListeners(): ListenerConfig[] {
    const configured = this.list('advertised.listeners')
    if (configured.length > 0) {
      // Like Kafka, ignore the entries for a role that this node lacks.
      const own = parseListeners('advertised.listeners', configured, this.securityProtocols).filter(({ name }) =>
        this.controllerListenerNames.includes(name) ? this.isController : this.isBroker,
      )
      // A controller's listener that is not in `advertised.listeners` is advertised with its own address.
      const missing = this.listeners.filter(
        ({ name }) => this.controllerListenerNames.includes(name) && !own.some((listener) => listener.name === name),
      )
      return [...own, ...missing]
    }
    return [...this.listeners]
  }
}

/** True if server.properties may contain this key without a warning. */
export function isBrokerKey(key: string): boolean {
  return (
    brokerConfigs.has(key) ||
    AUTHORIZER_KEYS.includes(key) ||
    EXTENSION_PREFIXES.some((prefix) => key.startsWith(prefix))
  )
}

/** Checks one of the keys in `properties`, but not its consistency with the others. Throws ConfigError. */
export function checkProperty(properties: ReadonlyMap<string, string>, key: string): void {
  const value = properties.get(key)!
  const roles = splitList(properties.get('process.roles'))
  checkSupportedKey(properties, key)
  const definition = brokerConfigs.get(key)
  if (definition !== undefined) parseConfigValue(definition, value)
  if (key === 'group.consumer.assignors' && roles.includes('broker')) {
    for (const entry of splitList(value)) consumerAssignorName(entry)
  }
}

function checkSupportedKey(properties: ReadonlyMap<string, string>, key: string): void {
  const refusal = unsupportedKeyError(key, properties.get(key)!, Boolean(properties.get('process.roles')))
  if (refusal !== null) throw new ConfigError(refusal)
}

function checkConsistency(config: BrokerConfig): void {
  checkIds(config)
  checkListeners(config)
  checkQuorum(config)
  if (!config.list('group.coordinator.rebalance.protocols').includes('classic')) {
    throw new ConfigError('group.coordinator.rebalance.protocols must include classic, which cannot be disabled')
  }
  for (const [lower, upper] of ORDERED_PAIRS) {
    if (config.number(lower) > config.number(upper)) {
      throw new ConfigError(
        `${lower} (${config.text(lower)}) must not be greater than ${upper} (${config.text(upper)})`,
      )
    }
  }
}

function checkIds(config: BrokerConfig): void {
  const brokerId = config.number('broker.id')
  if (brokerId !== -1 && brokerId !== config.nodeId) {
    throw new ConfigError('You must set `node.id` to the same value as `broker.id`.')
  }
}

function checkListeners(config: BrokerConfig): void {
  const { listeners, advertisedListeners, controllerListenerNames } = config
  const names = listeners.map(({ name }) => name)
  const listenersText = listeners.map(({ name, host, port }) => `${name}://${host}:${port}`).join(',')
  if (new Set(names).size !== names.length) {
    throw new ConfigError(`Each listener must have a different name, listeners: ${listenersText}`)
  }
  const addresses = listeners.filter(({ port }) => port !== 0).map(({ host, port }) => `${host}:${port}`)
  if (new Set(addresses).size !== addresses.length) {
    throw new ConfigError(`Each listener must have a different port, listeners: ${listenersText}`)
  }
  const isControllerListener = (name: string) => controllerListenerNames.includes(name)
  for (const { name, host } of advertisedListeners) {
    if (!names.includes(name)) {
      throw new ConfigError(`advertised.listeners names ${name}, which is not in listeners (${names.join(',')})`)
    }
    if (host === '0.0.0.0' && !isControllerListener(name) && config.properties.has('advertised.listeners')) {
      throw new ConfigError(
        'advertised.listeners cannot use the nonroutable meta-address 0.0.0.0. Use a routable IP address.',
      )
    }
  }
  if (config.isController && !names.some(isControllerListener)) {
    throw new ConfigError(
      "controller.listener.names must contain at least one value appearing in the 'listeners' configuration when running the KRaft controller role",
    )
  }
  if (!config.isBroker) {
    if (!names.every(isControllerListener)) {
      throw new ConfigError(
        'The listeners config must only contain KRaft controller listeners from controller.listener.names when process.roles=controller',
      )
    }
    return
  }
  if (!config.isController && names.some(isControllerListener)) {
    throw new ConfigError(
      "controller.listener.names must not contain a value appearing in the 'listeners' configuration when running KRaft with just the broker role",
    )
  }
  checkInterBroker(config, names)
  if (advertisedListeners.every(({ name }) => isControllerListener(name))) {
    throw new ConfigError(`advertised.listeners contains no broker listener: add ${config.interBrokerListenerName}`)
  }
}

function checkInterBroker(config: BrokerConfig, names: readonly string[]): void {
  const name = config.interBrokerListenerName
  if (config.controllerListenerNames.includes(name)) {
    throw new ConfigError(`The inter-broker listener ${name} must not be in controller.listener.names`)
  }
  if (!names.includes(name)) {
    throw new ConfigError(
      `The inter-broker listener ${name} is not in listeners (${names.join(',')}): set inter.broker.listener.name to one of them`,
    )
  }
}

function checkQuorum(config: BrokerConfig): void {
  const { quorumVoters, quorumBootstrapServers, nodeId } = config
  if (quorumVoters.length === 0 && quorumBootstrapServers.length === 0) {
    throw new ConfigError(
      'If using process.roles, either controller.quorum.bootstrap.servers must contain the set of bootstrap controllers or controller.quorum.voters must contain a parseable set of controllers.',
    )
  }
  const ids = quorumVoters.map(({ id }) => id)
  if (new Set(ids).size !== ids.length) throw new ConfigError('controller.quorum.voters contains a duplicate node id')
  if (ids.length === 0) return
  if (config.isController && !ids.includes(nodeId)) {
    throw new ConfigError(
      `If process.roles contains the 'controller' role, the node id ${nodeId} must be included in the set of voters controller.quorum.voters=${ids.join(',')}`,
    )
  }
  if (!config.isController && ids.includes(nodeId)) {
    throw new ConfigError(
      `If process.roles contains just the 'broker' role, the node id ${nodeId} must not be included in the set of voters controller.quorum.voters=${ids.join(',')}`,
    )
  }
}

/** In each pair the first value must not be greater than the second. */
const ORDERED_PAIRS: readonly (readonly [string, string])[] = [
  ['replica.fetch.wait.max.ms', 'replica.lag.time.max.ms'],
  ['group.min.session.timeout.ms', 'group.max.session.timeout.ms'],
  ...['consumer', 'share', 'streams'].flatMap((kind) =>
    ['heartbeat.interval.ms', 'session.timeout.ms', 'assignment.interval.ms'].flatMap(
      (name) =>
        [
          [`group.${kind}.min.${name}`, `group.${kind}.${name}`],
          [`group.${kind}.${name}`, `group.${kind}.max.${name}`],
        ] as const,
    ),
  ),
  ...['consumer', 'share', 'streams'].map(
    (kind) => [`group.${kind}.heartbeat.interval.ms`, `group.${kind}.session.timeout.ms`] as const,
  ),
  ['group.share.min.record.lock.duration.ms', 'group.share.record.lock.duration.ms'],
  ['group.share.record.lock.duration.ms', 'group.share.max.record.lock.duration.ms'],
  ['group.share.delivery.count.limit', 'group.share.max.delivery.count.limit'],
]

function withDerivedConfigs(properties: ReadonlyMap<string, string>): ReadonlyMap<string, string> {
  const implied = new Map<string, string>()
  const nodeId = properties.get('node.id') ?? properties.get('broker.id')
  if (nodeId !== undefined) implied.set('broker.id', nodeId).set('node.id', nodeId)
  if (properties.has('ottla.remote.storage')) implied.set('remote.log.storage.system.enable', 'true')
  return new Map([...implied, ...properties])
}
