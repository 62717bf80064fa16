/** The Schema Registry properties of Confluent's serializers. */
import type { OauthBearerOptions, RegistryAuthentication, SaslOptions } from '@ottla/base'
import { splitUrls } from '@ottla/base'
import { type ConnectionOptions as TlsOptions, withDefaultAuthorities } from '@ottla/io-node'
import { oauthClientCredentials } from '../credentials/client-credentials.ts'
import type { RegistryOptions } from '../registry.ts'
import { invalidArgument, PropertyReader } from './reader.ts'
import { loadTlsOptions } from './tls.ts'

export const REGISTRY_PROPERTY: RegExp = /^(schema\.registry|basic\.auth|bearer\.auth)\./
const HEADERS_BY_PROPERTY = {
  'bearer.auth.logical.cluster': 'target-sr-cluster',
  'bearer.auth.identity.pool.id': 'confluent-identity-pool-id',
}

/**
 * Resolves to undefined without `schema.registry.url`. Further URLs serve for failover. `sasl` is the brokers'
 * login, which the properties can inherit. Only for trusted properties. Throws a KafkaError INVALID_ARGUMENT.
 */
export async function registryOptionsOf(
  all: ReadonlyMap<string, string>,
  sasl: SaslOptions | undefined,
): Promise<RegistryOptions | undefined> {
  const own = [...all].filter(([name]) => REGISTRY_PROPERTY.test(name))
  const properties = new PropertyReader(own.map(([name, value]) => [name.replace(/^schema\.registry\./, ''), value]))
  const url = properties.take('url')
  if (url === undefined) return undefined
  if (!splitUrls(url).every((server) => /^https?:\/\//i.test(server) && URL.canParse(server))) {
    throw invalidArgument('the schema registry address must be a URL such as http://localhost:8081')
  }
  const tls = await loadTlsOptions(properties)
  const basic = basicAuthentication(properties, sasl)
  const authentication = bearerAuthentication(properties, sasl, tls) ?? basic
  const headers: Record<string, string> = {}
  for (const [name, header] of Object.entries(HEADERS_BY_PROPERTY)) {
    const value = properties.take(name)
    if (value !== undefined) headers[header] = value
  }
  const [unused] = properties.remaining.keys()
  if (unused !== undefined) {
    throw invalidArgument(`the schema registry property ${unused} would have no effect. Remove it`)
  }
  return {
    url,
    headers,
    ...(authentication !== undefined && { authentication }),
    ...(Object.keys(tls).length > 0 && { tls }),
  }
}

function basicAuthentication(
  properties: PropertyReader,
  sasl: SaslOptions | undefined,
): RegistryAuthentication | undefined {
  const userInfo = properties.take('basic.auth.user.info')
  const source = properties.take('basic.auth.credentials.source') ?? (userInfo === undefined ? 'URL' : 'USER_INFO')
  if (source === 'URL') return undefined
  if (source === 'SASL_INHERIT' && sasl !== undefined && 'password' in sasl) {
    return { username: sasl.username, password: sasl.password }
  }
  const [username = '', ...password] = userInfo?.split(':') ?? []
  if (source === 'USER_INFO' && password.length > 0) return { username, password: password.join(':') }
  throw invalidArgument(
    'basic.auth.credentials.source must be URL, USER_INFO with basic.auth.user.info=NAME:PASSWORD, or SASL_INHERIT with a SASL password',
  )
}

function bearerAuthentication(
  properties: PropertyReader,
  sasl: SaslOptions | undefined,
  { ca }: TlsOptions,
): RegistryAuthentication | undefined {
  const token = properties.take('bearer.auth.token')
  const source = properties.take('bearer.auth.credentials.source')
  if (token !== undefined && (source ?? 'STATIC_TOKEN') === 'STATIC_TOKEN') return { token }
  if (source === undefined) return undefined
  if (source === 'SASL_OAUTHBEARER_INHERIT' && sasl?.mechanism === 'oauthbearer') return bearerOf(sasl)
  if (source !== 'OAUTHBEARER') {
    throw invalidArgument(
      'bearer.auth.credentials.source must be OAUTHBEARER, STATIC_TOKEN with bearer.auth.token, or SASL_OAUTHBEARER_INHERIT with sasl.mechanism=OAUTHBEARER',
    )
  }
  const required = (name: string): string => {
    const value = properties.take(name)
    if (value === undefined) throw invalidArgument(`bearer.auth.credentials.source=OAUTHBEARER requires ${name}`)
    return value
  }
  return bearerOf(
    oauthClientCredentials({
      tokenEndpointUrl: required('bearer.auth.issuer.endpoint.url'),
      clientId: required('bearer.auth.client.id'),
      clientSecret: required('bearer.auth.client.secret'),
      scope: properties.take('bearer.auth.scope'),
      tls: ca === undefined ? {} : { ca: withDefaultAuthorities(ca) },
    }),
  )
}

function bearerOf({ token }: OauthBearerOptions): RegistryAuthentication {
  return { token: async () => (await token()).value }
}
