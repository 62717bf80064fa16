/**
 * The `sasl.*` client properties. Java has most credentials in `sasl.jaas.config`; librdkafka has one property each.
 */
import type { SaslOptions } from '@ottla/base'
import { awsRegionFromEnvironment, type ConnectionOptions as TlsOptions, withDefaultAuthorities } from '@ottla/io-node'
import { delegationTokenOption, parseJaas, unsupportedJaas, unsupportedLoginModule } from '@ottla/net'
import { oauthClientCredentials } from '../credentials/client-credentials.ts'
import { type MskIamOptions, mskIam } from '../credentials/msk-iam.ts'
import { invalidArgument, PropertyReader } from './reader.ts'
import { loadTlsOptions } from './tls.ts'

/** A login that acts with the host's privileges: it sends an HTTP request, or uses the host's AWS credentials. */
export type PrivilegedLogin =
  | { readonly kind: 'oauth'; readonly tokenEndpointUrl: string }
  | {
      readonly kind: 'iam'
      /** A role's ARN, `profile:NAME` or `default`. */
      readonly identity: string
      readonly brokers: readonly string[]
      /** Whether the brokers must prove their host names with a certificate from a default authority. */
      readonly verifiesBrokers: boolean
    }

export interface LoginContext {
  /** `trusted` if the process's owner wrote the properties. Otherwise a function that throws to deny a login. */
  readonly loginPolicy: 'trusted' | ((login: PrivilegedLogin) => void)
  readonly mskSigner?: MskIamOptions['signer'] | undefined
}

interface Connection extends LoginContext {
  readonly brokers: readonly string[]
  /** null without TLS. */
  readonly tls: TlsOptions | null
}

const HANDLER_PROPERTIES = ['sasl.login.callback.handler.class', 'sasl.client.callback.handler.class']
const OAUTH_HANDLER =
  /\borg\.apache\.kafka\.common\.security\.oauthbearer\.(secured\.)?OAuthBearerLoginCallbackHandler$/
const IAM_HANDLER = /\bsoftware\.amazon\.msk\.auth\.iam\.IAM(Client|OAuthBearerLogin)CallbackHandler$/
const IAM_MODULE = /^[\w.]*software\.amazon\.msk\.auth\.iam\.IAMLoginModule\s/
/** They do not affect the identity. AWS's library chooses its own retries, and calls STS in the cluster's region. */
const UNUSED_IAM_OPTIONS = ['awsStsRegion', 'awsDebugCreds', 'awsMaxRetries', 'awsMaxBackOffTimeMs']
const MSK_HOST = /\.kafka(?:-serverless)?\.([a-z\d-]+)\.(?:amazonaws\.com(?:\.cn)?|api\.aws)(?::\d+)?$/
/** Properties that select how a token is obtained, with the values that mean the client credentials grant. */
const GRANT_SELECTORS = {
  'sasl.oauthbearer.method': /^oidc$/i,
  'sasl.oauthbearer.grant.type': /^client_credentials$/,
  'sasl.oauthbearer.jwt.retriever.class': /\.oauthbearer\.(Default|ClientCredentials)JwtRetriever$/,
}

/** Resolves to null if the properties configure no SASL. */
export async function loadSaslOptions(properties: PropertyReader, connection: Connection): Promise<SaslOptions | null> {
  const entry = properties.take('sasl.jaas.config') ?? ''
  const jaas = entry === '' ? new Map<string, string>() : parseJaas(entry)
  if (jaas === null) {
    // The message omits the value, which contains the password.
    const syntax = 'MODULE required username="NAME" password="PASSWORD";'
    throw invalidArgument(`sasl.jaas.config is malformed: expected ${syntax} (including the semicolon)`)
  }
  const mechanism = properties.take('sasl.mechanism')?.toLowerCase()
  if (mechanism !== 'oauthbearer' && mechanism !== 'aws_msk_iam') {
    rejectJaasProblem(unsupportedJaas(entry))
    return passwordLogin(mechanism, properties, jaas)
  }
  const handlers = HANDLER_PROPERTIES.flatMap((name) => properties.take(name) ?? [])
  const isIam = mechanism === 'aws_msk_iam' || handlers.some((name) => IAM_HANDLER.test(name))
  const foreign = handlers.find((name) => !(isIam ? IAM_HANDLER : OAUTH_HANDLER).test(name))
  if (foreign !== undefined) {
    throw invalidArgument(
      `Ottla cannot run the callback handler ${foreign}: use client credentials (KIP-768) or MSK IAM`,
    )
  }
  if (entry !== '' && !(isIam && IAM_MODULE.test(entry))) rejectJaasProblem(unsupportedLoginModule(entry))
  const options = new PropertyReader(jaas)
  const sasl = isIam ? iamLogin(options, connection) : await oauthLogin(properties, options, connection)
  const [unused] = options.remaining.keys()
  if (unused !== undefined) rejectJaasProblem(`has the option ${unused}, which Ottla does not support for this login`)
  return sasl
}

function rejectJaasProblem(problem: string | null): void {
  if (problem !== null) throw invalidArgument(`sasl.jaas.config ${problem}`)
}

