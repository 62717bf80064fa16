/**
 * The TLS and SASL settings that `bitnami/kafka` derives from its own variables. Its publicly known default password
 * is deliberately not reproduced: an account exists only if its password is set.
 */
import { splitList } from '@ottla/base'
import { pushAll } from '@ottla/base/arrays'
import { CliError } from '@ottla/host/process'
import { findBitnamiFile } from './bitnami.ts'
import { type Environment, type ReadFile, readSecret, type Setting } from './environment.ts'

interface Account {
  readonly name: string
  readonly password: string
}

export interface BitnamiSecurity {
  readonly settings: readonly Setting[]
  /** Arguments for `--add-scram`. */
  readonly scramUsers: readonly string[]
}

const DEFAULT_MECHANISMS = 'PLAIN,SCRAM-SHA-256,SCRAM-SHA-512'
const DEFAULT_USERS = { INTER_BROKER: 'user', CONTROLLER: 'controller_user' } as const
type NodeRole = keyof typeof DEFAULT_USERS

/** `environment` is the result of `translateBitnamiVariables`. Throws CliError. */
export function bitnamiSecurity(environment: Environment, readFile: ReadFile): BitnamiSecurity {
  const tlsListeners = listenersWith('SSL', environment)
  const hasJaasFile = findBitnamiFile('kafka_jaas.conf', readFile) !== undefined
  const sasl = listenersWith('SASL', environment).map((listener) => saslOf(listener, environment, hasJaasFile))
  const settings = [
    ...(tlsListeners.length === 0 ? [] : tlsSettings(tlsListeners, environment, readFile)),
    ...sasl.flatMap((listener) => listener.settings),
  ]
  return {
    settings: settings.map(([key, value]) => [key, value.replaceAll('\\', '\\\\').replaceAll(/\r?\n/g, '\\n')]),
    scramUsers: [...new Set(sasl.flatMap((listener) => listener.scramUsers))],
  }
}

/** The listeners that this node serves or connects to, and whose security protocol includes `layer`. */
function listenersWith(layer: 'SSL' | 'SASL', environment: Environment): string[] {
  const entries = (name: string): string[][] =>
    splitList(environment[name] ?? '').map((entry) => entry.toUpperCase().split(/\s*:\s*/))
  const protocols = new Map(entries('KAFKA_LISTENER_SECURITY_PROTOCOL_MAP').map(([name, protocol]) => [name, protocol]))
  const names = [...entries('KAFKA_LISTENERS'), ...entries('KAFKA_CONTROLLER_LISTENER_NAMES')].map(([name]) => name!)
  return [...new Set(names)].filter((name) => (protocols.get(name) ?? name).includes(layer))
}

function tlsSettings(listeners: readonly string[], environment: Environment, readFile: ReadFile): Setting[] {
  const type = environment['KAFKA_TLS_TYPE']?.toUpperCase() ?? 'JKS'
  if (type !== 'JKS' && type !== 'PEM') throw new CliError('KAFKA_TLS_TYPE must be JKS or PEM')
  const pathOf = (name: string): string =>
    findBitnamiFile(`certs/${name}`, readFile) ?? `/opt/bitnami/kafka/config/certs/${name}`
  const trustStore = environment['KAFKA_TLS_TRUSTSTORE_FILE'] ?? pathOf(`kafka.truststore.${type.toLowerCase()}`)
  const password = environment['KAFKA_CERTIFICATE_PASSWORD']
  const settings: Record<string, string | undefined> = {
    'ssl.client.auth': environment['KAFKA_TLS_CLIENT_AUTH'] ?? 'required',
    'ssl.keystore.type': type,
    'ssl.truststore.type': type,
    'ssl.truststore.location': trustStore,
    'ssl.key.password': password,
  }
  if (type === 'PEM') {
    settings['ssl.keystore.key'] = readSecret(readFile, pathOf('kafka.keystore.key'))
    settings['ssl.keystore.certificate.chain'] = readSecret(readFile, pathOf('kafka.keystore.pem'))
  } else {
    settings['ssl.keystore.location'] = pathOf('kafka.keystore.jks')
    settings['ssl.keystore.password'] = password
    settings['ssl.truststore.password'] = password
  }
  for (const name of listeners) {
    settings[`listener.name.${name.toLowerCase()}.ssl.client.auth`] = environment[`KAFKA_TLS_${name}_CLIENT_AUTH`]
  }
  return Object.entries(settings).flatMap(([key, value]): Setting[] => (value === undefined ? [] : [[key, value]]))
}

