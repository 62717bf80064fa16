/**
 * Predicts how Ottla would treat the configs of an Apache Kafka node, by running the node's own startup checks. A node
 * stops at the first error. Here, rejected and unavailable values are dropped or replaced, so that the other checks
 * still run. Nothing is written, and no connection is opened.
 */
import { existsSync } from 'node:fs'
import { silentLogger } from '@ottla/base'
import { NodeClock, NodeNetwork, NodeRandom } from '@ottla/io-node'
import { NodeDisk } from '@ottla/io-node/disk'
import { readTextFile } from '@ottla/io-node/text-files'
import {
  BrokerConfig,
  brokerConfigOf,
  brokerConfigs,
  ConfigError,
  checkProperty,
  findIgnoredConfig,
  isBrokerKey,
  MetadataImage,
  parseConnectionOverrides,
  STANDARD_AUTHORIZER,
} from '@ottla/metadata'
import { httpAddressOf, metricsPortOf } from '../config/http-ports.ts'
import { nodeOidcSettingsOf } from '../config/oidc.ts'
import { remoteStorageOf, requireStore } from '../config/remote-storage.ts'
import { bindHostOf, supportChecks } from '../config/settings.ts'
import type { NodeWorld } from '../node-options.ts'
import { authorizerSettings, PROTECT_CONTROL_KEY } from '../security/authorizer.ts'
import {
  ignoredSecuritySettings,
  POLICY_ROLE_ADVICE,
  refuseIgnoredStoredConfigs,
  unenforcedPolicyKeys,
} from '../security/ignored-settings.ts'
import { withJaasFile } from '../security/jaas-file.ts'
import { jaasKey, jaasOf } from '../security/jaas-settings.ts'
import { refuseJvmSecurityOptions } from '../security/jvm-options.ts'
import {
  accessToBrokers,
  accessToControllers,
  createAuthentication,
  listenersInUse,
  mechanismsInUse,
  usesTls,
} from '../security/listener-security.ts'
import { nodeSecurity } from '../security/node-security.ts'
import { usesClientCredentials } from '../security/token-login.ts'
import { protocolOptions, readStores, storeFiles } from '../tls/key-stores.ts'
import { certificatesIn, expiryMs } from '../tls/trust-anchors.ts'
import { configErrorOf, type DescribedValues, type Finding } from './finding.ts'
import { assessDynamicConfig, assessStaticConfig } from './ignored-configs.ts'

export interface NodeDescription {
  /** server.properties, with its references resolved. */
  readonly properties: DescribedValues
  /** The dynamic configs of a running broker, including the cluster-wide ones. */
  readonly dynamicConfigs?: DescribedValues
  /** The defaults that a running broker uses for the configs that are not set. */
  readonly defaults?: ReadonlyMap<string, string>
  /** Absent for a remote node, whose configs must not make this process read local files. */
  readonly environment?: Readonly<Record<string, string | undefined>>
}

const UNAVAILABLE_VALUE = 'unavailable'

/** The caller reports the unavailable values, because it knows why they are missing. */
export async function assessNode(node: NodeDescription): Promise<Finding[]> {
  return await new NodeAssessment(node).run()
}

class NodeAssessment {
  readonly #node: NodeDescription
  readonly #unavailableKeys: readonly string[]
  readonly #reportedKeys = new Set<string>()
  readonly #findings: Finding[] = []

  constructor(node: NodeDescription) {
    this.#node = node
    this.#unavailableKeys = [...node.properties.keys()].filter((key) => node.properties.get(key) === null)
  }

