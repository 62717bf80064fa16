/** How a node obtains the OAUTHBEARER tokens with which it authenticates to other nodes. */
import type { SaslOptions } from '@ottla/base'
import type { ClientCredentialsOptions } from '@ottla/client'
import { type BrokerConfig, brokerConfigs, ConfigError } from '@ottla/metadata'
import type { NodeWorld } from '../node-options.ts'
import { jaasKey, jaasOf } from './jaas-settings.ts'
import { createUnsignedLogin } from './unsigned-tokens.ts'

const HANDLER_KEY = 'sasl.login.callback.handler.class'
const URL_KEY = 'sasl.oauthbearer.token.endpoint.url'
const RETRIEVER_KEY = 'sasl.oauthbearer.jwt.retriever.class'
const SUPPORTED_RETRIEVER =
  /^org\.apache\.kafka\.common\.security\.oauthbearer\.(Default|ClientCredentials)JwtRetriever$/
const EXTENSION_PREFIX = 'extension_'
/** With either of these, Apache Kafka sends an assertion instead of the client secret (KIP-1258). */
const ASSERTION_KEY = /^sasl\.oauthbearer\.assertion\.(file|claim\.iss)$/

/** Opens no connection. Rejects with a ConfigError, which contains no credentials. */
export async function createTokenLogin(config: BrokerConfig, listener: string, world: NodeWorld): Promise<SaslOptions> {
  const options = jaasOf(config, listener, 'OAUTHBEARER') ?? new Map<string, string>()
  if (usesClientCredentials(config, listener)) {
    const credentials = clientCredentialsOf(config, listener, options)
    return await world.security!.clientCredentials(credentials).catch((error: Error) => {
      throw new ConfigError(`listener ${listener}: cannot use ${URL_KEY}: ${error.message}`)
    })
  }
  if (options.has('unsecuredLoginStringClaim_sub')) {
    return createUnsignedLogin(world.clock, options, jaasKey(listener, 'OAUTHBEARER'))
  }
  throw missingLoginError(listener, [URL_KEY])
}

/**
 * A login module without options declares that the listener only validates tokens. Apache Kafka allows that on the
 * inter-broker listener, and single brokers rely on it.
 */
export function onlyValidatesTokens(config: BrokerConfig, listener: string): boolean {
  return jaasOf(config, listener, 'OAUTHBEARER')?.size === 0 && !usesClientCredentials(config, listener)
}

export function missingLoginError(listener: string, missingKeys: readonly string[] = []): ConfigError {
  return new ConfigError(
    `listener ${listener}: this node cannot authenticate to other nodes without OAuth credentials: set ${URL_KEY}, and clientId="..." and clientSecret="..." in ${jaasKey(listener, 'OAUTHBEARER')}`,
    { missingKeys },
  )
}

export function usesClientCredentials(config: BrokerConfig, listener: string): boolean {
  const handler = textOf(config, listener, HANDLER_KEY)
  if (handler === '') return textOf(config, listener, URL_KEY) !== ''
  return !handler.endsWith('OAuthBearerUnsecuredLoginCallbackHandler')
}

function clientCredentialsOf(
  config: BrokerConfig,
  listener: string,
  options: ReadonlyMap<string, string>,
): ClientCredentialsOptions {
  const text = (key: string): string => textOf(config, listener, key)
  const assertionKey = [...brokerConfigs.keys()].find((key) => ASSERTION_KEY.test(key) && text(key) !== '')
  if (assertionKey !== undefined) {
    throw new ConfigError(`listener ${listener}: ${assertionKey} is not supported: remove it, and use a client secret`)
  }
  if (!SUPPORTED_RETRIEVER.test(text(RETRIEVER_KEY))) {
    throw new ConfigError(
      `listener ${listener}: ${RETRIEVER_KEY} selects an unsupported grant: remove it, and use a client secret`,
    )
  }
  const required = (key: string, fallback?: string): string => {
    const value = text(key) || fallback
    if (!value) throw missingLoginError(listener, [key])
    return value
  }
  const extensions = [...options].filter(([name]) => name.startsWith(EXTENSION_PREFIX))
  return {
    tokenEndpointUrl: required(URL_KEY),
    clientId: required('sasl.oauthbearer.client.credentials.client.id', options.get('clientId')),
    clientSecret: required('sasl.oauthbearer.client.credentials.client.secret', options.get('clientSecret')),
    scope: text('sasl.oauthbearer.scope') || options.get('scope'),
    extensions: Object.fromEntries(extensions.map(([name, value]) => [name.slice(EXTENSION_PREFIX.length), value])),
    requestTimeoutMs: Number(text('sasl.login.read.timeout.ms')) || undefined,
  }
}

function textOf(config: BrokerConfig, listener: string, key: string): string {
  return String(config.ofMechanism(listener, 'OAUTHBEARER', key) ?? '')
}
