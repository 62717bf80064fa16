/** Converts the properties of Java's clients and of librdkafka to options of Ottla's client. */

import { parseProperties } from '@ottla/base'
import { stderrLogger } from '@ottla/io-node'
import { readConfigFile, redactResolvedValues, resolveReferences } from '@ottla/io-node/config-resolver'
import type { MskIamOptions } from './credentials/msk-iam.ts'
import type { KafkaOptions } from './kafka.ts'
import { invalidArgument, overrideProperty, PropertyReader } from './properties/reader.ts'
import { registryOptionsOf } from './properties/registry.ts'
import { type LoginContext, loadSaslOptions } from './properties/sasl.ts'
import { loadTlsOptions } from './properties/tls.ts'
import { checkUnapplied } from './properties/unapplied.ts'

export interface ClientPropertiesOptions {
  /** Properties that replace those of the file, such as `bootstrap.servers`. */
  readonly overrides?: Readonly<Record<string, string>>
  /** Required for MSK IAM: `() => import('aws-msk-iam-sasl-signer-js')`. */
  readonly mskSigner?: MskIamOptions['signer']
  /** Told about producer and consumer properties, which are not applied. Default: a warning on stderr. */
  readonly onWarning?: (message: string) => void
}

/** Later entries take precedence. */
const DURATION_PROPERTIES = [
  ['socket.timeout.ms', 'requestTimeoutMs'],
  ['request.timeout.ms', 'requestTimeoutMs'],
  ['socket.connection.setup.timeout.ms', 'connectTimeoutMs'],
  ['default.api.timeout.ms', 'callTimeoutMs'],
  ['metadata.max.age.ms', 'metadataMaxAgeMs'],
  ['connections.max.idle.ms', 'connectionsMaxIdleMs'],
] as const

/**
 * Reads a `client.properties` file for Java or librdkafka, and resolves to the options for `new Kafka()`: brokers, TLS,
 * SASL, timeouts and the Schema Registry. The file must be trusted, because it can name other files and URLs.
 *
 * Rejects with a KafkaError INVALID_ARGUMENT if a file is unreadable, or a property is unknown or invalid.
 */
export async function readClientProperties(path: string, options: ClientPropertiesOptions = {}): Promise<KafkaOptions> {
  const {
    overrides = {},
    mskSigner,
    onWarning = (message: string) => stderrLogger().log('warn', message, {}),
  } = options
  const text = await readConfigFile(path).catch((error: Error & { code?: string }) => {
    throw invalidArgument(error.code === undefined ? error.message : `cannot read ${path}: ${error.code}`)
  })
  const written = parseProperties(text)
  for (const [name, value] of Object.entries(overrides)) overrideProperty(written, name, value)
  let resolved = written
  try {
    resolved = await resolveReferences(written, {
      declarations: written,
      source: 'the settings',
      isTrusted: true,
      matches,
    })
    // A warning is not enough here: by default, consumers return the records of aborted transactions.
    if (resolved.get('isolation.level')?.trim().toLowerCase() === 'read_committed') {
      throw invalidArgument(
        "isolation.level cannot be applied: set `isolationLevel` on each consumer, and remove the property or override it with ''",
      )
    }
    const client = await kafkaOptionsOf(resolved, { loginPolicy: 'trusted', mskSigner, onWarning })
    return { ...client, registry: await registryOptionsOf(resolved, client.sasl) }
  } catch (error) {
    throw invalidArgument(`${path}: ${redactResolvedValues((error as Error).message, written, resolved)}`)
  }
}

/**
 * The application's owner writes both the pattern and the name, so RE2 is not worth its size here. In Unicode mode,
 * Java's own syntax is an error instead of meaning something else.
 */
function matches(pattern: string, name: string): boolean {
  if (pattern.includes('&&')) throw new Error('`allowlist.pattern` cannot intersect character classes (&&)')
  const { source, flags } = new RegExp(pattern.replace(/^\(\?i\)/, ''), pattern.startsWith('(?i)') ? 'iu' : 'u')
  return new RegExp(`^(?:${source})$`, flags).test(name)
}

