/** The OAUTHBEARER settings in server.properties, which define the tokens that a listener accepts. */
import type { TokenCheck } from '@ottla/dispatch'
import { type BrokerConfig, ConfigError } from '@ottla/metadata'
import { readFlag } from '../config/flag.ts'
import type { NodeWorld } from '../node-options.ts'
import { createUnsignedTokenCheck } from './unsigned-tokens.ts'

export const DENIED_TOKEN_PRINCIPALS_KEY = 'ottla.oauthbearer.denied.principals'
export const DENY_LOCAL_USERS_KEY = 'ottla.oauthbearer.deny.local.users'

const HANDLER_KEY = 'sasl.server.callback.handler.class'
const URL_KEY = 'sasl.oauthbearer.jwks.endpoint.url'
const SIGNED_HANDLER = 'OAuthBearerValidatorCallbackHandler'
const UNSIGNED_HANDLER = 'OAuthBearerUnsecuredValidatorCallbackHandler'

/** Throws ConfigError. */
export function createTokenCheck(
  config: BrokerConfig,
  listener: string,
  world: NodeWorld,
  isLocalUser: (name: string) => boolean,
): TokenCheck {
  const validate = createValidator(config, listener, world)
  const denied = deniedPrincipalsOf(config)
  const deniesLocalUsers = readFlag(config, DENY_LOCAL_USERS_KEY, false)
  const reasonToDeny = (name: string): string | null => {
    if (denied.has(`User:${name}`)) return `User:${name} is in ${DENIED_TOKEN_PRINCIPALS_KEY}`
    if (deniesLocalUsers && isLocalUser(name)) {
      return `User:${name} is a super user, has a password or is reserved, and ${DENY_LOCAL_USERS_KEY}=true`
    }
    return null
  }
  return async (token) => {
    const checked = await validate(token)
    const why = checked && reasonToDeny(checked.user)
    if (why === null) return checked
    world.logger.log('warn', 'rejected an OAuth token', { why })
    return null
  }
}

/** True if the operator has not chosen whether tokens may authenticate as local users. Apache Kafka allows it. */
export function lacksLocalUserPolicy({ properties }: BrokerConfig): boolean {
  return (properties.get(DENY_LOCAL_USERS_KEY) ?? '').trim() === ''
}

/** The names of the listeners that enable OAUTHBEARER. */
export function tokenListenersOf(config: BrokerConfig): string[] {
  return config.listeners
    .filter(({ securityProtocol }) => securityProtocol.startsWith('SASL'))
    .map(({ name }) => name)
    .filter((name) => (config.ofListener(name, 'sasl.enabled.mechanisms') as readonly string[]).includes('OAUTHBEARER'))
}

function deniedPrincipalsOf({ properties }: BrokerConfig): Set<string> {
  const entries = (properties.get(DENIED_TOKEN_PRINCIPALS_KEY) ?? '').split(';')
  const principals = entries.map((entry) => entry.trim()).filter((entry) => entry !== '')
  // A wildcard or a comma-separated list would silently deny nobody.
  const invalid = principals.find(
    (principal) => !principal.startsWith('User:') || /^User:\*$|,\s*User:/.test(principal),
  )
  if (invalid !== undefined) {
    throw ConfigError.invalid(DENIED_TOKEN_PRINCIPALS_KEY, invalid, 'expected User:NAME;User:NAME')
  }
  return new Set(principals)
}

function createValidator(config: BrokerConfig, listener: string, { clock, logger, security }: NodeWorld): TokenCheck {
  const textOf = (key: string): string | null => {
    const value = config.ofMechanism(listener, 'OAUTHBEARER', key)
    return value === null || value === '' ? null : String(value)
  }
  const handler = simpleClassName(textOf(HANDLER_KEY))
  if (handler === UNSIGNED_HANDLER) {
    logger.log('warn', 'unsigned tokens are accepted, so anyone can authenticate as any user', {
      listener,
      [HANDLER_KEY]: UNSIGNED_HANDLER,
    })
    return createUnsignedTokenCheck(clock)
  }
  if (handler !== null && handler !== SIGNED_HANDLER) throw unsupportedClassError(HANDLER_KEY, handler, SIGNED_HANDLER)
  const url = textOf(URL_KEY)
  if (url === null) {
    throw new ConfigError(
      `listener ${listener}: OAUTHBEARER requires verification keys: set ${URL_KEY} to your identity provider's JWKS URL`,
      { missingKeys: [URL_KEY] },
    )
  }
  if (!URL.canParse(url) || !/^(https?|file):/i.test(url)) {
    throw ConfigError.invalid(URL_KEY, url, 'expected an https, http or file URL')
  }
  const issuer = textOf('sasl.oauthbearer.expected.issuer')
  const audience = config.ofMechanism(
    listener,
    'OAUTHBEARER',
    'sasl.oauthbearer.expected.audience',
  ) as readonly string[]
  for (const [name, isMissing] of [
    ['issuer', issuer === null],
    ['audience', audience.length === 0],
  ] as const) {
    if (!isMissing || textOf(`sasl.oauthbearer.allow.unverified.${name}`) === 'true') continue
    throw new ConfigError(
      `listener ${listener}: set sasl.oauthbearer.expected.${name}, or sasl.oauthbearer.allow.unverified.${name}=true to accept tokens for every ${name}`,
      { missingKeys: [`sasl.oauthbearer.expected.${name}`, `sasl.oauthbearer.allow.unverified.${name}`] },
    )
  }
  return security!.signedTokens({
    keysUrl: new URL(url),
    keysRefreshMs: Number(textOf('sasl.oauthbearer.jwks.endpoint.refresh.ms')),
    issuer,
    audience,
    userClaim: textOf('sasl.oauthbearer.sub.claim.name') ?? 'sub',
    clockSkewSeconds: Number(textOf('sasl.oauthbearer.clock.skew.seconds')),
  })
}

/** True if the listener does not verify signatures, so that anyone can forge a token. */
export function acceptsUnsignedTokens(config: BrokerConfig, listener: string): boolean {
  const mechanisms = config.ofListener(listener, 'sasl.enabled.mechanisms') as readonly string[]
  const handler = config.ofMechanism(listener, 'OAUTHBEARER', HANDLER_KEY)
  return mechanisms.includes('OAUTHBEARER') && simpleClassName(String(handler)) === UNSIGNED_HANDLER
}

/** The name of a Java class without its package. */
function simpleClassName(name: string | null): string | null {
  return name?.split('.').at(-1) ?? null
}

function unsupportedClassError(key: string, name: string, supported: string): ConfigError {
  return new ConfigError(
    `${key} names the Java class ${name}, which Ottla cannot run: set it to org.apache.kafka.common.security.oauthbearer.${supported}`,
  )
}
