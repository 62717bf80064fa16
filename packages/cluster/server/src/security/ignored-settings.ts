/**
 * Stops a node from starting if it would ignore a setting that affects authentication or authorization. Settings for a
 * listener or SASL mechanism that this node does not use are harmless, because one file often serves several roles.
 */
import { configReferencesIn, hasPlaceholderCredential } from '@ottla/base'
import { didYouMean, isMisspellingOf } from '@ottla/base/similar'
import { AUTHORIZER_KEYS, type BrokerConfig, brokerConfigs, ConfigError } from '@ottla/metadata'
import { unsupportedJaas } from '@ottla/net'
import { listenersInUse, mechanismsInUse, usesTls } from './listener-security.ts'

/** `[listener.name.LISTENER.][MECHANISM.]NAME` */
const KEY = /^(?:listener\.name\.([^.]*)\.)?(?:(plain|scram-sha-256|scram-sha-512|oauthbearer|gssapi)\.)?(.*)$/s

interface Setting {
  readonly key: string
  readonly listener: string | undefined
  readonly mechanism: string | undefined
  readonly name: string
  readonly value: string
}

const SECURITY_NAMESPACE =
  /^(ssl|sasl|security|authorizer|principal|delegation\.token|allow\.everyone|(create\.topic|alter\.config)\.policy)\./i
const SECURITY_KEYS: readonly string[] = [
  ...[...brokerConfigs.keys()].filter((name) => SECURITY_NAMESPACE.test(name)),
  ...AUTHORIZER_KEYS,
  'connections.max.reauth.ms',
  'inter.broker.listener.name',
  'listener.security.protocol.map',
]

/** Keys that are common in brokers' files, although no broker reads them. */
const STRAY_KEYS: readonly RegExp[] = [
  // Client properties.
  /^(security\.protocol|sasl\.(mechanism|username|password))$/,
  // Inputs to the start scripts of container images.
  /^ssl\.(key|keystore|truststore)\.(filename|credentials)$/,
  // Variables that Kubernetes injects for a service named kafka-ssl or kafka-sasl.
  /^(ssl|sasl)\.(port|service)\b/,
]

const PER_LISTENER = /^(ssl\.|sasl\.(?!mechanism\.)|principal\.|security\.providers$|connections\.)/
const PER_MECHANISM = /^(sasl\.(?!mechanism\.|enabled\.)|connections\.)/

const kafkaClasses = (...names: string[]): string[] => names.map((name) => `org.apache.kafka.common.security.${name}`)

/** Keys that select Java code, with the values whose behaviour Ottla has built in. */
const PLUGIN_KEYS: Readonly<Record<string, readonly string[]>> = {
  'alter.config.policy.class.name': [],
  'create.topic.policy.class.name': [],
  'principal.builder.class': kafkaClasses('authenticator.DefaultKafkaPrincipalBuilder'),
  'sasl.client.callback.handler.class': kafkaClasses('authenticator.SaslClientCallbackHandler'),
  'sasl.login.callback.handler.class': kafkaClasses(
    'authenticator.AbstractLogin$DefaultLoginCallbackHandler',
    'oauthbearer.OAuthBearerLoginCallbackHandler',
    'oauthbearer.secured.OAuthBearerLoginCallbackHandler',
  ),
  'sasl.login.class': kafkaClasses('authenticator.DefaultLogin'),
  'sasl.oauthbearer.jwt.validator.class': kafkaClasses(
    'oauthbearer.DefaultJwtValidator',
    'oauthbearer.BrokerJwtValidator',
  ),
  'sasl.server.callback.handler.class': kafkaClasses(
    'plain.internals.PlainServerCallbackHandler',
    'scram.internals.ScramServerCallbackHandler',
    'oauthbearer.OAuthBearerValidatorCallbackHandler',
    'oauthbearer.secured.OAuthBearerValidatorCallbackHandler',
    'oauthbearer.internals.unsecured.OAuthBearerUnsecuredValidatorCallbackHandler',
  ),
  'security.providers': [],
  'ssl.engine.factory.class': kafkaClasses('ssl.DefaultSslEngineFactory'),
  'ssl.keymanager.algorithm': ['SunX509', 'NewSunX509', 'PKIX'],
  'ssl.provider': ['SunJSSE'],
  'ssl.trustmanager.algorithm': ['PKIX', 'SunPKIX', 'SunX509', 'X509', 'X.509'],
}