/**
 * Converts the properties of the broker connection. It reads the files named by `ssl.*.location`, so callers
 * must vet untrusted paths. Throws a KafkaError INVALID_ARGUMENT, whose message contains no secret.
 */
export async function kafkaOptionsOf(
  given: ReadonlyMap<string, string>,
  context: LoginContext & Pick<ClientPropertiesOptions, 'onWarning'>,
): Promise<KafkaOptions> {
  const properties = new PropertyReader(given)
  const explicitProtocol = properties.take('security.protocol')?.toUpperCase()
  const protocol = explicitProtocol ?? 'PLAINTEXT'
  if (!/^(SASL_)?(PLAINTEXT|SSL)$/.test(protocol)) {
    throw invalidArgument(`security.protocol=${protocol}: expected PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL`)
  }
  const hasTls = protocol.endsWith('SSL')
  const brokers = brokersOf(properties, hasTls)
  const tls = await loadTlsOptions(properties, context.loginPolicy === 'trusted')
  const sasl = await loadSaslOptions(properties, { ...context, brokers, tls: hasTls ? tls : null })
  const clientId = properties.take('client.id')
  const durations = durationsOf(properties)
  const warning = checkUnapplied(properties.remaining)
  if (explicitProtocol === undefined && (sasl ?? tls.ca ?? tls.cert ?? tls.pfx) !== undefined) {
    throw invalidArgument(
      'the sasl.* and ssl.* properties would be ignored without security.protocol: set it to SASL_SSL, SSL or SASL_PLAINTEXT',
    )
  }
  if (protocol.startsWith('SASL_') && sasl === null) {
    throw invalidArgument(`security.protocol=${protocol} requires sasl.mechanism, sasl.username and sasl.password`)
  }
  if (warning !== null) context.onWarning?.(warning)
  return {
    brokers,
    ...(hasTls && { tls }),
    ...(protocol.startsWith('SASL_') && sasl !== null && { sasl }),
    ...(clientId !== undefined && { clientId }),
    ...durations,
  }
}

/** Whether the properties were written for these brokers, and their credentials may therefore be sent to them. */
export function matchesBrokers(properties: ReadonlyMap<string, string>, brokers: readonly string[]): boolean {
  const named = parseBootstrapServers(properties.get('bootstrap.servers') ?? '')
  return brokers.every((address) => named.includes(address))
}

function brokersOf(properties: PropertyReader, hasTls: boolean): string[] {
  const list = properties.take('bootstrap.servers') ?? ''
  if (!hasTls && /SSL:\/\//i.test(list)) {
    throw invalidArgument('bootstrap.servers names a TLS listener: set security.protocol to SSL or SASL_SSL')
  }
  return parseBootstrapServers(list)
}

/** Confluent Cloud prints its endpoints as `SASL_SSL://host:port`. */
function parseBootstrapServers(list: string): string[] {
  const addresses = list.split(/[\s,]+/).filter((address) => address !== '')
  return addresses.map((address) => address.replace(/^(SASL_)?(PLAINTEXT|SSL):\/\//i, ''))
}

function durationsOf(properties: PropertyReader): Partial<KafkaOptions> {
  const durations: { [Option in (typeof DURATION_PROPERTIES)[number][1]]?: number } = {}
  // Java disables the idle timeout with -1, and librdkafka with 0.
  if (/^(-1|0)$/.test(properties.remaining.get('connections.max.idle.ms')?.trim() ?? '')) {
    properties.take('connections.max.idle.ms')
    durations.connectionsMaxIdleMs = Infinity
  }
  for (const [name, option] of DURATION_PROPERTIES) {
    const ms = properties.takeMs(name)
    if (ms !== undefined) durations[option] = ms
  }
  return durations
}
