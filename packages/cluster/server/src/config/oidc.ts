/** The single sign-on settings. A broker and `ottla console` use the same keys with different prefixes. */

import { isSecureUrl } from '@ottla/base'
import { type BrokerConfig, ConfigError } from '@ottla/metadata'
import {
  acceptsUnsignedTokens,
  DENY_LOCAL_USERS_KEY,
  lacksLocalUserPolicy,
  tokenListenersOf,
} from '../security/token-settings.ts'
import { readFlag } from './flag.ts'
import { OIDC_PREFIX } from './settings.ts'

const REQUIRED_NAMES = ['issuer', 'client.id', 'public.url']
/** No key holds the secret itself, because configs are visible in process arguments and through DescribeConfigs. */
const SETTING_NAMES = [
  ...REQUIRED_NAMES,
  'client.secret.file',
  'scope',
  'offline.access',
  'audience',
  'resource',
  'groups.claim',
  'role.viewer',
  'role.editor',
  'role.admin',
]

export interface OidcSettings {
  readonly issuer: string
  readonly clientId: string
  /** null for a public client. */
  readonly clientSecretFile: string | null
  /** The origin at which browsers reach the console. */
  readonly publicUrl: string
  /** The path of `public.url`, such as `/kafka`. Empty if it has none. */
  readonly basePath: string
  /** Space-separated. Includes `openid`. */
  readonly scope: string
  /** Also request the scope `offline_access`, if the provider supports it. */
  readonly requestsOfflineAccess: boolean
  /** Auth0's parameter that selects the audience of the access token. */
  readonly audience: string | null
  /** A resource indicator (RFC 8707). */
  readonly resource: string | null
  /** null if the console has no roles. */
  readonly roles: RoleMapping | null
}

/** The groups at the identity provider that have each role. `*` stands for every user. */
export interface RoleMapping extends Readonly<Record<'viewer' | 'editor' | 'admin', readonly string[]>> {
  /** The name of the claim that lists a user's groups, or a path such as `realm_access.roles`. */
  readonly groupsClaim: string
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
  return {
    issuer: issuer.href,
    clientId: text('client.id')!,
    clientSecretFile: text('client.secret.file'),
    publicUrl: publicUrl.origin,
    basePath: parseBasePath(`the path of ${prefix}public.url`, publicUrl.pathname),
    scope: [...new Set(['openid', ...(text('scope') ?? 'profile email').split(/[\s,]+/)])].join(' '),
    requestsOfflineAccess: readFlag({ properties }, `${prefix}offline.access`, true),
    audience: text('audience'),
    resource: text('resource'),
    roles: roleMappingOf(properties, prefix),
  }
}

/** A role setting without groups still enables roles, so that an unset variable in a template grants nothing. */
function roleMappingOf(properties: ReadonlyMap<string, string>, prefix: string): RoleMapping | null {
  const lists = ['viewer', 'editor', 'admin'].map((role) => properties.get(`${prefix}role.${role}`))
  const groupsClaim = properties.get(`${prefix}groups.claim`)
  if (groupsClaim === undefined && lists.every((list) => list === undefined)) return null
  const [viewer = [], editor = [], admin = []] = lists.map((list = '') => splitGroups(list))
  if (viewer.length + editor.length + admin.length === 0) {
    throw new ConfigError(`no group has a role, so nobody could log in: set ${prefix}role.viewer, .editor or .admin`)
  }
  return { groupsClaim: groupsClaim?.trim() || 'groups', viewer, editor, admin }
}

/** Splits at commas. A name that contains commas, such as an LDAP distinguished name, is written in double quotes. */
function splitGroups(list: string): string[] {
  const names = Array.from(list.matchAll(/\s*"([^"]*)"\s*|[^,]+/g), ([whole, quoted]) => quoted ?? whole.trim())
  return names.filter((name) => name !== '')
}

/** Returns a URL path without its trailing slash. It needs no escapes in HTML or in a cookie. Throws ConfigError. */
export function parseBasePath(name: string, path: string): string {
  if (/^(?!\/(?:api|assets|clusters)(?:\/|$))(?:\/\w[\w.-]*)*\/?$/.test(path)) return path.replace(/\/$/, '')
  throw new ConfigError(
    `${name} must look like /kafka or /tools/kafka, and cannot begin with /api, /assets or /clusters`,
  )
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
