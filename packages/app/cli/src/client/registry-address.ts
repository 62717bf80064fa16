/** Finds the Schema Registry of a command in `--registry`, the client properties and the environment. */
import type { RegistryConnection } from '@ottla/base'
import type { RegistryOptions } from '@ottla/client'
import { REGISTRY_PROPERTY, registryConnection, registryOptionsOf } from '@ottla/client/internal'
import { defaultRegistry } from '@ottla/host/addresses'
import { CliError } from '@ottla/host/process'
import { redactResolvedValues, resolveOwnReferences } from '@ottla/io-node/config-providers'
import { type ClusterOptions, resolveCluster, serviceUrl, unresolvedPropertiesOf } from './cluster.ts'
import { CONSOLE_URLS, warnOnce } from './properties.ts'

type Options = Partial<ClusterOptions> & { readonly registry?: string | undefined }

/** Resolves to undefined if the user has named no registry. Throws CliError for invalid properties. */
export async function namedRegistry(options: Options): Promise<RegistryOptions | undefined> {
  const written = await unresolvedPropertiesOf(options)
  const properties = await resolveOwnReferences(written)
  const configured = registryUrlIn(properties)
  const url = options.registry ?? serviceUrl(options, configured, 'OTTLA_REGISTRY')
  if (url === undefined) return undefined
  // Credentials that were written for one registry are never sent to another.
  const isOtherRegistry = configured !== undefined && URL.parse(configured)?.origin !== URL.parse(url)?.origin
  if (isOtherRegistry || ![...properties.keys()].some((name) => REGISTRY_PROPERTY.test(name))) return { url }
  const { sasl } = (await resolveCluster(options)).options
  return await registryOptionsOf(new Map(properties).set('schema.registry.url', url), sasl).catch((error: Error) => {
    throw new CliError(redactResolvedValues(error.message, written, properties), { exitCode: 2 })
  })
}

export function registryUrlIn(properties: ReadonlyMap<string, string>): string | undefined {
  return properties.get('schema.registry.url')?.split(',')[0]!.trim() || properties.get(CONSOLE_URLS.registry)
}

/** Connects to the named registry, or to the local default. */
export async function registryConnectionOf(options: Options): Promise<RegistryConnection> {
  const { tls = false } = (await resolveCluster(options)).options
  return registryConnection((await namedRegistry(options)) ?? defaultRegistry(), tls)
}

/** The URL as written, for connector configs. The credentials in the user's properties do not belong there. */
export async function registryUrlOf(options: Options): Promise<string> {
  return String((await namedRegistry(options))?.url ?? defaultRegistry())
}

/** For the console, which passes its registry to worker threads as a URL and so supports only Basic authentication. */
export function urlWithCredentials({ url, authentication, tls }: RegistryOptions): string {
  if (tls !== undefined) warnOnce('this command does not apply schema.registry.ssl.*: set NODE_EXTRA_CA_CERTS instead')
  if (authentication === undefined) return String(url)
  if ('token' in authentication) {
    warnOnce('this command does not apply bearer.auth.*: set basic.auth.user.info for the schema registry instead')
    return String(url)
  }
  const parsed = new URL(url)
  parsed.username = encodeURIComponent(authentication.username)
  parsed.password = encodeURIComponent(authentication.password)
  return parsed.href
}
