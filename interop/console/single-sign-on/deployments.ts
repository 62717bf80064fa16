// Two consoles with single sign-on: one built into an Ottla cluster, and `ottla console` for Apache Kafka.
import { mkdirSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs'
import { connect } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pipeline } from 'node:stream'
import { createServer } from 'node:tls'
import { currentBundle } from '../../../tools/command.mjs'
import { freePort } from '../../../tools/free-port.mjs'
import { certificatesDir } from '../../harness/cache.ts'
import { type Child, startChild, stopChild, until } from '../../harness/process.ts'
import { formatOttla } from '../../harness/targets/ottla.ts'
import { combinedProperties, propertiesText } from '../../harness/targets/properties.ts'
import { securedKafka, USER } from '../../harness/targets/secured.ts'
import { CLIENT_SECRET, type LoginProvider, startLoginProvider } from './provider.ts'

const SECURITY = 'org.apache.kafka.common.security'
const CLUSTER_ID = 'AAAAAAAAAAAAAAAAAAAAAQ'
const CA_FILE = join(certificatesDir, 'ca.pem')
const pem = readFileSync(join(certificatesDir, 'node.pem'))
const tls = { key: pem, cert: pem }
const dir = mkdtempSync(join(tmpdir(), 'interop-sso-'))
const command = join(await currentBundle(), 'command.js')

/** alice is a super user. The console's host is never the provider's, so that callbacks are cross-site. */
export interface Deployment {
  readonly url: string
  /** A listener with all permissions. */
  readonly bootstrap: string
  readonly provider: LoginProvider
  readonly output: () => string
}

type Properties = Record<string, string>

export async function startBuiltInConsole(stack: AsyncDisposableStack): Promise<Deployment> {
  const nodes = [await nodePorts(1), await nodePorts(2)] as const
  const [controller, registry, worker, sql] = [await freePort(), await freePort(), await freePort(), await freePort()]
  const url = `http://localhost:${nodes[0].http}`
  const provider = stack.adopt(await startLoginProvider(tls, [url], 'client_secret_post'), (started) => started.close())
  const env = {
    OTTLA_REGISTRY: `http://127.0.0.1:${registry}`,
    OTTLA_CONNECT: `http://127.0.0.1:${worker}`,
    OTTLA_SQL: `http://127.0.0.1:${sql}`,
  }
  const children: Child[] = []
  for (const { id, plain, sasl, http } of nodes) {
    const listeners = `PLAINTEXT://127.0.0.1:${plain},SASL://127.0.0.1:${sasl}`
    const properties = combinedProperties(plain, controller, join(dir, `data-${id}`), {
      ...brokerProperties(provider),
      ...oidcProperties('ottla.console', provider, url),
      'node.id': id,
      'process.roles': id === 1 ? 'broker,controller' : 'broker',
      listeners: id === 1 ? `${listeners},CONTROLLER://127.0.0.1:${controller}` : listeners,
      'advertised.listeners': listeners,
      'listener.security.protocol.map': 'CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,SASL:SASL_SSL',
      'ssl.keystore.type': 'PEM',
      'ssl.keystore.location': join(certificatesDir, 'node.pem'),
      ...truststoreProperties(CA_FILE),
      // alice uses both her password and single sign-on.
      'ottla.oauthbearer.deny.local.users': 'false',
      'ottla.http.address': `127.0.0.1:${http}`,
      'ottla.console.oidc.resource': 'urn:kafka',
      'ottla.console.oidc.client.id': 'confidential',
      'ottla.console.oidc.client.secret.file': write('secret', `${CLIENT_SECRET}\n`),
    })
    const file = write(`server-${id}.properties`, properties)
    await formatOttla(file, CLUSTER_ID, id === 1 ? ['--standalone'] : [])
    children.push(await serve(stack, http, ['start', '-c', file], env))
  }
  const client = write('client.properties', propertiesText(clientProperties(`127.0.0.1:${nodes[0].sasl}`, CA_FILE)))
  for (const [port, ...args] of [
    [registry, 'registry'],
    [worker, 'connect', 'start'],
    [sql, 'sql', 'server'],
  ] as const) {
    children.push(await serve(stack, port, [...args, '--config', client, `--port=${port}`], env))
  }
  const output = (): string => children.map((child) => child.output()).join('')
  return { url, bootstrap: `127.0.0.1:${nodes[0].plain}`, provider, output }
}