function saslOf(listener: string, environment: Environment, hasJaasFile: boolean): BitnamiSecurity {
  const role = roleOf(listener, environment)
  const node = role === null ? null : nodeAccount(role, environment)
  const nodeMechanism = role === null ? undefined : environment[`KAFKA_SASL_MECHANISM_${role}_PROTOCOL`]
  const clients = role === 'CONTROLLER' ? [] : clientAccounts(environment)
  const enabled = environment['KAFKA_SASL_ENABLED_MECHANISMS'] ?? DEFAULT_MECHANISMS
  const mechanisms = role === 'CONTROLLER' ? (nodeMechanism ?? enabled) : enabled
  const prefix = `listener.name.${listener.toLowerCase()}`
  const hasOwnJaas = hasJaasFile || Object.keys(environment).some((name) => name.endsWith('_SASL_JAAS_CONFIG'))
  if (!hasOwnJaas && node === null && (role !== null || (clients.length === 0 && mechanisms.includes('PLAIN')))) {
    const variable = role === null ? 'KAFKA_CLIENT_PASSWORDS' : `KAFKA_${role}_PASSWORD`
    throw new CliError(`listener ${listener} uses SASL, and Ottla has no default password: set ${variable}`)
  }

  const settings: Setting[] = [[`${prefix}.sasl.enabled.mechanisms`, mechanisms]]
  const scramUsers: string[] = []
  for (const mechanism of splitList(mechanisms).filter((name) => /^(PLAIN|SCRAM-)/.test(name))) {
    const acceptsNode = node !== null && (mechanism === 'PLAIN' || mechanism === nodeMechanism)
    const accounts = acceptsNode ? [...clients, node] : clients
    if (mechanism !== 'PLAIN') {
      pushAll(
        scramUsers,
        accounts.map(({ name, password }) => `${mechanism}=[name=${name},password="${password}"]`),
      )
    }
    if (hasJaasFile) continue
    settings.push([`${prefix}.${mechanism.toLowerCase()}.sasl.jaas.config`, jaasEntry(mechanism, node, accounts)])
  }
  return { settings, scramUsers }
}

function roleOf(listener: string, environment: Environment): NodeRole | null {
  const names = (variable: string): readonly string[] => splitList(environment[variable]?.toUpperCase() ?? '')
  if (names('KAFKA_CONTROLLER_LISTENER_NAMES').includes(listener)) return 'CONTROLLER'
  const interBroker = [...names('KAFKA_INTER_BROKER_LISTENER_NAME'), ...names('KAFKA_SECURITY_INTER_BROKER_PROTOCOL')]
  return interBroker.includes(listener) ? 'INTER_BROKER' : null
}

function nodeAccount(role: NodeRole, environment: Environment): Account | null {
  const password = environment[`KAFKA_${role}_PASSWORD`]
  return password === undefined ? null : { name: environment[`KAFKA_${role}_USER`] ?? DEFAULT_USERS[role], password }
}

function clientAccounts(environment: Environment): Account[] {
  const split = (text: string): string[] => text.split(/[,;\s]+/).filter(Boolean)
  const passwords = split(environment['KAFKA_CLIENT_PASSWORDS'] ?? '')
  const names = split(environment['KAFKA_CLIENT_USERS'] ?? (passwords.length === 0 ? '' : 'user'))
  if (names.length !== passwords.length) {
    throw new CliError('KAFKA_CLIENT_PASSWORDS must have one password for each user in KAFKA_CLIENT_USERS')
  }
  return names.map((name, index) => ({ name, password: passwords[index]! }))
}

function jaasEntry(mechanism: string, login: Account | null, accounts: readonly Account[]): string {
  const quote = (text: string): string => `"${text.replaceAll(/["\\]/g, '\\$&')}"`
  const option = (name: string, value: string): string => ` ${name}=${quote(value)}`
  const credentials = login === null ? '' : option('username', login.name) + option('password', login.password)
  if (mechanism !== 'PLAIN') return `org.apache.kafka.common.security.scram.ScramLoginModule required${credentials};`
  const users = accounts.map(({ name, password }) => option(quote(`user_${name}`), password)).join('')
  return `org.apache.kafka.common.security.plain.PlainLoginModule required${credentials}${users};`
}
