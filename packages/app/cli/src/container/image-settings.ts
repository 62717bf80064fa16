/**
 * Turns the environment variables and mounted files of a container into a server.properties.
 * KAFKA_LOG_DIRS becomes `log.dirs`, two underscores become one, and three become a hyphen.
 */

import { configReferencesIn, parseProperties } from '@ottla/base'
import { CliError } from '@ottla/host/process'
import { encodeProperties } from '@ottla/io-node/text-files'
import { isBrokerKey } from '@ottla/metadata'
import {
  BITNAMI_GENERATED_DIR,
  BITNAMI_IGNORED_VARIABLE,
  BITNAMI_SCRIPT_VARIABLE,
  defaultQuorum,
  findBitnamiFile,
  hasBitnamiVariables,
  refuseUnprefixedAccessVariables,
  translateBitnamiVariables,
} from './bitnami.ts'
import { bitnamiSecurity } from './bitnami-security.ts'
import { type Environment, type ReadFile, readSecret, type Setting } from './environment.ts'

export interface ImageSettings {
  /** The text of server.properties. */
  readonly properties: string
  /** True if neither a variable nor a mounted server.properties has a setting. */
  readonly isUnconfigured?: boolean
  /** Variables that have no effect, as in the original image. */
  readonly ignoredVariables?: readonly string[]
  readonly jaasFile?: string | undefined
  /** This and the following members apply only when empty directories are formatted. */
  readonly scramUsers: readonly string[]
  readonly clusterId?: string | undefined
  readonly initialControllers?: string | undefined
}

export const CONFIG_PATH = '/opt/kafka/config/server.properties'
/** A link to CONFIG_PATH, unless a mount or a script has replaced it. */
export const CONFLUENT_CONFIG_PATH = '/etc/kafka/kafka.properties'
export const GENERATED_HEADER =
  '# Generated at each start of the container. Remove this line to use the file as your own.'
const MOUNTED_CONFIG_PATH = '/mnt/shared/config/server.properties'
/** Apache Kafka's image uses this file if there are no other settings. */
const FALLBACK_CONFIG_PATH = '/etc/kafka/docker/server.properties'
const SECRETS_DIR = '/etc/kafka/secrets'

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

/** As in Apache Kafka's sample configuration, which Bitnami's image always starts from. */
const UNREPLICATED_INTERNAL_TOPICS: readonly Setting[] = [
  ['offsets.topic.replication.factor', '1'],
  ['transaction.state.log.replication.factor', '1'],
  ['transaction.state.log.min.isr', '1'],
  ['share.coordinator.state.topic.replication.factor', '1'],
  ['share.coordinator.state.topic.min.isr', '1'],
]

/**
 * If the user gives no settings at all, the container is a cluster of one node, which clients on the same machine can
 * use.
 */
const SINGLE_NODE_SETTINGS: readonly Setting[] = [
  ['process.roles', 'broker,controller'],
  ['node.id', '1'],
  ['controller.quorum.voters', '1@localhost:9093'],
  ['controller.listener.names', 'CONTROLLER'],
  ['listeners', 'PLAINTEXT://:9092,CONTROLLER://:9093'],
  ['advertised.listeners', 'PLAINTEXT://localhost:9092'],
  ...UNREPLICATED_INTERNAL_TOPICS,
]

/** A container has its own network, so its ports are closed until somebody publishes them. */
export const OPEN_PORT_SETTINGS: readonly Setting[] = [
  ['ottla.allow.remote.plaintext', 'true'],
  ['ottla.http.address', '0.0.0.0:8080'],
]

/** Variables override the keys of a mounted server.properties. Throws CliError. */
export function imageSettings(
  environment: Environment,
  readFile: ReadFile,
  defaultLogDir: () => string,
): ImageSettings {
  const mounted = readFile(MOUNTED_CONFIG_PATH) ?? readUserFile(CONFIG_PATH, readFile)
  const bitnamiFile = findBitnamiFile('server.properties', readFile)
  const isBitnami = mounted === null && (bitnamiFile !== undefined || hasBitnamiVariables(environment))
  const settings = isBitnami
    ? bitnamiSettings(environment, bitnamiFile, readFile)
    : { properties: userProperties(environment, mounted, readFile), scramUsers: [] }

  const isUnconfigured = settings.properties.trim() === ''
  const own = isUnconfigured
    ? (readFile(FALLBACK_CONFIG_PATH) ?? readUserFile(CONFLUENT_CONFIG_PATH, readFile) ?? toLines(SINGLE_NODE_SETTINGS))
    : settings.properties
  const parsed = parseProperties(own)
  const logDirs = parsed.get('log.dirs') || parsed.get('log.dir') ? '' : `\nlog.dirs=${defaultLogDir()}\n`
  return {
    ...settings,
    isUnconfigured,
    properties: encodeProperties(`${GENERATED_HEADER}\n${toLines(OPEN_PORT_SETTINGS)}${own}${logDirs}`),
  }
}

/** Returns null if the file is missing or generated. */
function readUserFile(path: string, readFile: ReadFile): string | null {
  const text = readFile(path)
  return text?.includes(GENERATED_HEADER) ? null : text
}

