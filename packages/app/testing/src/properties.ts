/** Broker and controller configs for a test cluster. */
import { configValueOf } from '@ottla/base'
import { DEV_TIERING, devProperties } from '@ottla/server'

export const CONTROLLER = { host: 'controller', port: 9093 }
/** The unauthenticated in-memory listener for other nodes and internal clients. */
export const PEERS_LISTENER = 'PEERS'
export const PEERS_PORT = 9092
/** The super user principal of in-memory connections. */
export const INTERNAL_PRINCIPAL = 'User:ottla-testing'

const MAX_REPLICAS = 3
/** Never reached, even when a test is paused in a debugger. */
const BROKER_SESSION_TIMEOUT_MS = 86_400_000
const PROTOCOLS = ['PLAINTEXT', 'SSL', 'SASL_PLAINTEXT', 'SASL_SSL'].map((name) => `${name}:${name}`).join(',')

export class ClusterProperties {
  /** False for a single unsecured broker, which runs as a combined node like `ottla dev`. */
  readonly hasPeers: boolean
  readonly hasAuthorizer: boolean
  readonly #brokers: number
  readonly #config: Readonly<Record<string, string>>

  /** Throws RangeError if a value has a wrong unit. */
  constructor(brokers: number, config: Readonly<Record<string, string | number | boolean>>) {
    this.#brokers = brokers
    this.#config = Object.fromEntries(Object.entries(config).map(([key, value]) => [key, configValueOf(key, value)]))
    const { listeners = '', 'listener.security.protocol.map': protocols = '' } = this.#config
    this.hasAuthorizer = (this.#config['authorizer.class.name'] ?? '') !== ''
    this.hasPeers = brokers > 1 || this.hasAuthorizer || /SASL|SSL/.test(listeners + protocols)
  }

  /** `port` is that of the first listener. With 0, the listener stays as `listeners` names it. */
  ofBroker(id: number, port: number): Map<string, string> {
    const isSingleBroker = this.#brokers === 1
    const listeners = (this.#config['listeners'] ?? 'PLAINTEXT://127.0.0.1:0')
      .split(',')
      .map((listener, index) => (index === 0 && port !== 0 ? listener.replace(/\d+\s*$/, String(port)) : listener))
      .filter((listener) => !listener.trim().startsWith('CONTROLLER:'))
    if (this.hasPeers) listeners.push(`${PEERS_LISTENER}://${hostOf(id)}:${PEERS_PORT}`)
    if (isSingleBroker) {
      listeners.push(`CONTROLLER://127.0.0.1:${port === CONTROLLER.port ? port + 1 : CONTROLLER.port}`)
    }
    return this.#properties(port, {
      ...(isSingleBroker ? {} : { 'process.roles': 'broker', 'node.id': String(id) }),
      ...this.#config,
      listeners: listeners.join(','),
      ...(this.hasPeers && { 'inter.broker.listener.name': PEERS_LISTENER }),
    })
  }

  ofController(): Map<string, string> {
    const { 'advertised.listeners': _, ...config } = this.#config
    return this.#properties(0, {
      'process.roles': 'controller',
      'node.id': '1000',
      'broker.session.timeout.ms': String(BROKER_SESSION_TIMEOUT_MS),
      ...config,
      listeners: `CONTROLLER://${CONTROLLER.host}:${CONTROLLER.port}`,
    })
  }

  #properties(kafkaPort: number, given: Readonly<Record<string, string>>): Map<string, string> {
    const config = { ...DEV_TIERING, ...given }
    const replicationFactor = Math.min(this.#brokers, MAX_REPLICAS)
    if (replicationFactor > 1) config['controller.quorum.bootstrap.servers'] = `${CONTROLLER.host}:${CONTROLLER.port}`
    if (this.hasAuthorizer) {
      config['super.users'] = [INTERNAL_PRINCIPAL, ...(given['super.users']?.split(';') ?? [])].join(';')
    }
    if (this.hasPeers) {
      const protocols = (given['listener.security.protocol.map'] ?? PROTOCOLS).split(',')
      const others = protocols.filter((protocol) => !protocol.trim().startsWith('CONTROLLER:'))
      config['listener.security.protocol.map'] = [
        ...others,
        `${PEERS_LISTENER}:PLAINTEXT`,
        'CONTROLLER:PLAINTEXT',
      ].join(',')
      // The node host names look remote, but exist only in this process.
      config['ottla.allow.remote.plaintext'] = 'true'
      const advertised = given['advertised.listeners']
      const peers = given['listeners']!.split(',').filter((listener) => listener.startsWith(`${PEERS_LISTENER}:`))
      if (advertised !== undefined) config['advertised.listeners'] = [advertised, ...peers].join(',')
    }
    return devProperties({ logDir: '/kafka', kafkaPort, replicationFactor, config })
  }
}

/** The name of a broker in the in-memory network. */
export function hostOf(brokerId: number): string {
  return `broker-${brokerId}`
}

export function isNodeHost(host: string): boolean {
  return host === CONTROLLER.host || /^broker-\d+$/.test(host)
}
