/** Validates the `tls` and `sasl` options. */
import { type OptionRule, type OptionRules, option, type SaslOptions } from '@ottla/base'
import type { ConnectionOptions } from '@ottla/io-node'
import { checkOptions } from './check-options.ts'
import type { ClientCredentialsOptions } from './credentials/client-credentials.ts'
import type { MskIamOptions } from './credentials/msk-iam.ts'
import { invalidArgument } from './properties/reader.ts'

const BYTES_RULE: OptionRule = { expected: 'a Buffer', accepts: (value) => ArrayBuffer.isView(value) }
const PEM_RULE = option.anyOf(option.string, BYTES_RULE, option.array)

/** Options that `tls.connect` takes, although Node's type declarations omit them. */
const UNDECLARED_TLS_OPTIONS = {
  autoSelectFamily: option.boolean,
  autoSelectFamilyAttemptTimeout: option.number,
  family: option.number,
  highWaterMark: option.number,
  hints: option.number,
  keepAlive: option.boolean,
  keepAliveInitialDelay: option.number,
  localAddress: option.string,
  localPort: option.number,
  noDelay: option.boolean,
  requestOCSP: option.boolean,
}

export const TLS_OPTIONS: OptionRules<ConnectionOptions> = {
  ca: option.knownAs(PEM_RULE, 'ca*', 'ssl.ca*', 'truststore*', 'ssl.truststore*'),
  cert: option.knownAs(PEM_RULE, 'cert*', 'ssl.certificate*'),
  passphrase: option.knownAs(option.string, 'password', 'key.password', 'ssl.key.password'),
  key: option.knownAs(PEM_RULE, 'key*', 'ssl.key*', 'privateKey'),
  pfx: PEM_RULE,
  crl: PEM_RULE,
  servername: option.string,
  rejectUnauthorized: option.knownAs(option.boolean, 'verify', 'insecure*', 'enable.ssl.certificate.verification'),
  checkServerIdentity: option.knownAs(option.function, 'ssl.endpoint.identification.algorithm'),
  minVersion: option.string,
  maxVersion: option.string,
  ciphers: option.string,
  ALPNCallback: option.function,
  ALPNProtocols: option.anyOf(option.array, BYTES_RULE),
  SNICallback: option.function,
  allowPartialTrustChain: option.boolean,
  certificateCompression: option.array,
  clientCertEngine: option.string,
  dhparam: PEM_RULE,
  ecdhCurve: option.string,
  enableTrace: option.boolean,
  honorCipherOrder: option.boolean,
  host: option.string,
  lookup: option.function,
  minDHSize: option.number,
  path: option.string,
  port: option.number,
  privateKeyEngine: option.string,
  privateKeyIdentifier: option.string,
  pskCallback: option.function,
  requestCert: option.boolean,
  secureContext: option.object,
  secureOptions: option.number,
  secureProtocol: option.string,
  session: BYTES_RULE,
  sessionIdContext: option.string,
  sessionTimeout: option.number,
  sigalgs: option.string,
  socket: option.object,
  ticketKeys: BYTES_RULE,
  timeout: option.number,
  ...UNDECLARED_TLS_OPTIONS,
}

const PLAIN_OPTIONS = {
  mechanism: option.string,
  username: option.knownAs(option.required(option.string), 'user', 'sasl.username'),
  password: option.knownAs(option.required(option.string), 'pass', 'sasl.password'),
}
const SCRAM_OPTIONS = { ...PLAIN_OPTIONS, delegationToken: option.knownAs(option.boolean, 'tokenauth') }

const SASL_OPTIONS: { readonly [Options in SaslOptions as Options['mechanism']]: OptionRules<Options> } = {
  plain: PLAIN_OPTIONS,
  'scram-sha-256': SCRAM_OPTIONS,
  'scram-sha-512': SCRAM_OPTIONS,
  oauthbearer: { mechanism: option.string, token: option.knownAs(option.required(option.function), 'oauthBearer*') },
  custom: {
    mechanism: option.string,
    name: option.required(option.string),
    exchange: option.knownAs(option.required(option.function), 'authenticationProvider'),
  },
}

/** Throws a KafkaError INVALID_ARGUMENT. The mechanism determines which other options exist. */
export function checkSaslOptions(sasl: SaslOptions): void {
  const { mechanism } = sasl
  checkOptions('`sasl`', { mechanism }, { mechanism: option.required(option.oneOf(...Object.keys(SASL_OPTIONS))) })
  checkOptions('`sasl`', sasl, SASL_OPTIONS[mechanism])
}

const CLIENT_CREDENTIALS_OPTIONS: OptionRules<ClientCredentialsOptions> = {
  tokenEndpointUrl: option.required(option.string),
  clientId: option.required(option.string),
  clientSecret: option.required(option.string),
  scope: option.string,
  extensions: option.object,
  urlEncodeCredentials: option.boolean,
  tls: option.object,
  requestTimeoutMs: option.number,
}

/** Throws a KafkaError INVALID_ARGUMENT. */
export function checkClientCredentialsOptions(options: ClientCredentialsOptions): void {
  checkOptions('`oauthClientCredentials`', options, CLIENT_CREDENTIALS_OPTIONS)
  checkOptions('`tls`', options.tls ?? {}, TLS_OPTIONS)
  const { tokenEndpointUrl, extensions = {} } = options
  if (!/^https?:\/\//i.test(tokenEndpointUrl) || !URL.canParse(tokenEndpointUrl)) {
    throw invalidArgument('the OAuth token endpoint must be a URL that begins with https:// or http://')
  }
  // The syntax of RFC 7628, which reserves `auth` for the token.
  for (const [name, value] of Object.entries(extensions)) {
    if (name !== 'auth' && /^[A-Za-z]+$/.test(name) && /^[ -~]+$/.test(value)) continue
    throw invalidArgument('a SASL extension requires an alphabetic name other than "auth", and a printable ASCII value')
  }
}

const MSK_IAM_OPTIONS: OptionRules<MskIamOptions> = {
  signer: option.required(option.function),
  region: option.required(option.string),
  profile: option.knownAs(option.string, 'awsProfileName'),
  roleArn: option.knownAs(option.string, 'awsRoleArn'),
  roleSessionName: option.knownAs(option.string, 'awsRoleSessionName'),
}

/** Throws a KafkaError INVALID_ARGUMENT. */
export function checkMskIamOptions(options: MskIamOptions): void {
  checkOptions('`mskIam`', options, MSK_IAM_OPTIONS)
  if (!/^[a-z\d-]+$/.test(options.region)) throw invalidArgument('the AWS region must be a name such as eu-west-1')
  if (options.profile !== undefined && (options.roleArn ?? options.roleSessionName) !== undefined) {
    throw invalidArgument(
      'an AWS profile cannot be combined with a role: set role_arn and role_session_name in the profile',
    )
  }
}
