/**
 * Turns the environment variables of the container image `apache/kafka` into the lines of a server.properties.
 * KAFKA_LOG_DIRS becomes `log.dirs`, two underscores become one, and three become a hyphen.
 */

import { configReferencesIn } from '@ottla/base'
import { CliError } from '@ottla/host/process'
import { isBrokerKey } from '@ottla/metadata'

export type Environment = Readonly<Record<string, string | undefined>>

/** Returns the text of a file in the directory for secrets. */
type ReadSecret = (name: string) => string

export const SECRETS_DIR = '/etc/kafka/secrets'

/** Variables for the JVM and Kafka's scripts, which are not broker configs. */
const NON_CONFIG_VARIABLES: ReadonlySet<string> = new Set([
  'KAFKA_VERSION',
  'KAFKA_HEAP_OPTS',
  'KAFKA_OPTS',
  'KAFKA_JMX_OPTS',
  'KAFKA_JMX_PORT',
  'KAFKA_JMX_HOSTNAME',
  'KAFKA_JVM_PERFORMANCE_OPTS',
  'KAFKA_GC_LOG_OPTS',
  'KAFKA_LOG4J_OPTS',
  'KAFKA_LOG4J_ROOT_LOGLEVEL',
  'KAFKA_LOG4J_LOGGERS',
  'KAFKA_TOOLS_LOG4J_LOGLEVEL',
])

/**
 * If the user gives no settings at all, the container is a cluster of one node, which clients on the same machine can
 * use.
 */
const SINGLE_NODE: readonly (readonly [string, string])[] = [
  ['process.roles', 'broker,controller'],
  ['node.id', '1'],
  ['controller.quorum.voters', '1@localhost:9093'],
  ['controller.listener.names', 'CONTROLLER'],
  ['listeners', 'PLAINTEXT://:9092,CONTROLLER://:9093'],
  ['advertised.listeners', 'PLAINTEXT://localhost:9092'],
  ['log.dirs', '/tmp/kraft-combined-logs'],
  ['offsets.topic.replication.factor', '1'],
  ['transaction.state.log.replication.factor', '1'],
  ['transaction.state.log.min.isr', '1'],
  ['share.coordinator.state.topic.replication.factor', '1'],
  ['share.coordinator.state.topic.min.isr', '1'],
]

/** A container has its own network, so its ports are closed until somebody publishes them. */
const OPEN_PORTS: readonly (readonly [string, string])[] = [
  ['ottla.allow.remote.plaintext', 'true'],
  ['ottla.http.address', '0.0.0.0:8080'],
]

/**
 * `mounted` is the text of the user's own server.properties, or null. The variables replace its keys. Throws CliError.
 */
export function serverProperties(environment: Environment, mounted: string | null, readSecret: ReadSecret): string {
  const variables = withoutReferenced(withListeners(environment), mounted)
  const given = [...keysOf(variables), ...secretsOf(environment, readSecret)]
  const isEmpty = given.length === 0 && (mounted ?? '').trim() === ''
  const lines = (pairs: readonly (readonly [string, string])[]): string =>
    pairs.map(([key, value]) => `${key}=${value}\n`).join('')
  return `${lines(OPEN_PORTS)}${isEmpty ? lines(SINGLE_NODE) : `${mounted ?? ''}\n${lines(given)}`}`
}

/** Drops variables that exist only for a reference such as `${env:KAFKA_PASSWORD}`, to keep secrets off the disk. */
function withoutReferenced(environment: Environment, mounted: string | null): Environment {
  const references = [mounted, ...Object.values(environment)].flatMap((text) => configReferencesIn(text ?? ''))
  const referenced = new Set(references.map(({ key }) => key))
  return Object.fromEntries(
    Object.entries(environment).filter(([name]) => !referenced.has(name) || isBrokerKey(keyOf(name))),
  )
}

function keysOf(environment: Environment): [string, string][] {
  return Object.entries(environment)
    .filter(
      ([name]) => name.startsWith('KAFKA_') && !NON_CONFIG_VARIABLES.has(name) && !SECRET_VARIABLE_PATTERN.test(name),
    )
    .map(([name, value]) => [keyOf(name), value ?? ''])
}

function keyOf(name: string): string {
  return name
    .slice('KAFKA_'.length)
    .toLowerCase()
    .replaceAll(/_{1,3}/g, (run) => ['.', '_', '-'][run.length - 1]!)
}

/** Without KAFKA_LISTENERS, the broker listens on the advertised ports. */
function withListeners(environment: Environment): Environment {
  const { KAFKA_ADVERTISED_LISTENERS: advertised = '', KAFKA_LISTENERS: listeners = '', ...rest } = environment
  if (environment['KAFKA_PROCESS_ROLES'] === 'controller') {
    if (advertised !== '') throw new CliError('KAFKA_ADVERTISED_LISTENERS must not be set on a controller-only node')
    return listeners === '' ? rest : { ...rest, KAFKA_LISTENERS: listeners }
  }
  if (advertised === '') return environment
  return {
    ...environment,
    KAFKA_LISTENERS: listeners === '' ? advertised.replaceAll(/:\/\/[^,]*:/g, '://0.0.0.0:') : listeners,
  }
}

const SECRET_VARIABLE_PATTERN = /^KAFKA_SSL_(KEYSTORE|TRUSTSTORE|KEY)_(FILENAME|CREDENTIALS)$/

/**
 * KAFKA_SSL_KEYSTORE_FILENAME names a file in the directory for secrets, KAFKA_SSL_KEYSTORE_CREDENTIALS a file with its
 * password.
 */
function secretsOf(environment: Environment, readSecret: ReadSecret): [string, string][] {
  return Object.entries(environment).flatMap(([name, value = '']): [string, string][] => {
    const [, what, kind] = SECRET_VARIABLE_PATTERN.exec(name) ?? []
    if (what === undefined || value === '') return []
    const key = `ssl.${what.toLowerCase()}`
    return kind === 'FILENAME'
      ? [[`${key}.location`, `${SECRETS_DIR}/${value}`]]
      : [[`${key}.password`, readSecret(value)]]
  })
}