function bitnamiSettings(original: Environment, file: string | undefined, readFile: ReadFile): ImageSettings {
  const environment = withListeners(translateBitnamiVariables(original, readFile))
  const common = {
    jaasFile: findBitnamiFile('kafka_jaas.conf', readFile),
    clusterId: environment['KAFKA_CLUSTER_ID'] ?? environment['KAFKA_KRAFT_CLUSTER_ID'],
    initialControllers: environment['KAFKA_INITIAL_CONTROLLERS'],
  }
  const variables = (isWanted: (name: string) => boolean): Environment =>
    Object.fromEntries(Object.entries(environment).filter(([name]) => isWanted(name)))
  if (file !== undefined) {
    // Bitnami's image ignores the variables in this case, so they may be stale.
    const ottlaVariables = variables((name) => name.startsWith('KAFKA_OTTLA_'))
    const isIgnored = (name: string): boolean => name.startsWith('KAFKA_CFG_') && !name.includes('_OTTLA_')
    const superseded = Object.keys(original).filter(isIgnored)
    if (superseded.length > 0 && file.startsWith(BITNAMI_GENERATED_DIR)) {
      throw new CliError(
        `${file} cannot be combined with KAFKA_CFG_ variables. Move its settings to variables, or mount it in /bitnami/kafka/config to supersede them`,
      )
    }
    const properties = userProperties(ottlaVariables, readFile(file), readFile)
    return { ...common, properties, scramUsers: [], ignoredVariables: superseded }
  }
  refuseUnprefixedAccessVariables(original)
  const { settings, scramUsers } = bitnamiSecurity(environment, readFile)
  const defaults = toLines([...UNREPLICATED_INTERNAL_TOPICS, ...defaultQuorum(environment), ...settings])
  const configs = variables((name) => !BITNAMI_SCRIPT_VARIABLE.test(name))
  const ignoredVariables = Object.keys(original).filter((name) => BITNAMI_IGNORED_VARIABLE.test(name))
  return { ...common, properties: userProperties(configs, defaults, readFile), scramUsers, ignoredVariables }
}

function userProperties(environment: Environment, base: string | null, readFile: ReadFile): string {
  const variables = withoutReferenced(withListeners(environment), base)
  return `${base ?? ''}\n${toLines([...environmentSettings(variables), ...readSecrets(environment, readFile)])}`
}

function toLines(settings: readonly Setting[]): string {
  return settings.map(toLine).join('')
}

/**
 * A final backslash would swallow the next setting. After a line break, the rest of a secret would be logged as unknown
 * keys.
 */
function toLine([key, value]: Setting): string {
  const line = `${key}=${value}\n`
  const parsed = parseProperties(`${line}NEXT=`)
  if (parsed.size === 2 && parsed.has('NEXT')) return line
  throw new CliError(
    String.raw`the value of ${key} contains a line break or a trailing backslash. Write it on one line, with \n for a line break and \\ for a backslash`,
  )
}

/** Drops variables that exist only for a reference such as `${env:KAFKA_PASSWORD}`, to keep secrets off the disk. */
function withoutReferenced(environment: Environment, mounted: string | null): Environment {
  const references = [mounted, ...Object.values(environment)].flatMap((text) => configReferencesIn(text ?? ''))
  const referenced = new Set(references.map(({ key }) => key))
  return Object.fromEntries(
    Object.entries(environment).filter(([name]) => !referenced.has(name) || isBrokerKey(variableToConfigKey(name))),
  )
}

function environmentSettings(environment: Environment): [string, string][] {
  return Object.entries(environment)
    .filter(
      ([name]) => name.startsWith('KAFKA_') && !NON_CONFIG_VARIABLES.has(name) && !SECRET_VARIABLE_PATTERN.test(name),
    )
    .map(([name, value]) => [variableToConfigKey(name), value ?? ''])
}

function variableToConfigKey(name: string): string {
  return name
    .slice('KAFKA_'.length)
    .toLowerCase()
    .replaceAll(/_{1,3}/g, (run) => ['.', '_', '-'][run.length - 1]!)
}

/** Without KAFKA_LISTENERS, the broker listens on the advertised ports. */
function withListeners(environment: Environment): Environment {
  const { KAFKA_ADVERTISED_LISTENERS: advertised = '', KAFKA_LISTENERS: listeners = '', ...rest } = environment
  if (environment['KAFKA_PROCESS_ROLES'] === 'controller') {
    return {
      ...rest,
      ...(listeners !== '' && { KAFKA_LISTENERS: listeners }),
      ...(advertised !== '' && { KAFKA_ADVERTISED_LISTENERS: advertised }),
    }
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
function readSecrets(environment: Environment, readFile: ReadFile): [string, string][] {
  return Object.entries(environment).flatMap(([name, value = '']): [string, string][] => {
    const [, what, kind] = SECRET_VARIABLE_PATTERN.exec(name) ?? []
    if (what === undefined || value === '') return []
    const key = `ssl.${what.toLowerCase()}`
    return kind === 'FILENAME'
      ? [[`${key}.location`, `${SECRETS_DIR}/${value}`]]
      : [[`${key}.password`, readSecret(readFile, `${SECRETS_DIR}/${value}`)]]
  })
}
