/** The SASL settings in server.properties: how clients authenticate, and how this node authenticates to others. */

import { LoginThrottle, type SaslOptions } from '@ottla/base'
import {
  ANONYMOUS,
  oauthBearerMechanism,
  plainMechanism,
  type SaslMechanism,
  type SaslServer,
  scramMechanism,
} from '@ottla/dispatch'
import { type BrokerConfig, ConfigError, type MetadataImage } from '@ottla/metadata'
import { type Authenticate, createAuthenticator, delegationTokenOption } from '@ottla/net'
import type { AlterUserScramCredentialsRequest } from '@ottla/protocol'
import type { NodeWorld } from '../node-options.ts'
import { authorizerSettings } from './authorizer.ts'
import { createTokenLookup } from './delegation-tokens.ts'
import { jaasKey, jaasOf } from './jaas-settings.ts'
import { createTokenLogin, missingLoginError, onlyValidatesTokens } from './token-login.ts'
import { createTokenCheck, tokenListenersOf } from './token-settings.ts'

/** The codes of SCRAM mechanisms in the metadata log. */
const SCRAM_CODES = new Map([
  ['SCRAM-SHA-256', 1],
  ['SCRAM-SHA-512', 2],
] as const)
const MECHANISMS = ['PLAIN', ...SCRAM_CODES.keys(), 'OAUTHBEARER']

/** Throws ConfigError. `image` has the credentials for SCRAM. */
export function createListenerSaslServer(
  config: BrokerConfig,
  listener: string,
  world: NodeWorld,
  image: () => MetadataImage,
): SaslServer {
  const { cryptography } = world.security!
  const mechanisms = new Map<string, SaslMechanism>()
  for (const name of config.ofListener(listener, 'sasl.enabled.mechanisms') as readonly string[]) {
    if (name === 'PLAIN') {
      mechanisms.set(name, plainMechanism(cryptography, passwordsOf(config, listener)))
    } else if (name === 'SCRAM-SHA-256' || name === 'SCRAM-SHA-512') {
      mechanisms.set(name, createScramMechanism(name, config, world, image))
    } else if (name === 'OAUTHBEARER') {
      mechanisms.set(
        name,
        oauthBearerMechanism(createTokenCheck(config, listener, world, localUserCheck(config, image))),
      )
    } else {
      throw unsupportedMechanismError(listener, 'sasl.enabled.mechanisms', name)
    }
  }
  // Parsed now, so that an invalid value fails the start instead of a login.
  const lifetimesMs = new Map(
    Array.from(mechanisms.keys(), (name) => [
      name,
      Number(config.ofMechanism(listener, name, 'connections.max.reauth.ms')),
    ]),
  )
  return { ...saslServer(config, world, mechanisms), sessionMs: (mechanism) => lifetimesMs.get(mechanism)! }
}

/** A SASL server for all SCRAM users in the metadata log, for nodes without a SCRAM listener. */
export function createScramServer(config: BrokerConfig, world: NodeWorld, image: () => MetadataImage): SaslServer {
  return saslServer(
    config,
    world,
    new Map(Array.from(SCRAM_CODES.keys(), (name) => [name, createScramMechanism(name, config, world, image)])),
  )
}

function saslServer(config: BrokerConfig, { clock }: NodeWorld, mechanisms: SaslServer['mechanisms']): SaslServer {
  const delayMs = config.number('connection.failed.authentication.delay.ms')
  return { mechanisms, sessionMs: () => 0, throttle: new LoginThrottle(clock, delayMs), clock }
}

function createScramMechanism(
  name: 'SCRAM-SHA-256' | 'SCRAM-SHA-512',
  config: BrokerConfig,
  world: NodeWorld,
  image: () => MetadataImage,
): SaslMechanism {
  const code = SCRAM_CODES.get(name)!
  return scramMechanism({
    name,
    cryptography: world.security!.cryptography,
    random: world.random.fork(name),
    token: createTokenLookup(config, world, name === 'SCRAM-SHA-256' ? 'sha256' : 'sha512', image),
    credential: (user) => image().scram.credential(code, user),
    example: () => image().scram.mechanisms.get(code)?.values().next().value,
  })
}

/** Returns the function that authenticates to the same listener of other nodes. Rejects with a ConfigError. */
export async function peerAuthenticator(
  config: BrokerConfig,
  listener: string,
  key: 'sasl.mechanism.inter.broker.protocol' | 'sasl.mechanism.controller.protocol',
  world: NodeWorld,
): Promise<Authenticate> {
  const name = config.text(key)!
  if (!MECHANISMS.includes(name)) throw unsupportedMechanismError(listener, key, name)
  const problem = key === 'sasl.mechanism.inter.broker.protocol' ? interBrokerLoginProblem(config) : null
  if (problem !== null) return () => Promise.reject(new ConfigError(problem))
  const login =
    name === 'OAUTHBEARER' ? await createTokenLogin(config, listener, world) : passwordLogin(config, listener, name)
  return createAuthenticator(login, { cryptography: world.security!.cryptography, random: world.random })
}

/** Explains why a broker that starts cannot connect to other brokers, or returns null. */
export function interBrokerLoginProblem(config: BrokerConfig): string | null {
  const listener = config.interBrokerListenerName
  const usesTokens =
    config.isBroker &&
    tokenListenersOf(config).includes(listener) &&
    config.text('sasl.mechanism.inter.broker.protocol') === 'OAUTHBEARER'
  return usesTokens && onlyValidatesTokens(config, listener) ? missingLoginError(listener).message : null
}

