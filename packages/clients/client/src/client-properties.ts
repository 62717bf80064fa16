/** Converts the properties of Java's clients and of librdkafka to options of Ottla's client. */

import type { SaslOptions } from '@ottla/base'
import { delegationTokenOption, parseJaas, unsupportedJaas } from '@ottla/net'
import { KafkaError } from './errors.ts'
import type { KafkaOptions } from './kafka.ts'

/** Resolves to the file's content, decoded as latin1. */
type ReadFile = (path: string) => Promise<string>

/** Properties with two names. The functions below use the second name, which is Java's. */
const ALIASES: Readonly<Record<string, string>> = {
  'metadata.broker.list': 'bootstrap.servers',
  brokers: 'bootstrap.servers',
  'sasl.mechanisms': 'sasl.mechanism',
  'ssl.ca.location': 'ssl.truststore.location',
  'ssl.ca.pem': 'ssl.truststore.certificates',
  'ssl.certificate.location': 'ssl.keystore.location',
  'ssl.certificate.pem': 'ssl.keystore.certificate.chain',
  'ssl.key.pem': 'ssl.keystore.key',
}

/** Customary properties that can be ignored without affecting security or durability. */
const IGNORABLE_PROPERTIES =
  /^(ssl\.(truststore|keystore)\.type|ssl\.(protocol|client\.auth)|client\.dns\.lookup|session\.timeout\.ms|config\.providers(\..*)?|group\.id|(key|value)\.(de)?serializer|auto\..*|enable\.auto.*)$/

/**
 * Throws a KafkaError INVALID_ARGUMENT for a property that the client does not support. Its message has no password.
 */
export async function kafkaOptionsOf(
  properties: ReadonlyMap<string, string>,
  readFile: ReadFile,
): Promise<KafkaOptions> {
  const keys = new Map(Array.from(properties, ([key, value]) => [ALIASES[key] ?? key, value]))
  const take = (key: string): string | undefined => {
    const value = keys.get(key)
    keys.delete(key)
    return value === '' ? undefined : value
  }
  const protocol = (take('security.protocol') ?? 'PLAINTEXT').toUpperCase()
  if (!/^(SASL_)?(PLAINTEXT|SSL)$/.test(protocol)) {
    throw invalid(`security.protocol=${protocol}: write PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL`)
  }
  const tls = await tlsOf(take, readFile)
  const sasl = saslOf(take)
  const clientId = take('client.id')
  const requestTimeoutMs = take('request.timeout.ms') ?? take('socket.timeout.ms')
  const brokers = (take('bootstrap.servers') ?? '').split(',').filter((address) => address !== '')
  // Producers already wait for all in-sync replicas by default.
  if (/^(all|-1)$/.test(keys.get('acks')?.trim() ?? '')) take('acks')
  const unknown = [...keys.keys()].filter((key) => !IGNORABLE_PROPERTIES.test(key))
  if (unknown.length > 0) {
    throw invalid(`ottla does not know the client property ${unknown.join(', ')}. Remove it, or check its name`)
  }
  if (!properties.get('security.protocol') && (sasl !== null || tls.ca !== undefined || tls.cert !== undefined)) {
    throw invalid(
      'the sasl.* and ssl.* properties would be ignored without security.protocol: set it to SASL_SSL, SSL or SASL_PLAINTEXT',
    )
  }
  if (protocol.startsWith('SASL_') && sasl === null) {
    throw invalid(`security.protocol=${protocol} needs sasl.mechanism, sasl.username and sasl.password`)
  }
  return {
    brokers,
    ...(protocol.endsWith('SSL') ? { tls } : {}),
    ...(protocol.startsWith('SASL_') && sasl !== null ? { sasl } : {}),
    ...(clientId === undefined ? {} : { clientId }),
    ...(requestTimeoutMs === undefined ? {} : { requestTimeoutMs: Number(requestTimeoutMs) }),
  }
}

type TakeProperty = (key: string) => string | undefined

async function tlsOf(take: TakeProperty, readFile: ReadFile): Promise<Extract<KafkaOptions['tls'], object>> {
  const ca = take('ssl.truststore.certificates') ?? (await pemFile('ssl.truststore.location', take, readFile))
  take('ssl.truststore.password')
  const store = await pemFile('ssl.keystore.location', take, readFile)
  const cert = take('ssl.keystore.certificate.chain') ?? store
  const key = take('ssl.keystore.key') ?? (await pemFile('ssl.key.location', take, readFile)) ?? store
  const storePassword = take('ssl.keystore.password')
  const passphrase = take('ssl.key.password') ?? storePassword
  const checksName = take('ssl.endpoint.identification.algorithm') !== 'none'
  const checksCertificate = take('enable.ssl.certificate.verification') !== 'false'
  return {
    ...(ca === undefined ? {} : { ca }),
    ...(cert === undefined ? {} : { cert }),
    ...(key === undefined ? {} : { key }),
    ...(passphrase === undefined ? {} : { passphrase }),
    ...(checksName ? {} : { checkServerIdentity: () => undefined }),
    ...(checksCertificate ? {} : { rejectUnauthorized: false }),
  }
}

async function pemFile(key: string, take: TakeProperty, readFile: ReadFile): Promise<string | undefined> {
  const file = take(key)
  if (file === undefined) return undefined
  const text = await readFile(file).catch((error: { code?: string }) => {
    throw invalid(`${key}=${file} cannot be read: ${error.code}`)
  })
  if (text.includes('-----BEGIN')) return text
  const how = `keytool -importkeystore -srckeystore ${file} -destkeystore store.p12 -deststoretype pkcs12, then openssl pkcs12 -in store.p12 -out store.pem`
  throw invalid(`${key}=${file} is not a PEM file. Convert it: ${how}`)
}

/** Java's clients have user name and password in `sasl.jaas.config`. librdkafka has a property for each. */
function saslOf(take: TakeProperty): SaslOptions | null {
  const entry = take('sasl.jaas.config')
  const jaas = entry === undefined ? undefined : parseJaas(entry)
  if (jaas === null) {
    // The message omits the value, which contains the password.
    const syntax = 'MODULE required username="NAME" password="PASSWORD";'
    throw invalid(`sasl.jaas.config is malformed: write ${syntax} with the semicolon`)
  }
  const unsupported = unsupportedJaas(entry ?? '')
  if (unsupported !== null) throw invalid(`sasl.jaas.config ${unsupported}`)
  const mechanism = take('sasl.mechanism')?.toLowerCase()
  const username = take('sasl.username') ?? jaas?.get('username')
  const password = take('sasl.password') ?? jaas?.get('password')
  if (mechanism === undefined && username === undefined) return null
  if (mechanism !== 'plain' && mechanism !== 'scram-sha-256' && mechanism !== 'scram-sha-512') {
    throw invalid(`sasl.mechanism=${mechanism ?? ''}: write PLAIN, SCRAM-SHA-256 or SCRAM-SHA-512`)
  }
  if (username === undefined || password === undefined) {
    throw invalid(`sasl.mechanism=${mechanism} needs sasl.username and sasl.password`)
  }
  return { mechanism, username, password, ...delegationTokenOption(jaas) }
}

function invalid(message: string): KafkaError {
  return new KafkaError('INVALID_ARGUMENT', message)
}
