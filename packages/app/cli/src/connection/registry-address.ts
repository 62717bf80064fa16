/** Finds the Schema Registry of a command in `--registry`, the client properties and the environment. */
import { type RegistryConnection, splitUrls, withUrlCredentials } from '@ottla/base'
import type { Kafka, RegistryOptions } from '@ottla/client'
import { REGISTRY_PROPERTY, registryConnection, registryOptionsOf } from '@ottla/client/internal'
import { defaultRegistryUrl } from '@ottla/host/addresses'
import { CliError } from '@ottla/host/process'
import { redactResolvedValues, resolveOwnReferences } from '@ottla/io-node/config-providers'
import type { SchemaError } from '@ottla/schema'
import { type ClusterOptions, loadUnresolvedProperties, resolveCluster, serviceUrl } from './cluster.ts'
import { CONSOLE_URLS, warnOnce } from './properties.ts'

const PROBE_TIMEOUT_MS = 5000
/** The first request to the registry of `ottla dev` starts its process. */
const STARTUP_TIMEOUT_MS = 30_000
const CLUSTER_ID_PATH = '/v1/metadata/id'

type Options = Partial<ClusterOptions> & { readonly registry?: string | undefined }

/** Resolves to undefined if the user has named no registry. Throws CliError for invalid properties. */
export async function resolveNamedRegistry(options: Options): Promise<RegistryOptions | undefined> {
  const unresolvedProperties = await loadUnresolvedProperties(options)
  const properties = await resolveOwnReferences(unresolvedProperties)
  const configuredUrl = registryUrlIn(properties)
  const url = options.registry ?? serviceUrl(options, configuredUrl, 'OTTLA_REGISTRY')
  const hasSettings = [...properties.keys()].some((name) => REGISTRY_PROPERTY.test(name))
  const credentialScope = configuredUrl ?? options.registry
  if (hasSettings && credentialScope === undefined) {
    warnOnce("the schema registry's properties are not applied without schema.registry.url or --registry")
  }
  if (url === undefined) return undefined
  // Credentials that were written for one registry are never sent to another.
  if (credentialScope === undefined || !isAmong(url, credentialScope)) return { url }
  const isFromProperties = options.registry === undefined && url === configuredUrl
  if (!hasSettings && !isFromProperties) return { url }
  const { sasl } = (await resolveCluster(options)).options
  try {
    const registry = await registryOptionsOf(new Map(properties).set('schema.registry.url', url), sasl)
    return registry !== undefined && isFromProperties ? withSeparateCredentials(registry) : registry
  } catch (error) {
    throw new CliError(redactResolvedValues((error as Error).message, unresolvedProperties, properties), {
      exitCode: 2,
    })
  }
}

/** Compares two comma-separated lists of URLs by their origins. */
function isAmong(urls: string, allowedUrls: string): boolean {
  const allowed = new Set(splitUrls(allowedUrls).map((url) => URL.parse(url)?.origin))
  return splitUrls(urls).every((url) => allowed.has(URL.parse(url)?.origin))
}

/** Credentials that stay in a URL reach connector configs, and all callers of a service. */
function withSeparateCredentials(registry: RegistryOptions): RegistryOptions {
  const urls = splitUrls(String(registry.url)).map((url) => new URL(url))
  const { username, password } = urls[0]!
  if (urls.some((url) => url.username !== username || url.password !== password)) {
    throw new CliError('all URLs in schema.registry.url must have the same credentials')
  }
  if (username === '') return registry
  const authentication = { username: decodeURIComponent(username), password: decodeURIComponent(password) }
  return { authentication, ...registry, url: urls.map(({ origin, pathname }) => origin + pathname).join() }
}

export const SHARE_REGISTRY_LOGIN = [
  '--share-registry-login',
  "all callers use the registry credentials in the client properties (default: each caller's own)",
] as const

/** Like `resolveNamedRegistry`, for a service that acts on behalf of its callers. */
export async function serviceRegistry(
  options: Options & { readonly shareRegistryLogin?: boolean },
): Promise<RegistryOptions | undefined> {
  const registry = await resolveNamedRegistry(options)
  const hasLogin = (registry?.authentication ?? registry?.tls?.cert ?? registry?.tls?.pfx) !== undefined
  const { sasl } = (await resolveCluster(options)).options
  if (hasLogin && sasl !== undefined && options.shareRegistryLogin !== true) {
    warnOnce(
      'callers authenticate to the schema registry with their own credentials. Add --share-registry-login to use the configured credentials instead',
    )
  }
  return registry
}

