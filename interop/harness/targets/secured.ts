// Apache Kafka and Ottla with TLS, SASL, an authorizer and two log directories. Both get the same settings.
import { mkdirSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { freePort } from '../../../tools/free-port.mjs'
import { outsideStart, runCommand } from '../process.ts'
import { formatKafka, type KafkaVersion, startKafka } from './kafka.ts'
import { formatOttla, startOttla } from './ottla.ts'
import { combinedProperties } from './properties.ts'
import type { Target } from './target.ts'

export const USER = { username: 'alice', password: 'alice-secret' }
/** Sessions of SASL end after this time. */
export const SESSION_MS = 2000

export interface SecuredServer {
  readonly target: Target
  /** The addresses of the listeners. `plain` has no security. */
  readonly plain: string
  readonly sasl: string
  readonly tls: string
  /** The certificate that the broker shows. */
  readonly ca: string
  readonly logDirs: readonly string[]
}

async function certificate(dir: string): Promise<string> {
  const subject = ['-subj', '/CN=localhost', '-addext', 'subjectAltName=DNS:localhost,IP:127.0.0.1']
  const files = ['-keyout', join(dir, 'key.pem'), '-out', join(dir, 'cert.pem')]
  const request = ['req', '-x509', '-newkey', 'rsa:2048', '-nodes', '-days', '2', ...subject, ...files]
  const made = await runCommand('openssl', request)
  if (made.code !== 0) throw new Error(`openssl: ${made.stderr}`)
  const cert = readFileSync(join(dir, 'cert.pem'), 'utf8')
  writeFileSync(join(dir, 'store.pem'), `${readFileSync(join(dir, 'key.pem'), 'utf8')}${cert}`)
  return cert
}

function jaas(mechanism: string, module: string): [string, string] {
  const key = `listener.name.sasl.${mechanism}.sasl.jaas.config`
  return [key, `org.apache.kafka.common.security.${module} required`]
}

interface More {
  readonly settings?: Readonly<Record<string, string>>
  readonly scram?: readonly string[]
}

/** Formats the directories, and starts a server. */
type Starter = (dir: string, properties: string, bootstrap: string, format: readonly string[]) => Promise<Target>

const CLUSTER = 'AAAAAAAAAAAAAAAAAAAAAQ'

/** Starts it on free ports with a temporary directory. Everybody may do everything until an ACL says otherwise. */
export async function securedKafka(version: KafkaVersion, more: More = {}): Promise<SecuredServer> {
  return await secured(more, async (dir, file, at, format) => {
    await formatKafka(version, file, CLUSTER, { format })
    return await outsideStart(startKafka(version, dir, file, at))
  })
}

/** Starts Ottla in the same way. */
export async function securedOttla(more: More = {}): Promise<SecuredServer> {
  return await secured(more, async (dir, file, at, format) => {
    await formatOttla(file, CLUSTER, ['--standalone', ...format])
    return await startOttla(dir, file, at)
  })
}

async function secured(more: More, start: Starter): Promise<SecuredServer> {
  const dir = mkdtempSync(join(tmpdir(), 'interop-secured-'))
  const ca = await certificate(dir)
  const ports = { plain: await freePort(), sasl: await freePort(), tls: await freePort(), controller: await freePort() }
  const logDirs = ['logs-1', 'logs-2'].map((name) => join(dir, name))
  for (const logDir of logDirs) mkdirSync(logDir)
  const listeners = [
    `PLAINTEXT://127.0.0.1:${ports.plain}`,
    `SASL://127.0.0.1:${ports.sasl}`,
    `TLS://127.0.0.1:${ports.tls}`,
  ].join(',')
  const [plain, scram256, scram512, bearer] = [
    jaas('plain', 'plain.PlainLoginModule'),
    jaas('scram-sha-256', 'scram.ScramLoginModule'),
    jaas('scram-sha-512', 'scram.ScramLoginModule'),
    jaas('oauthbearer', 'oauthbearer.OAuthBearerLoginModule'),
  ]
  const settings = {
    listeners: `${listeners},CONTROLLER://127.0.0.1:${ports.controller}`,
    'advertised.listeners': listeners.replaceAll('127.0.0.1', 'localhost'),
    'listener.security.protocol.map': 'CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,SASL:SASL_PLAINTEXT,TLS:SSL',
    'sasl.enabled.mechanisms': 'PLAIN,SCRAM-SHA-256,SCRAM-SHA-512,OAUTHBEARER',
    [plain![0]]: `${plain![1]} user_alice="${USER.password}";`,
    [scram256![0]]: `${scram256![1]};`,
    [scram512![0]]: `${scram512![1]};`,
    [bearer![0]]: `${bearer![1]} unsecuredLoginStringClaim_sub="broker";`,
    'listener.name.sasl.oauthbearer.sasl.server.callback.handler.class':
      'org.apache.kafka.common.security.oauthbearer.internals.unsecured.OAuthBearerUnsecuredValidatorCallbackHandler',
    'listener.name.sasl.connections.max.reauth.ms': SESSION_MS,
    'ssl.keystore.type': 'PEM',
    'ssl.keystore.location': join(dir, 'store.pem'),
    'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
    'allow.everyone.if.no.acl.found': 'true',
    'super.users': 'User:ANONYMOUS;User:alice',
    'delegation.token.secret.key': 'a secret of the brokers',
    ...more.settings,
  }
  const file = join(dir, 'server.properties')
  writeFileSync(file, combinedProperties(ports.plain, ports.controller, logDirs.join(','), settings))
  const alice = `[name=${USER.username},password=${USER.password}]`
  const scram = [`SCRAM-SHA-256=${alice}`, `SCRAM-SHA-512=${alice}`, ...(more.scram ?? [])]
  const format = scram.flatMap((user) => ['--add-scram', user])
  const target = await start(dir, file, `127.0.0.1:${ports.plain}`, format)
  const at = (port: number): string => `localhost:${port}`
  return { target, plain: at(ports.plain), sasl: at(ports.sasl), tls: at(ports.tls), ca, logDirs }
}