/** Runs behind a TLS proxy, with the clusters `prod` and `misconfigured`, whose tokens have the wrong audience. */
export async function startStandaloneConsole(stack: AsyncDisposableStack): Promise<Deployment> {
  const [port, proxyPort] = [await freePort(), await freePort()]
  const origin = `https://console.localhost:${proxyPort}`
  const urls = [`${origin}/clusters/prod`, `${origin}/clusters/misconfigured`] as const
  const provider = stack.adopt(await startLoginProvider(tls, urls, 'client_secret_basic'), (started) => started.close())
  process.env['JAVA_TOOL_OPTIONS'] = `-Dorg.apache.kafka.sasl.oauthbearer.allowed.urls=${provider.jwksUrl}`
  const kafka = await securedKafka('4.4.0', {
    settings: {
      ...brokerProperties(provider),
      'listener.security.protocol.map': 'CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,SASL:SASL_SSL,TLS:SSL',
    },
  })
  stack.defer(() => kafka.target.kill())
  const oidc = oidcProperties('console', provider, origin)
  const caFile = write('kafka-ca.pem', kafka.ca)
  const profiles = {
    // The super user's password in this profile must not give other users its permissions.
    prod: {
      ...oidc,
      ...clientProperties(kafka.sasl, caFile),
      'console.oidc.client.id': 'confidential',
      'console.oidc.client.secret.file': write('secret', CLIENT_SECRET),
      'console.oidc.audience': 'kafka',
      'console.oidc.user.claim': 'username',
    },
    misconfigured: {
      ...oidc,
      'bootstrap.servers': kafka.sasl,
      'security.protocol': 'SASL_SSL',
      ...truststoreProperties(caFile),
      'console.oidc.client.id': 'public',
      'console.oidc.resource': 'urn:billing',
    },
  }
  mkdirSync(join(dir, 'ottla'))
  write('ottla/profiles.json', JSON.stringify({ current: null, profiles }))
  const child = await serve(stack, port, ['console', '--profile=prod', '--profile=misconfigured', `--port=${port}`])
  const proxy = createServer(tls, (socket) => pipeline(socket, connect(port, '127.0.0.1'), socket, () => {}))
  proxy.listen(proxyPort, '127.0.0.1')
  stack.defer(() => void proxy.close())
  return { url: urls[0], bootstrap: kafka.plain, provider, output: () => child.output() }
}

async function nodePorts(id: number) {
  return { id, plain: await freePort(), sasl: await freePort(), http: await freePort() }
}

function brokerProperties({ url, jwksUrl }: LoginProvider): Properties {
  const oauth = 'listener.name.sasl.oauthbearer.sasl'
  return {
    'sasl.enabled.mechanisms': 'PLAIN,OAUTHBEARER',
    'listener.name.sasl.plain.sasl.jaas.config': `${SECURITY}.plain.PlainLoginModule required user_alice="${USER.password}";`,
    [`${oauth}.jaas.config`]: `${SECURITY}.oauthbearer.OAuthBearerLoginModule required;`,
    [`${oauth}.server.callback.handler.class`]: `${SECURITY}.oauthbearer.OAuthBearerValidatorCallbackHandler`,
    [`${oauth}.oauthbearer.jwks.endpoint.url`]: jwksUrl,
    'sasl.oauthbearer.expected.issuer': url,
    'sasl.oauthbearer.expected.audience': 'kafka',
    'sasl.oauthbearer.sub.claim.name': 'username',
    'sasl.oauthbearer.clock.skew.seconds': '5',
    'listener.name.sasl.connections.max.reauth.ms': '3600000',
    'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
    'allow.everyone.if.no.acl.found': 'false',
    'super.users': 'User:ANONYMOUS;User:alice',
    'broker.session.timeout.ms': '18000',
  }
}

function oidcProperties(prefix: string, provider: LoginProvider, publicUrl: string): Properties {
  return {
    [`${prefix}.oidc.issuer`]: provider.url,
    [`${prefix}.oidc.public.url`]: publicUrl,
    [`${prefix}.oidc.scope`]: 'kafka',
  }
}

function truststoreProperties(caFile: string): Properties {
  return { 'ssl.truststore.type': 'PEM', 'ssl.truststore.location': caFile }
}

function clientProperties(bootstrap: string, caFile: string): Properties {
  return {
    'bootstrap.servers': bootstrap,
    'security.protocol': 'SASL_SSL',
    ...truststoreProperties(caFile),
    'sasl.mechanism': 'PLAIN',
    'sasl.username': USER.username,
    'sasl.password': USER.password,
  }
}

function write(name: string, text: string): string {
  writeFileSync(join(dir, name), text)
  return join(dir, name)
}

async function serve(stack: AsyncDisposableStack, port: number, args: string[], env: Properties = {}): Promise<Child> {
  const fullEnv = { ...env, NODE_EXTRA_CA_CERTS: CA_FILE, XDG_CONFIG_HOME: dir }
  const child = startChild(process.execPath, [command, ...args], fullEnv, dir)
  stack.defer(async () => {
    await stopChild(child)
  })
  const isReady = async (): Promise<true | undefined> => {
    if (child.ended()) throw new Error(child.output())
    return (await fetch(`http://127.0.0.1:${port}/readyz`).catch(() => null))?.ok || undefined
  }
  await until(`ottla ${args[0]} is ready`, 120_000, isReady, () => child.output())
  return child
}
