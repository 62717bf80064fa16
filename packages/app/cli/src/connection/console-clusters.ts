/** Selects the clusters that `ottla console` shows, with their registry, Connect and SQL URLs. */

import type { KafkaOptions } from '@ottla/client'
import { isClusterName } from '@ottla/console'
import { defaultConnectUrl, defaultRegistryUrl, defaultSqlUrl, parseConnectClusters } from '@ottla/host/addresses'
import type { ServiceUrls } from '@ottla/host/console'
import { CliError } from '@ottla/host/process'
import { exactNamesOf, type OidcSettings, oidcSettingsOf, readFlag } from '@ottla/server'
import {
  type ClusterOptions,
  loadProperties,
  loadUnresolvedProperties,
  resolveClusterFromProperties,
} from './cluster.ts'
import { CONSOLE_OIDC_PREFIX, CONSOLE_READ_ONLY, CONSOLE_SERVICE_TOPICS, CONSOLE_URLS } from './properties.ts'
import { registryUrlIn, resolveNamedRegistry, urlWithCredentials } from './registry-address.ts'

export interface ClusterChoice extends Omit<ClusterOptions, 'brokers' | 'profile'> {
  readonly brokers?: readonly string[]
  readonly profile?: readonly string[]
  readonly registry?: readonly string[]
  readonly connect?: readonly string[]
  readonly sql?: readonly string[]
  /** true for all clusters, or their names. */
  readonly readOnly?: true | readonly string[]
}

interface ConsoleOidcSettings extends OidcSettings {
  readonly userClaim: string
  /** False if each user's token replaces the credentials in the client properties. */
  readonly usesServiceAccount: boolean
}

export interface ChosenCluster {
  readonly name: string
  readonly options: ClusterOptions
  readonly services: ServiceUrls
  /** null without single sign-on. */
  readonly oidc: ConsoleOidcSettings | null
  readonly isReadOnly: boolean
  readonly serviceTopics: readonly string[]
}

/** With several clusters, no option is shared, so credentials and schemas cannot leak between them. Throws CliError. */
export async function selectClusters(
  choice: ClusterChoice,
  { hasSingleSignOn = false }: { readonly hasSingleSignOn?: boolean } = {},
): Promise<ChosenCluster[]> {
  const clusters = clustersOf(choice)
  const names = clusters.map(({ name }) => name)
  const isSingleCluster = clusters.length === 1
  const registries = urlsOf('registry', choice, names)
  const workers = urlsOf('connect', choice, names)
  const sqlServers = urlsOf('sql', choice, names)
  const readOnlyNames = choice.readOnly === true ? names : (choice.readOnly ?? [])
  const unknown = readOnlyNames.find((name) => !names.includes(name))
  if (unknown !== undefined) {
    throw usageError(`--read-only ${unknown} names none of these clusters: ${names.join(', ')}`)
  }
  if (!isSingleCluster) validateMultiClusterOptions(names, choice)
  const serviceUrl = (url: string | undefined, variable: string, fallback: string): ServiceUrls['registry'] => {
    if (url !== undefined) return { url, isConfigured: true }
    return isSingleCluster ? { url: fallback, isConfigured: process.env[variable] !== undefined } : null
  }
  return await Promise.all(
    clusters.map(async ({ name, options }) => {
      const properties = await loadProperties(options)
      const oidc = hasSingleSignOn ? consoleOidcSettingsOf(properties) : null
      // Users who connect with their own tokens borrow no credentials from the client properties.
      const lendsCredentials = oidc?.usesServiceAccount !== false
      const clientUrl = lendsCredentials
        ? registryUrlIn(properties)
        : registryUrlIn(properties)?.replaceAll(/\/\/[^/]*@/g, '//')
      const url = registries.get(name) ?? properties.get(CONSOLE_URLS.registry) ?? clientUrl
      // $OTTLA_REGISTRY applies only to a single cluster.
      const registry =
        lendsCredentials && (url !== undefined || isSingleCluster)
          ? await resolveNamedRegistry({ ...options, registry: url })
          : undefined
      const worker = workers.get(name) ?? properties.get(CONSOLE_URLS.connect)
      const sql = sqlServers.get(name) ?? properties.get(CONSOLE_URLS.sql)
      const services = {
        registry: serviceUrl(
          registry === undefined ? url : urlWithCredentials(registry),
          'OTTLA_REGISTRY',
          defaultRegistryUrl(),
        ),
        worker: serviceUrl(worker, 'OTTLA_CONNECT', defaultConnectUrl()),
        connectClusters: parseConnectClusters(
          properties.get(CONSOLE_URLS.connectClusters) ??
            (isSingleCluster ? process.env['OTTLA_CONNECT_CLUSTERS'] : ''),
        ),
        sql: serviceUrl(sql, 'OTTLA_SQL', defaultSqlUrl()),
      }
      const isReadOnly = readFlag({ properties }, CONSOLE_READ_ONLY) || readOnlyNames.includes(name)
      const serviceTopics = exactNamesOf(properties, CONSOLE_SERVICE_TOPICS)
      return { name, options, services, oidc, isReadOnly, serviceTopics }
    }),
  )
}

