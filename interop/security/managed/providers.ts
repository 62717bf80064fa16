// One Apache Kafka broker with a listener for each emulated provider.
import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { freePort } from '../../../tools/free-port.mjs'
import { version } from '../../harness/options.ts'
import { outsideStart, startChild } from '../../harness/process.ts'
import { formatKafka, startKafka } from '../../harness/targets/kafka.ts'
import { combinedProperties } from '../../harness/targets/properties.ts'
import { BASIC_APIS, isSignedWith, startFront } from './front.ts'
import { type IdentityProvider, startIdentityProvider } from './identity-provider.ts'

const PROTOCOLS = {
  PLAINTEXT: 'PLAINTEXT',
  CONTROLLER: 'PLAINTEXT',
  SASL: 'SASL_SSL',
  MTLS: 'SSL',
  MSK: 'PLAINTEXT',
  HUBS: 'PLAINTEXT',
}
const CONNECTION_STRING = 'Endpoint=sb://shop.servicebus.windows.net/;SharedAccessKeyName=app;SharedAccessKey=KEY='
const SECURITY = 'org.apache.kafka.common.security'

export type Listener = keyof typeof PROTOCOLS
type Ports = Record<Listener, number>

export interface Providers {
  /** Has the certificates and stores that the guides name. */
  readonly dir: string
  readonly issuer: IdentityProvider
  readonly addressOf: (listener: Listener) => string
  stop(): Promise<void>
}

/** Also sets the environment that child processes need: the trusted authority and the AWS credentials. */
export async function startProviders(): Promise<Providers> {
  const dir = mkdtempSync(join(tmpdir(), 'interop-managed-'))
  await writeCredentials(dir)
  const tls = { key: readFileSync(join(dir, 'public.key')), cert: readFileSync(join(dir, 'public.cert')) }
  const issuer = await startIdentityProvider(tls)
  for (const name of Object.keys(process.env)) {
    if (name.startsWith('AWS_')) delete process.env[name]
  }
  Object.assign(process.env, {
    JAVA_TOOL_OPTIONS: `-Dorg.apache.kafka.sasl.oauthbearer.allowed.urls=${issuer.jwksUrl}`,
    NODE_EXTRA_CA_CERTS: join(dir, 'public.cert'),
    XDG_CONFIG_HOME: dir,
    AWS_REGION: 'eu-west-1',
    AWS_CONFIG_FILE: join(dir, 'aws-config'),
    AWS_SHARED_CREDENTIALS_FILE: join(dir, 'aws-credentials'),
    AWS_EC2_METADATA_DISABLED: 'true',
  })
  const ports = {} as Ports
  for (const listener of Object.keys(PROTOCOLS) as Listener[]) ports[listener] = await freePort()
  const advertised = { ...ports, MSK: await freePort(), HUBS: await freePort() }
  const msk = startFront(tls, {
    port: advertised.MSK,
    brokerPort: ports.MSK,
    apis: { ...BASIC_APIS, 1: [4, 12], 3: [0, 12], 23: [2, 4] },
    accepts: (mechanism, message) => mechanism === 'OAUTHBEARER' && isSignedWith(message, 'eu-west-1', 'AWS_SECRET'),
  })
  const hubs = startFront(tls, {
    port: advertised.HUBS,
    brokerPort: ports.HUBS,
    apis: BASIC_APIS,
    accepts: (mechanism, message) => mechanism === 'PLAIN' && message === `\0$ConnectionString\0${CONNECTION_STRING}`,
  })
  const addressOf = (listener: Listener): string => `127.0.0.1:${advertised[listener]}`
  const file = join(dir, 'server.properties')
  writeFileSync(file, brokerProperties(dir, ports, advertised, issuer))
  await formatKafka(version, file, 'AAAAAAAAAAAAAAAAAAAAAQ')
  const kafka = await outsideStart(startKafka(version, dir, file, addressOf('PLAINTEXT')))
  const stop = async (): Promise<void> => {
    await kafka.stop()
    for (const server of [msk, hubs, issuer]) server.close()
  }
  return { dir, issuer, addressOf, stop }
}

/** `public.cert` stands for a public authority. Clients trust `ca.pem` only through their properties. */
async function writeCredentials(dir: string): Promise<void> {
  const selfSigned = 'openssl req -x509 -newkey rsa:2048 -nodes -days 2 -addext subjectAltName=IP:127.0.0.1'
  const script = `
    ${selfSigned} -subj /CN=public -keyout public.key -out public.cert
    ${selfSigned} -subj /CN=project -keyout ca.key -out ca.pem
    ${selfSigned} -subj /CN=service -keyout service.key -out service.cert
    cat public.key public.cert > public.pem
    cat ca.key ca.pem > project.pem
    openssl pkcs12 -export -inkey service.key -in service.cert -out client.keystore.p12 -passout pass:STORE_PASSWORD
    keytool -import -noprompt -file ca.pem -keystore client.truststore.jks -storepass STORE_PASSWORD`
  const shell = startChild('sh', ['-ec', script], {}, dir)
  if ((await shell.exited) !== 0) throw new Error(shell.output())
  const profiles = Object.entries({ default: 'AWS_SECRET', shop: 'AWS_SECRET', stranger: 'WRONG_SECRET' })
  const sections = profiles.map(([name, secret]) => `[${name}]\naws_access_key_id=KEY\naws_secret_access_key=${secret}`)
  writeFileSync(join(dir, 'aws-credentials'), sections.join('\n'))
}

function brokerProperties(dir: string, ports: Ports, advertised: Ports, issuer: IdentityProvider): string {
  const list = (values: object, separator: string): string =>
    Object.entries(values)
      .map((entry) => entry.join(separator))
      .join(',')
  const oauth = 'listener.name.sasl.oauthbearer.sasl'
  return combinedProperties(ports.PLAINTEXT, ports.CONTROLLER, join(dir, 'logs'), {
    listeners: list(ports, '://127.0.0.1:'),
    'advertised.listeners': list(advertised, '://127.0.0.1:'),
    'listener.security.protocol.map': list(PROTOCOLS, ':'),
    'broker.session.timeout.ms': 9000,
    'ssl.keystore.type': 'PEM',
    'ssl.keystore.location': join(dir, 'public.pem'),
    'listener.name.mtls.ssl.keystore.location': join(dir, 'project.pem'),
    'listener.name.mtls.ssl.client.auth': 'required',
    'listener.name.mtls.ssl.truststore.type': 'PEM',
    'listener.name.mtls.ssl.truststore.location': join(dir, 'service.cert'),
    'sasl.enabled.mechanisms': 'PLAIN,OAUTHBEARER',
    'listener.name.sasl.plain.sasl.jaas.config': `${SECURITY}.plain.PlainLoginModule required user_API_KEY="API_SECRET" user_REGISTRY_KEY="REGISTRY_SECRET";`,
    [`${oauth}.jaas.config`]: `${SECURITY}.oauthbearer.OAuthBearerLoginModule required;`,
    [`${oauth}.server.callback.handler.class`]: `${SECURITY}.oauthbearer.OAuthBearerValidatorCallbackHandler`,
    [`${oauth}.oauthbearer.jwks.endpoint.url`]: issuer.jwksUrl,
    'sasl.oauthbearer.expected.issuer': issuer.url,
    'sasl.oauthbearer.expected.audience': 'kafka',
    'sasl.oauthbearer.clock.skew.seconds': 1,
    // Makes sessions end with their tokens (KIP-368).
    'connections.max.reauth.ms': 3_600_000,
  })
}