function passwordLogin(
  mechanism: string | undefined,
  properties: PropertyReader,
  jaas: ReadonlyMap<string, string>,
): SaslOptions | null {
  const username = properties.take('sasl.username') ?? jaas.get('username')
  const password = properties.takeVerbatim('sasl.password') || jaas.get('password')
  if (mechanism === undefined && username === undefined) return null
  if (mechanism !== 'plain' && mechanism !== 'scram-sha-256' && mechanism !== 'scram-sha-512') {
    const supported = 'PLAIN, SCRAM-SHA-256, SCRAM-SHA-512, OAUTHBEARER or AWS_MSK_IAM'
    throw invalidArgument(`sasl.mechanism=${mechanism ?? ''}: expected ${supported}`)
  }
  if (username === undefined || password === undefined) {
    throw invalidArgument(`sasl.mechanism=${mechanism} requires sasl.username and sasl.password`)
  }
  return { mechanism, username, password, ...delegationTokenOption(jaas) }
}

async function oauthLogin(
  properties: PropertyReader,
  jaas: PropertyReader,
  connection: Connection,
): Promise<SaslOptions> {
  for (const [name, supported] of Object.entries(GRANT_SELECTORS)) {
    const value = properties.take(name)
    if (value !== undefined && !supported.test(value)) {
      throw invalidArgument(`${name}=${value} is not supported: Ottla obtains tokens with client credentials (KIP-768)`)
    }
  }
  const setting = (property: string, jaasOption: string): string | undefined => {
    const fallback = jaas.take(jaasOption)
    return properties.take(property) ?? fallback
  }
  const tokenEndpointUrl = properties.take('sasl.oauthbearer.token.endpoint.url')
  const clientId = setting('sasl.oauthbearer.client.credentials.client.id', 'clientId')
  const clientSecret = setting('sasl.oauthbearer.client.credentials.client.secret', 'clientSecret')
  if (tokenEndpointUrl === undefined || clientId === undefined || clientSecret === undefined) {
    throw invalidArgument(
      'sasl.mechanism=OAUTHBEARER requires sasl.oauthbearer.token.endpoint.url, sasl.oauthbearer.client.id and sasl.oauthbearer.client.secret (or clientId and clientSecret in sasl.jaas.config)',
    )
  }
  if (connection.loginPolicy !== 'trusted') connection.loginPolicy({ kind: 'oauth', tokenEndpointUrl })
  const listed = properties.take('sasl.oauthbearer.extensions')?.split(',').map(parseExtension) ?? []
  return oauthClientCredentials({
    tokenEndpointUrl,
    clientId,
    clientSecret,
    scope: setting('sasl.oauthbearer.scope', 'scope'),
    extensions: Object.fromEntries([...jaas.takeWithPrefix('extension_'), ...listed]),
    urlEncodeCredentials: properties.take('sasl.oauthbearer.header.urlencode')?.toLowerCase() === 'true',
    requestTimeoutMs: properties.takeMs('sasl.login.read.timeout.ms') || undefined,
    tls: await tokenEndpointTls(properties, jaas, connection),
  })
}

function parseExtension(pair: string): [string, string] {
  const [name = '', ...value] = pair.trim().split('=')
  return [name, value.join('=')]
}

/** Java has these settings as JAAS options, and librdkafka as `https.ca.*`. */
async function tokenEndpointTls(
  properties: PropertyReader,
  jaas: PropertyReader,
  { loginPolicy, tls }: Connection,
): Promise<TlsOptions> {
  const inherited = tls?.ca === undefined ? {} : { ca: withDefaultAuthorities(tls.ca) }
  // A path inside the JAAS entry would bypass the caller's checks. Left unread, such options are reported as errors.
  if (loginPolicy !== 'trusted') return inherited
  const librdkafka = new PropertyReader([
    ['ssl.ca.location', properties.take('https.ca.location') ?? ''],
    ['ssl.ca.pem', properties.take('https.ca.pem') ?? ''],
  ])
  return { ...inherited, ...(await loadTlsOptions(librdkafka)), ...(await loadTlsOptions(jaas)) }
}

function iamLogin(jaas: PropertyReader, { brokers, tls, loginPolicy, mskSigner }: Connection): SaslOptions {
  for (const name of UNUSED_IAM_OPTIONS) jaas.take(name)
  const profile = jaas.take('awsProfileName')
  const roleArn = jaas.take('awsRoleArn')
  if (loginPolicy !== 'trusted') {
    const identity = profile === undefined ? (roleArn ?? 'default') : `profile:${profile}`
    // Node also trusts the authorities in a PKCS12 key store.
    const verifiesBrokers =
      tls !== null && [tls.ca, tls.pfx, tls.checkServerIdentity, tls.rejectUnauthorized].every((x) => x === undefined)
    loginPolicy({ kind: 'iam', identity, brokers, verifiesBrokers })
  }
  if (mskSigner === undefined) {
    throw invalidArgument("MSK IAM requires the option `mskSigner: () => import('aws-msk-iam-sasl-signer-js')`")
  }
  const region = MSK_HOST.exec(brokers[0] ?? '')?.[1] ?? awsRegionFromEnvironment()
  if (region === undefined) {
    throw invalidArgument('cannot determine the AWS region for MSK IAM from bootstrap.servers: set AWS_REGION')
  }
  return mskIam({ signer: mskSigner, region, profile, roleArn, roleSessionName: jaas.take('awsRoleSessionName') })
}