function consoleOidcSettingsOf(properties: ReadonlyMap<string, string>): ConsoleOidcSettings | null {
  const settings = oidcSettingsOf(properties, CONSOLE_OIDC_PREFIX, ['user.claim', 'service.account'])
  if (settings === null) return null
  const usesServiceAccount = readFlag({ properties }, `${CONSOLE_OIDC_PREFIX}service.account`)
  if (usesServiceAccount && settings.roles === null) {
    throw usageError(
      `${CONSOLE_OIDC_PREFIX}service.account requires roles, or every account at the identity provider would get its permissions: set ${CONSOLE_OIDC_PREFIX}role.viewer, .editor or .admin`,
    )
  }
  const userClaim = properties.get(`${CONSOLE_OIDC_PREFIX}user.claim`)?.trim() || 'sub'
  return { ...settings, userClaim, usesServiceAccount }
}

/** If users connect with their own tokens, the result has no `sasl`. */
export async function clientOptionsOf({ options, oidc }: ChosenCluster): Promise<KafkaOptions> {
  const properties = await loadUnresolvedProperties(options)
  if (oidc?.usesServiceAccount === false) {
    const protocol = /^SASL_(SSL|PLAINTEXT)$/i.exec(properties.get('security.protocol')?.trim() ?? '')?.[1]
    if (protocol === undefined) {
      throw usageError(
        `single sign-on requires security.protocol=SASL_SSL or SASL_PLAINTEXT. If the brokers do not accept your provider's tokens, set ${CONSOLE_OIDC_PREFIX}service.account=true`,
      )
    }
    if (properties.has('sasl.oauthbearer.extensions')) {
      throw usageError('single sign-on does not support sasl.oauthbearer.extensions')
    }
    properties.set('security.protocol', protocol)
    for (const key of properties.keys()) {
      if (key.startsWith('sasl.')) properties.delete(key)
    }
  }
  return (await resolveClusterFromProperties(properties)).options
}

function clustersOf({
  brokers = [],
  profile = [],
  X,
  config,
}: ClusterChoice): Pick<ChosenCluster, 'name' | 'options'>[] {
  const shared = { X, ...(config === undefined ? {} : { config }) }
  const addresses = brokers.map(parseNamedValue)
  // As in other commands, `-b` replaces the brokers of the profile.
  if (profile.length === 1 && addresses.length === 1 && addresses[0]!.name === undefined) {
    return [{ name: profile[0]!, options: { ...shared, profile: profile[0]!, brokers: brokers[0]! } }]
  }
  const all = [
    ...profile.map((name) => ({ name, options: { ...shared, profile: name } })),
    ...addresses.map(({ name, value }) => ({
      name:
        name ??
        value
          .split(',')[0]!
          .replace(/[^\w.]+/g, '-')
          .replace(/^\W+/, ''),
      options: { ...shared, brokers: value },
    })),
  ]
  return all.length === 0 ? [{ name: 'default', options: shared }] : all
}

function validateMultiClusterOptions(names: readonly string[], { X, config }: ClusterChoice): void {
  if (X.length > 0 || config !== undefined) {
    throw usageError(
      "-X and --config apply only to a single cluster. Set each cluster's properties with `ottla profile create`",
    )
  }
  for (const [index, name] of names.entries()) {
    if (!isClusterName(name)) throw usageError(`invalid cluster name "${name}". Use letters, digits, _, - and .`)
    if (names.indexOf(name) < index) throw usageError(`duplicate cluster name ${name}`)
  }
}

function urlsOf(
  option: 'registry' | 'connect' | 'sql',
  choice: ClusterChoice,
  names: readonly string[],
): Map<string, string> {
  const urls = new Map<string, string>()
  for (const { name = names.length === 1 ? names[0] : undefined, value } of (choice[option] ?? []).map(
    parseNamedValue,
  )) {
    if (name === undefined || !names.includes(name)) {
      throw usageError(`expected --${option} NAME=URL, where NAME is one of these clusters: ${names.join(', ')}`)
    }
    if (urls.has(name)) throw usageError(`--${option} is specified twice for ${name}`)
    urls.set(name, value)
  }
  return urls
}

/** `NAME=VALUE` or `VALUE`. A URL may have a `=` too, but only after its `:`. */
function parseNamedValue(text: string): { readonly name: string | undefined; readonly value: string } {
  const [, name, value = text] = /^([^:=]*)=(.*)$/.exec(text) ?? []
  return { name, value }
}

function usageError(message: string): CliError {
  return new CliError(message, { exitCode: 2 })
}