  async run(): Promise<Finding[]> {
    const { properties, dynamicConfigs = [], defaults = [] } = this.#node
    const config = this.#parse()
    if (config !== null) {
      for (const [key, message] of ignoredSecuritySettings(config)) this.#reject(key, message)
      for (const key of unenforcedPolicyKeys(config)) {
        this.#findings.push({ kind: 'ignored', keys: [key], message: POLICY_ROLE_ADVICE })
        this.#reportedKeys.add(key)
      }
      this.#checkSettings(config)
      await this.#checkAuthentication(await this.#withCredentials(config))
      for (const listener of listenersInUse(config)) this.#checkTls(config, listener)
      this.#check(() => this.#reportChanges(config))
    }
    return [
      ...this.#findings,
      ...[...properties].flatMap(([key, value]) => (this.#reportedKeys.has(key) ? [] : assessStaticConfig(key, value))),
      ...[...dynamicConfigs].flatMap(([key, value]) => assessDynamicConfig(key, value, properties)),
      ...[...defaults].flatMap(([key, value]) => assessDefault(key, value)),
    ]
  }

  /** null if the configs contradict each other. */
  #parse(): BrokerConfig | null {
    const properties = new Map<string, string>()
    for (const [key, value] of this.#node.properties) {
      // An unknown key is judged by its name alone.
      const isUnknown = key.startsWith('listener.name.') ? brokerConfigOf(key) === undefined : !isBrokerKey(key)
      if (value !== null || isUnknown) properties.set(key, value ?? UNAVAILABLE_VALUE)
    }
    for (const key of properties.keys()) {
      const error = configErrorOf(() => checkProperty(properties, key))
      if (error !== null) this.#reject(key, error.message)
    }
    for (const key of this.#reportedKeys) properties.delete(key)
    if (this.#reportedKeys.has('authorizer.class.name')) properties.set('authorizer.class.name', STANDARD_AUTHORIZER)
    this.#completeIdentity(properties)
    const conflict = configErrorOf(() => new BrokerConfig(properties))
    if (conflict === null) return new BrokerConfig(properties)
    // A default that stands in for an unavailable value may be the cause.
    const isCertain = !this.#unavailableKeys.some(
      (key) => brokerConfigs.has(key) && brokerConfigs.get(key)!.type !== 'password',
    )
    this.#report(isCertain ? 'blocker' : 'failed', conflict.message)
    this.#report(
      'failed',
      'listeners, security and tiered storage were not checked: correct the configs, and run the check again',
    )
    return null
  }

  /** Templates, ZooKeeper-era files and the configurations of managed services lack these configs. */
  #completeIdentity(properties: Map<string, string>): void {
    const missing = new Map<string, string>()
    if (!properties.has('process.roles')) {
      missing.set('process.roles', 'broker')
      missing.set('controller.listener.names', 'CONTROLLER')
      missing.set('controller.quorum.bootstrap.servers', 'localhost:9093')
    }
    if (!properties.has('broker.id')) {
      const [firstVoter = '0'] = /\d+(?=@)/.exec(properties.get('controller.quorum.voters') ?? '') ?? []
      missing.set('node.id', properties.get('process.roles')?.includes('controller') ? firstVoter : String(2 ** 31 - 1))
    }
    for (const [key, value] of missing) {
      if (properties.has(key)) continue
      properties.set(key, value)
      if (this.#node.properties.has(key)) continue
      const message =
        'a KRaft node requires these configs: add them, or check the complete file that the node starts with'
      this.#findings.push({ kind: 'blocker', keys: [key], message })
    }
  }

  #checkSettings(config: BrokerConfig): void {
    const { dynamicConfigs = [], environment = {} } = this.#node
    for (const check of supportChecks(config)) this.#check(check)
    for (const parse of [httpAddressOf, metricsPortOf, nodeOidcSettingsOf]) this.#check(() => parse(config))
    this.#check(() => refuseJvmSecurityOptions(config, environment))
    const storePrefix = config.text('remote.log.storage.manager.impl.prefix')!
    if (config.isBroker && !this.#unavailableKeys.some((key) => key.startsWith(storePrefix))) {
      this.#check(() => requireStore(remoteStorageOf(config)))
    }
    for (const [key, value] of dynamicConfigs) {
      this.#check(() => refuseIgnoredStoredConfigs(config, new Map([[key, value ?? UNAVAILABLE_VALUE]])))
      if (key === 'max.connections.per.ip.overrides') this.#check(() => parseConnectionOverrides(value ?? ''))
    }
  }