function passwordLogin(config: BrokerConfig, listener: string, name: string): SaslOptions {
  const options = jaasOf(config, listener, name)
  const username = options?.get('username')
  const password = options?.get('password')
  if (username === undefined || password === undefined) {
    throw new ConfigError(
      `listener ${listener}: this node requires a user to authenticate to other nodes: set ${jaasKey(listener, name)} with username="..." and password="..."`,
    )
  }
  const mechanism = name.toLowerCase() as 'plain' | 'scram-sha-256' | 'scram-sha-512'
  return { mechanism, username, password, ...delegationTokenOption(options) }
}

/** The controller refuses more, and they would keep a thread busy. */
const MAX_SCRAM_ITERATIONS = 16_384

/** The user that this node logs in to other nodes as, if the request deletes its password or sets another one. */
export async function findLockedOutUser(
  config: BrokerConfig,
  { security }: NodeWorld,
  { deletions, upsertions }: AlterUserScramCredentialsRequest,
): Promise<string | null> {
  for (const [listener, name] of [
    [config.interBrokerListenerName, config.text('sasl.mechanism.inter.broker.protocol')],
    [config.controllerListenerNames[0] ?? '', config.text('sasl.mechanism.controller.protocol')],
  ] as const) {
    if (name !== 'SCRAM-SHA-256' && name !== 'SCRAM-SHA-512') continue
    const login = config.securityProtocols.get(listener)?.startsWith('SASL_') ? jaasOf(config, listener, name) : null
    const isOwn = (change: (typeof deletions)[number]): boolean =>
      change.name === login?.get('username') && change.mechanism === SCRAM_CODES.get(name)
    const deletion = deletions.find(isOwn)
    if (deletion !== undefined) return deletion.name
    const next = upsertions.find(isOwn)
    if (next === undefined || next.iterations < 1 || next.iterations > MAX_SCRAM_ITERATIONS) continue
    const password = Buffer.from(login!.get('password')!)
    const hash = name === 'SCRAM-SHA-256' ? 'sha256' : 'sha512'
    const salted = await security!.cryptography.pbkdf2(hash, password, next.salt, next.iterations)
    if (Buffer.compare(salted, next.saltedPassword) !== 0) return next.name
  }
  return null
}

/** Local users are those that the cluster itself defines: super users, and users with a PLAIN or SCRAM password. */
export function localUserCheck(config: BrokerConfig, image: () => MetadataImage): (name: string) => boolean {
  const configured = new Set([...authorizerSettings(config).superUsers, ...plainUsersOf(config), ANONYMOUS])
  // Controllers authorize forwarded requests, and may have super users that this broker does not list. Its own identity
  // there is usually one of them: its SASL user, or ANONYMOUS on a listener without authentication.
  for (const listener of config.controllerListenerNames) {
    const username = jaasOf(config, listener, config.text('sasl.mechanism.controller.protocol')!)?.get('username')
    if (username !== undefined) configured.add(`User:${username}`)
  }
  return (name) =>
    configured.has(`User:${name}`) ||
    [...SCRAM_CODES.values()].some((code) => image().scram.credential(code, name) !== undefined)
}

/** The principals that can log in with PLAIN on any listener. */
export function plainUsersOf(config: BrokerConfig): string[] {
  return config.listeners
    .filter(({ securityProtocol }) => securityProtocol.startsWith('SASL'))
    .filter(({ name }) => (config.ofListener(name, 'sasl.enabled.mechanisms') as readonly string[]).includes('PLAIN'))
    .flatMap(({ name }) => Array.from(passwordsOf(config, name).keys(), (user) => `User:${user}`))
}

/** The listeners that accept only SCRAM, and for whose mechanisms `image` has no credentials. */
export function listenersWithoutUsers(
  config: BrokerConfig,
  { scram }: MetadataImage,
): { readonly name: string; readonly mechanism: string }[] {
  const unusable = new Set<string>()
  for (const [name, code] of SCRAM_CODES) {
    if ((scram.mechanisms.get(code)?.size ?? 0) === 0) unusable.add(name)
  }
  return config.listeners
    .filter(({ securityProtocol }) => securityProtocol.startsWith('SASL'))
    .flatMap(({ name }) => {
      const mechanisms = config.ofListener(name, 'sasl.enabled.mechanisms') as readonly string[]
      return mechanisms.every((mechanism) => unusable.has(mechanism)) ? { name, mechanism: mechanisms[0]! } : []
    })
}

function passwordsOf(config: BrokerConfig, listener: string): ReadonlyMap<string, string> {
  const users = [...(jaasOf(config, listener, 'PLAIN') ?? [])].filter(([name]) => name.startsWith('user_'))
  if (users.length > 0) return new Map(users.map(([name, password]) => [name.slice('user_'.length), password]))
  throw new ConfigError(
    `listener ${listener}: PLAIN has no users: set ${jaasKey(listener, 'PLAIN')} to \`org.apache.kafka.common.security.plain.PlainLoginModule required user_alice="PASSWORD";\``,
  )
}

function unsupportedMechanismError(listener: string, key: string, mechanism: string): ConfigError {
  return new ConfigError(
    `listener ${listener}: ${key} contains ${mechanism}, which is not supported: choose from ${MECHANISMS.join(', ')}`,
  )
}
