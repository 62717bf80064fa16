/** The transport and authentication for each listener's security protocol. */

import type { Network } from '@ottla/base'
import { ANONYMOUS, type Authentication, noAuthentication, parsePrincipalRules } from '@ottla/dispatch'
import {
  type BrokerConfig,
  ConfigError,
  type ListenerConfig,
  type MetadataImage,
  SECURITY_PROTOCOLS,
} from '@ottla/metadata'
import { type Authenticate } from '@ottla/net'
import type { NodeWorld } from '../node-options.ts'
import { createListenerSaslServer, peerAuthenticator } from './sasl-settings.ts'
import { acceptsUnsignedTokens } from './token-settings.ts'

/** How to connect and authenticate to a listener of other nodes. */
export interface PeerAccess {
  readonly network: Network
  readonly authenticate: Authenticate | undefined
}

/** Rejects with a ConfigError. */
export async function accessToBrokers(world: NodeWorld, config: BrokerConfig): Promise<PeerAccess> {
  const { interBrokerListenerName: listener } = config
  const authenticate = usesSasl(config, listener)
    ? await peerAuthenticator(config, listener, 'sasl.mechanism.inter.broker.protocol', world)
    : undefined
  return { network: networkOf(world, config, listener), authenticate }
}

/** Rejects with a ConfigError. */
export async function accessToControllers(world: NodeWorld, config: BrokerConfig): Promise<PeerAccess> {
  const [listener] = config.controllerListenerNames
  if (listener === undefined) return { network: world.network, authenticate: undefined }
  const authenticate = usesSasl(config, listener)
    ? await peerAuthenticator(config, listener, 'sasl.mechanism.controller.protocol', world)
    : undefined
  return { network: networkOf(world, config, listener), authenticate }
}

/** Returns the network for a listener. Throws ConfigError. */
export function networkOf({ network, security }: NodeWorld, config: BrokerConfig, listener: string): Network {
  const protocol = config.securityProtocols.get(listener)
  if (protocol === 'PLAINTEXT') return network
  if (security === undefined) throw new ConfigError(`listener ${listener}: this node does not support ${protocol}`)
  return protocol === 'SASL_PLAINTEXT' ? network : security.tlsNetwork(listener)
}

/** The code of the listener's security protocol in registrations. */
export function protocolCodeOf(config: BrokerConfig, listener: string): number {
  return SECURITY_PROTOCOLS.get(config.securityProtocols.get(listener)!)!
}

/** True if the listener requires every client to authenticate. */
export function requiresAuthentication(config: BrokerConfig, { name }: ListenerConfig): boolean {
  const protocol = config.securityProtocols.get(name)
  if (usesSasl(config, name)) return !acceptsUnsignedTokens(config, name)
  return protocol === 'SSL' && config.ofListener(name, 'ssl.client.auth') === 'required'
}

/** True if there is an authorizer or a secured client listener. A controller-only node's clients are other nodes. */
export function identifiesClients({
  listeners,
  controllerListenerNames,
  hasAuthorizer,
  isBroker,
}: BrokerConfig): boolean {
  const clientListeners = listeners.filter(({ name }) => !isBroker || !controllerListenerNames.includes(name))
  return hasAuthorizer || clientListeners.some(({ securityProtocol }) => securityProtocol !== 'PLAINTEXT')
}

/** Throws ConfigError. `image` is called for each login with SCRAM. */
export function createAuthentication(
  config: BrokerConfig,
  { name, securityProtocol }: ListenerConfig,
  world: NodeWorld,
  image: () => MetadataImage,
): Authentication {
  if (usesSasl(config, name)) return { ...noAuthentication, sasl: createListenerSaslServer(config, name, world, image) }
  if (securityProtocol !== 'SSL') return noAuthentication
  const text = String(config.ofListener(name, 'ssl.principal.mapping.rules'))
  const rules = parsePrincipalRules(text)
  if (rules === null) {
    throw ConfigError.invalid(
      'ssl.principal.mapping.rules',
      text,
      'expected DEFAULT or RULE:PATTERN/REPLACEMENT/, with a pattern in RE2 syntax, which has no lookaround',
    )
  }
  return {
    principalOf: (transport) => {
      try {
        const { peerSubject = null } = transport
        if (peerSubject === null) return ANONYMOUS
        const user = rules(peerSubject)
        return user === null ? null : `User:${user}`
      } catch (error) {
        // A certificate whose subject cannot be parsed authenticates nobody.
        if (error instanceof RangeError) return null
        throw error
      }
    },
    sasl: null,
  }
}

export function usesSasl({ securityProtocols }: BrokerConfig, listener: string): boolean {
  return securityProtocols.get(listener)?.startsWith('SASL_') === true
}

export function usesTls({ securityProtocols }: BrokerConfig, listener: string): boolean {
  return securityProtocols.get(listener)?.endsWith('SSL') === true
}

/** The names of the listeners that this node serves or connects to. */
export function listenersInUse({ listeners, controllerListenerNames }: BrokerConfig): string[] {
  return [...new Set([...listeners.map(({ name }) => name), ...controllerListenerNames.slice(0, 1)])]
}

/** The SASL mechanisms that this node accepts on a listener, or uses to authenticate to it. */
export function mechanismsInUse(config: BrokerConfig, listener: string): string[] {
  if (!usesSasl(config, listener)) return []
  const isServed = config.listeners.some(({ name }) => name === listener)
  const accepted = isServed ? (config.ofListener(listener, 'sasl.enabled.mechanisms') as readonly string[]) : []
  return [...accepted, ...loginMechanisms(config, listener)]
}

/** The SASL mechanisms with which this node authenticates to a listener of other nodes. */
export function loginMechanisms(config: BrokerConfig, listener: string): string[] {
  if (!usesSasl(config, listener)) return []
  const mechanisms: string[] = []
  if (listener === config.controllerListenerNames[0]) {
    mechanisms.push(config.text('sasl.mechanism.controller.protocol')!)
  }
  if (listener === config.interBrokerListenerName) mechanisms.push(config.text('sasl.mechanism.inter.broker.protocol')!)
  return mechanisms
}