  /** Adds the entries of the JAAS file, and placeholders for those that are unavailable. */
  async #withCredentials(written: BrokerConfig): Promise<BrokerConfig> {
    let config = written
    try {
      config = await withJaasFile(written, this.#node.environment ?? {}, readTextFile)
    } catch (error) {
      const { message } = error as Error
      if (error instanceof ConfigError) this.#report('blocker', message)
      else this.#report('failed', `cannot read the JAAS file (${message}): run the check on the node, as its user`)
    }
    const placeholders = new Map<string, string>()
    for (const listener of listenersInUse(config)) {
      this.#check(() => {
        for (const mechanism of mechanismsInUse(config, listener)) {
          if (jaasOf(config, listener, mechanism) === null) {
            placeholders.set(jaasKey(listener, mechanism), placeholderJaas(config, listener, mechanism))
          }
        }
      })
    }
    const keys = [...placeholders.keys()].filter((key) => !this.#unavailableKeys.includes(key))
    if (keys.length > 0) {
      const message =
        "these are not set, so the node may use a JAAS file: check its properties file with the node's KAFKA_OPTS"
      this.#findings.push({ kind: 'unchecked', keys, message })
    }
    return config.withOverrides(placeholders)
  }

  async #checkAuthentication(config: BrokerConfig): Promise<void> {
    const world = worldWithoutTls(config)
    const report = (error: unknown): void => {
      if (!(error instanceof ConfigError)) throw error
      this.#reportError(error)
    }
    for (const access of config.isBroker ? [accessToBrokers, accessToControllers] : [accessToControllers]) {
      await access(world, config).catch(report)
    }
    for (const listener of config.listeners) {
      this.#check(() => createAuthentication(config, listener, world, () => MetadataImage.EMPTY))
    }
    // Only a local file may name a URL to request. A cluster's configs are external input.
    if (this.#node.environment !== undefined) await world.security?.loadTokenKeys().catch(report)
  }

  #checkTls(config: BrokerConfig, listener: string): void {
    if (!usesTls(config, listener)) return
    this.#check(() => protocolOptions(config, listener))
    const prefixes = ['ssl.', `listener.name.${listener.toLowerCase()}.ssl.`]
    const hasAllValues = !this.#unavailableKeys.some((key) => prefixes.some((prefix) => key.startsWith(prefix)))
    if (this.#node.environment !== undefined && hasAllValues && storeFiles(config, listener).every(existsSync)) {
      this.#check(() => this.#checkStores(config, listener))
    } else {
      this.#report(
        'unchecked',
        `the certificates of listener ${listener} are unavailable: check the properties file on the node itself`,
      )
    }
  }

  #checkStores(config: BrokerConfig, listener: string): void {
    const nowMs = new NodeClock().now()
    for (const entry of certificatesIn(readStores(config, listener, nowMs).ca)) {
      if (expiryMs(entry) >= nowMs) continue
      this.#report(
        'blocker',
        `listener ${listener} trusts the expired certificate ${JSON.stringify(entry.subject)}, which Ottla would reject: renew it, or remove it if no peer depends on it`,
      )
    }
  }

  #reportChanges(config: BrokerConfig): void {
    const unlessSet = (key: string, message: string): void => {
      if (!this.#node.properties.has(key)) this.#report('changed', message)
    }
    unlessSet(
      'ottla.http.address',
      'there is no JMX, and Java agents do not run: set ottla.http.address, and scrape /metrics',
    )
    if (config.isBroker) {
      unlessSet(
        'ottla.durability',
        "records are flushed before they are acknowledged, which adds the disk's latency: set ottla.durability=os for Kafka's behavior",
      )
    }
    if (config.hasAuthorizer && authorizerSettings(config).controlResources !== null) {
      unlessSet(
        PROTECT_CONTROL_KEY,
        `wildcard and prefixed ACLs do not cover the topics and groups of services such as the registry and Connect: grant literal ACLs, or set ${PROTECT_CONTROL_KEY}=false`,
      )
    }
    if (this.#node.properties.has('ottla.allow.remote.plaintext')) return
    for (const listener of config.listeners) {
      if (bindHostOf(listener, config) === listener.host) continue
      // Without an advertised host, Apache Kafka advertises the machine's name.
      const host = config.advertisedListeners.find(({ name }) => name === listener.name)?.host ?? ''
      this.#report(
        host === '' ? 'blocker' : 'changed',
        `listener ${listener.name} has no authentication, so other machines could no longer connect to it: set ottla.allow.remote.plaintext=true`,
      )
    }
  }

  #check(check: () => unknown): void {
    const error = configErrorOf(check)
    if (error !== null) this.#reportError(error)
  }

  #reportError(error: ConfigError): void {
    const key = this.#unavailableKeys.find((name) => error.missingKeys.includes(brokerConfigOf(name)?.name ?? name))
    if (key === undefined) this.#report('blocker', error.message)
    else this.#report('unchecked', `depending on the unavailable value of ${key}: ${error.message}`)
  }

  #reject(key: string, message: string): void {
    this.#reportedKeys.add(key)
    this.#report('blocker', message)
  }

  #report(kind: Finding['kind'], message: string): void {
    this.#findings.push({ kind, message })
  }
}

/** An entry that satisfies the checks, whichever login the other configs select. */
function placeholderJaas(config: BrokerConfig, listener: string, mechanism: string): string {
  if (mechanism !== 'OAUTHBEARER') return 'PlainLoginModule required username="node" password="node" user_node="node";'
  return usesClientCredentials(config, listener)
    ? 'OAuthBearerLoginModule required clientId="node" clientSecret="node";'
    : 'OAuthBearerLoginModule required unsecuredLoginStringClaim_sub="node";'
}

/** Other Kafka releases and vendors have other defaults. */
function assessDefault(key: string, value: string): Finding[] {
  const ownDefault = brokerConfigs.get(key)?.defaultValue
  if (!ownDefault || ownDefault === value || findIgnoredConfig(key) !== undefined) return []
  // An obsolete sentinel, such as -1 for a pool size, cannot be kept.
  if (configErrorOf(() => checkProperty(new Map([[key, value]]), key)) !== null) return []
  return [
    {
      kind: 'changed',
      message: `the default of ${key} becomes ${ownDefault}: set it to ${value} to keep the current value`,
    },
  ]
}

/** Builds authenticators without loading certificates, which are checked separately. */
function worldWithoutTls(config: BrokerConfig): NodeWorld {
  const clock = new NodeClock()
  const network = new NodeNetwork()
  const security = { ...nodeSecurity(config, clock, silentLogger), tlsNetwork: () => network }
  return { clock, network, security, random: new NodeRandom(), disk: new NodeDisk(), logger: silentLogger }
}
