/** The single sign-on settings. A broker and `ottla console` use the same keys with different prefixes. */

import { isSecureUrl } from '@ottla/base'
import { type BrokerConfig, ConfigError } from '@ottla/metadata'
import {
  acceptsUnsignedTokens,
  DENY_LOCAL_USERS_KEY,
  lacksLocalUserPolicy,
  tokenListenersOf,
} from '../security/token-settings.ts'
import { OIDC_PREFIX } from './settings.ts'

const REQUIRED_NAMES = ['issuer', 'client.id', 'public.url']
/** No key holds the secret itself, because configs are visible in process arguments and through DescribeConfigs. */
const SETTING_NAMES = [...REQUIRED_NAMES, 'client.secret.file', 'scope', 'audience', 'resource']

export interface OidcSettings {
  readonly issuer: string
  readonly clientId: string
  /** null for a public client. */
  readonly clientSecretFile: string | null
  /** The origin at which browsers reach the console. */
  readonly publicUrl: string
  /** Space-separated. Includes `openid`. */
  readonly scope: string
  /** Auth0's parameter that selects the audience of the access token. */
  readonly audience: string | null
  /** A resource indicator (RFC 8707). */
  readonly resource: string | null
}

/** Returns null if no key starts with `prefix`. The caller reads `extraNames` itself. Throws ConfigError. */
export function oidcSettingsOf(
  properties: ReadonlyMap<string, string>,
  prefix: string,
  extraNames: readonly string[] = [],
): OidcSettings | null {
  const given = [...properties.keys()].filter((key) => key.startsWith(prefix))
  if (given.length === 0) return null
  const known = [...SETTING_NAMES, ...extraNames].map((name) => prefix + name)
  const unknown = given.find((key) => !known.includes(key))
  if (unknown !== undefined) throw new ConfigError(`${unknown} is not a known setting: use one of ${known.join(', ')}`)
  const text = (name: string): string | null => properties.get(prefix + name)?.trim() || null
  const missing = REQUIRED_NAMES.filter((name) => text(name) === null).map((name) => prefix + name)
  if (missing.length > 0) throw new ConfigError(`single sign-on also requires ${missing.join(' and ')}`)
  const issuer = parseSecureUrl(`${prefix}issuer`, text('issuer')!)
  // Given the discovery document's URL, openid-client would not compare the issuer in it.
  if (issuer.pathname.includes('/.well-known/')) throw new ConfigError(`${prefix}issuer must end before /.well-known/`)
  const publicUrl = parseSecureUrl(`${prefix}public.url`, text('public.url')!)
  if (publicUrl.pathname !== '/') {
    throw new ConfigError(`${prefix}public.url must not contain a path: give the console its own host name`)
  }
  return {
    issuer: issuer.href,
    clientId: text('client.id')!,
    clientSecretFile: text('client.secret.file'),
    publicUrl: publicUrl.origin,
    scope: [...new Set(['openid', ...(text('scope') ?? 'profile email').split(/[\s,]+/)])].join(' '),
    audience: text('audience'),
    resource: text('resource'),
  }
}

/** Returns null if the node offers no single sign-on. Throws ConfigError if it could not verify the users' tokens. */
export function nodeOidcSettingsOf(config: BrokerConfig): OidcSettings | null {
  const settings = oidcSettingsOf(config.properties, OIDC_PREFIX)
  // A controller has no console, but may share its properties with the brokers.
  if (settings === null || !config.isBroker) return null
  const listeners = tokenListenersOf(config).filter((name) => !config.controllerListenerNames.includes(name))
  if (listeners.length === 0) {
    throw new ConfigError('single sign-on requires a SASL listener with OAUTHBEARER in sasl.enabled.mechanisms')
  }
  const unsigned = listeners.find((name) => acceptsUnsignedTokens(config, name))
  if (unsigned !== undefined) {
    throw new ConfigError(`single sign-on requires signed tokens, but listener ${unsigned} accepts unsigned ones`)
  }
  // Neither default is safe: `true` would lock out existing OAuth clients that are super users.
  if (lacksLocalUserPolicy(config)) {
    throw new ConfigError(
      `single sign-on requires ${DENY_LOCAL_USERS_KEY}=true, so that an account at the identity provider cannot impersonate a super user or a user with a password. Set it to false only if such users authenticate with OAuth`,
    )
  }
  return settings
}

function parseSecureUrl(key: string, text: string): URL {
  const url = URL.parse(text)
  if (url !== null && isSecureUrl(url) && url.href === url.origin + url.pathname) return url
  throw new ConfigError(`${key} must be an https URL without credentials or a query. Only loopback hosts may use http`)
}