/** Throws a ConfigError that names every offending key. The message contains no credentials. */
export function refuseIgnoredSecuritySettings(config: BrokerConfig): void {
  const problems = [...config.properties].flatMap(([key, value]) => {
    const [, listener, mechanism, name = ''] = KEY.exec(key)!
    const problem = problemOf(config, { key, listener, mechanism, name, value: value.trim() })
    return problem === null ? [] : [`${key} ${problem}`]
  })
  if (problems.length > 0) throw new ConfigError(problems.join('\n'))
}

function problemOf(config: BrokerConfig, setting: Setting): string | null {
  const { listener, name, value } = setting
  if (value === '') return null
  if (!SECURITY_KEYS.includes(name)) return unknownKeyProblem(setting)
  if (hasPlaceholderCredential(name, value) || configReferencesIn(value).length > 0) {
    return 'contains an unresolved placeholder: replace it with the value.'
  }
  const declared = [...config.securityProtocols.keys()].map((declaredName) => declaredName.toLowerCase())
  if (listener !== undefined && !declared.includes(listener)) {
    return `would be ignored, because it names no listener: remove it, or use one of ${declared.join(', ')}.`
  }
  return prefixProblem(config, setting) ?? (isInUse(config, setting) ? valueProblem(config, setting) : null)
}

function unknownKeyProblem({ key, name }: Setting): string | null {
  if (brokerConfigs.has(name) || STRAY_KEYS.some((pattern) => pattern.test(name))) return null
  // Variables written for other container images, such as KAFKA_CFG_SUPER_USERS, leave a prefix behind.
  const unprefixed = name.replace(/^(cfg|kafka)\./, '')
  const intended = SECURITY_KEYS.filter((known) => known === unprefixed || isMisspellingOf(unprefixed, known))
  if (intended.length > 0 || SECURITY_NAMESPACE.test(name)) {
    const advice = didYouMean(unprefixed, intended.length > 0 ? intended : SECURITY_KEYS) ?? 'Remove it.'
    return `is an unknown security setting, and would be ignored. ${advice}`
  }
  const hasMalformedPrefix = /^(cfg\.)?listen/i.test(key) && SECURITY_KEYS.some((known) => key.endsWith(`.${known}`))
  return hasMalformedPrefix
    ? 'would be ignored: write its prefix as listener.name.LISTENER. or listener.name.LISTENER.MECHANISM., in lower case. In a KAFKA_ variable, __ stands for an underscore and ___ for a hyphen.'
    : null
}

function prefixProblem(config: BrokerConfig, { listener, mechanism, name, value }: Setting): string | null {
  if (listener === undefined) {
    if (mechanism === undefined || name === 'sasl.jaas.config') return null
    return 'would be ignored: add the prefix listener.name.LISTENER.'
  }
  if (!PER_LISTENER.test(name)) {
    const repeatsNodeValue = config.properties.get(name)?.trim() === value
    return repeatsNodeValue ? null : `would be ignored: set ${name} for the whole node.`
  }
  if (mechanism === undefined || PER_MECHANISM.test(name)) return null
  return `would be ignored: set listener.name.${listener}.${name} for the whole listener.`
}

function isInUse(config: BrokerConfig, { listener, mechanism, name }: Setting): boolean {
  // Nodes never authenticate to each other with OAUTHBEARER, so its client side is unused.
  if (mechanism === 'oauthbearer' && /^sasl\.(login|client)\./.test(name)) return false
  return listenersInUse(config)
    .filter((used) => listener === undefined || used.toLowerCase() === listener)
    .some((used) => mechanism === undefined || mechanismsInUse(config, used).includes(mechanism.toUpperCase()))
}

function valueProblem(config: BrokerConfig, { listener, name, value }: Setting): string | null {
  if (name === 'sasl.jaas.config') return unsupportedJaas(value)
  if (name === 'ssl.client.auth' && value === 'required' && listener !== undefined) {
    if (usesTls(config, listener.toUpperCase())) return null
    return 'would be ignored, because the listener has no TLS: change listener.security.protocol.map.'
  }
  const builtIn = PLUGIN_KEYS[name]
  if (builtIn === undefined || builtIn.some((known) => known === value || known.endsWith(`.${value}`))) return null
  return 'selects Java code that Ottla cannot run, and ignoring it could change who has access: remove it, or run this node with Apache Kafka.'
}