export function registryUrlIn(properties: ReadonlyMap<string, string>): string | undefined {
  return properties.get('schema.registry.url')?.trim() || properties.get(CONSOLE_URLS.registry)
}

/** Connects to the named registry, or to the local default. A command that also uses brokers passes their client. */
export async function resolveRegistryConnection(options: Options, kafka?: Kafka): Promise<RegistryConnection> {
  const { tls = false } = (await resolveCluster(options)).options
  const named = await resolveNamedRegistry(options)
  const connection = registryConnection(named ?? defaultRegistryUrl(), tls)
  return named === undefined && kafka !== undefined ? unlessForeign(connection, kafka) : connection
}

/** Fails all requests unless the registry confirms that it serves this cluster, since other ids mean other schemas. */
export function unlessForeign(connection: RegistryConnection, kafka: Kafka): RegistryConnection {
  let isConfirmed = false
  const request: RegistryConnection['request'] = async (...args) => {
    if (!isConfirmed) {
      const response = await connection.request('GET', CLUSTER_ID_PATH)
      if (response.status !== 200 && response.status !== 404) return response
      const id = clusterIdIn(response.body)
      if (id === undefined) throw new Error('it does not say which cluster it serves. Name it with --registry URL')
      if (id !== (await kafka.admin().cluster.describe()).clusterId) throw new Error('it serves another cluster')
      isConfirmed = true
    }
    return await connection.request(...args)
  }
  return { ...connection, request }
}

/** False if the registry does not respond, or does not say which cluster it serves. */
export async function servesCluster(url: string, kafka: Kafka): Promise<boolean> {
  const connection = registryConnection({ url, requestTimeoutMs: PROBE_TIMEOUT_MS }, false)
  const response = await connection.request('GET', CLUSTER_ID_PATH).catch(() => null)
  const id = response?.status === 200 ? clusterIdIn(response.body) : undefined
  return id !== undefined && id === (await kafka.admin().cluster.describe()).clusterId
}

function clusterIdIn(body: string): string | undefined {
  try {
    return (JSON.parse(body) as { scope: { clusters: Record<string, string> } }).scope.clusters['kafka-cluster']
  } catch {
    return undefined
  }
}

/** The URL as written, for connector configs. The credentials in the user's properties do not belong there. */
export async function resolveRegistryUrl(options: Options): Promise<string> {
  return String((await resolveNamedRegistry(options))?.url ?? defaultRegistryUrl())
}

/**
 * Like `resolveRegistryUrl`, but resolves to undefined if none is named and the local default refuses the request.
 * Rejects with a CliError if it is silent or unavailable, because that may be a registry.
 */
export async function findRegistryUrl(options: Options): Promise<string | undefined> {
  const named = await resolveNamedRegistry(options)
  if (named !== undefined) return String(named.url)
  const { RegistryClient } = await import('@ottla/schema')
  const registry = new RegistryClient(defaultRegistryUrl(), STARTUP_TIMEOUT_MS)
  const startMs = performance.now()
  const config = await registry.request('globalConfig', 'GET', '/config').catch((error: SchemaError) => {
    const hasTimedOut = performance.now() - startMs > PROBE_TIMEOUT_MS
    if (!hasTimedOut && (error.status ?? 0) < 500) return null
    throw new CliError(`${error.message}. Try again, or name the schema registry with --registry`, { exitCode: 6 })
  })
  return config === null ? undefined : defaultRegistryUrl()
}

/** For the console, which passes its registry to worker threads as a URL and so supports only Basic authentication. */
export function urlWithCredentials({ url, authentication, tls }: RegistryOptions): string {
  if (tls !== undefined) warnOnce('this command does not apply schema.registry.ssl.*: set NODE_EXTRA_CA_CERTS instead')
  if (authentication === undefined) return String(url)
  if ('token' in authentication) {
    warnOnce('this command does not apply bearer.auth.*: set basic.auth.user.info for the schema registry instead')
    return String(url)
  }
  return withUrlCredentials(String(url), authentication.username, authentication.password)
}
