/**
 * Checks a broker's configs that depend on more than one value: the size of a thread pool can at most double or halve,
 * limits must match each other, and directories must exist. Kafka rejects the same changes with the same error code.
 * The messages are Ottla's own and say what to do.
 */
import { splitList } from '@ottla/base'
import {
  BrokerConfig,
  type BrokerConfigLayers,
  ConfigError,
  type ConfigResolver,
  parseConnectionOverrides,
} from '@ottla/metadata'

/** The values of broker configs by name. */
type BrokerConfigValues = Pick<ConfigResolver, 'brokerValue'>

const THREAD_POOL_CONFIGS: readonly string[] = [
  'num.io.threads',
  'num.network.threads',
  'num.replica.fetchers',
  'num.recovery.threads.per.data.dir',
  'log.cleaner.threads',
  'background.threads',
  'remote.log.reader.threads',
  'remote.log.manager.copier.thread.pool.size',
  'remote.log.manager.expiration.thread.pool.size',
  'remote.log.manager.follower.thread.pool.size',
]
const JAVA_CLASS_CONFIGS: readonly string[] = ['principal.builder.class', 'ssl.engine.factory.class']
const JMX_REPORTER = 'org.apache.kafka.common.metrics.JmxReporter'
const MIN_DEDUPE_BYTES_PER_THREAD = 1024 * 1024
const UNLIMITED = -1
/** Sentinel: local retention equals total retention. */
const SAME_AS_TOTAL = -2

/**
 * Throws ConfigError if the change from `before` to `after` is not allowed. The types and ranges of single values were
 * checked before.
 */
export function checkDynamicChange(
  before: BrokerConfigValues,
  after: BrokerConfigValues,
  config: Pick<BrokerConfig, 'logDirs' | 'resolveDir'>,
): void {
  const changed = (name: string): string | null => {
    const value = after.brokerValue(name)
    return value === before.brokerValue(name) ? null : value
  }
  for (const name of JAVA_CLASS_CONFIGS) {
    const value = changed(name)
    if (value !== null) throw ConfigError.invalid(name, value, 'this broker cannot load Java classes.')
  }
  const reporters = splitList(changed('metric.reporters')).filter((name) => name !== JMX_REPORTER)
  requireConfig(
    reporters.length === 0,
    `metric.reporters can only name ${JMX_REPORTER}: this broker cannot load Java classes`,
  )
  for (const name of THREAD_POOL_CONFIGS) checkPool(name, numericConfig(before, name), numericConfig(after, name))
  checkCleaner(after)
  checkLogTimes(after)
  checkLocalRetention(after, 'ms')
  checkLocalRetention(after, 'bytes')
  checkConnections(after)
  checkListeners(after, changed)
  const unknown = splitList(changed('cordoned.log.dirs')).filter(
    (dir) => dir !== '*' && !config.logDirs.includes(config.resolveDir(dir)),
  )
  requireConfig(unknown.length === 0, `cordoned.log.dirs contains ${unknown.join(', ')}, which is not in log.dirs`)
}

/**
 * Throws ConfigError if the listeners do not match each other, or if they would change: the broker opens the listeners
 * of server.properties at startup. `after` has the configs after the change.
 */
export function checkDynamicListeners(before: BrokerConfigValues, after: BrokerConfigLayers): void {
  const properties = new Map(after.staticBroker)
  let isChanged = false
  for (const name of ['listeners', 'listener.security.protocol.map']) {
    const value = after.dynamicBroker.get(name) ?? after.dynamicDefault.get(name)
    if (value === undefined) continue
    properties.set(name, value)
    isChanged ||= value !== before.brokerValue(name)
  }
  if (!isChanged) return
  new BrokerConfig(properties)
  throw new ConfigError(
    'Ottla cannot change listeners dynamically: change them in server.properties and restart the broker',
  )
}

function checkCleaner(after: BrokerConfigValues): void {
  const threads = numericConfig(after, 'log.cleaner.threads')
  requireConfig(threads > 0, 'log.cleaner.threads must be at least 1')
  const perThread = Math.trunc(numericConfig(after, 'log.cleaner.dedupe.buffer.size') / threads)
  requireConfig(
    perThread > MIN_DEDUPE_BYTES_PER_THREAD,
    'log.cleaner.dedupe.buffer.size must be more than 1 MiB for each of log.cleaner.threads',
  )
}

function checkLogTimes(after: BrokerConfigValues): void {
  requireConfig(isUnsetOrAtLeast(after, 'log.roll.ms', 1), 'log.roll.ms must be at least 1')
  requireConfig(isUnsetOrAtLeast(after, 'log.roll.jitter.ms', 0), 'log.roll.jitter.ms must be at least 0')
  const retention = after.brokerValue('log.retention.ms')
  requireConfig(
    retention === null || Number(retention) !== 0,
    'log.retention.ms must be at least 1, or -1 for no limit',
  )
}

function checkConnections(after: BrokerConfigValues): void {
  for (const name of ['max.connections', 'max.connection.creation.rate']) {
    requireConfig(numericConfig(after, name) > 0, `${name} must be at least 1`)
  }
  const name = 'max.connections.per.ip.overrides'
  const overrides = splitList(after.brokerValue(name))
  requireConfig(
    numericConfig(after, 'max.connections.per.ip') > 0 || overrides.length > 0,
    `max.connections.per.ip can be 0 only if ${name} allows some addresses`,
  )
  const invalid = overrides.find((pair) => !/:\s*[+-]?\d+$/.test(pair))
  requireConfig(
    invalid === undefined,
    `${name} must be a comma-separated list of ADDRESS:NUMBER; invalid entry: ${invalid}`,
  )
  parseConnectionOverrides(overrides.join(','))
}

function checkListeners(after: BrokerConfigValues, changed: (name: string) => string | null): void {
  const map = 'listener.security.protocol.map'
  const pair = splitList(changed(map)).find((each) => !each.includes(':'))
  requireConfig(
    pair === undefined,
    `${map} must be a comma-separated list of LISTENER:PROTOCOL; invalid entry: ${pair}`,
  )
  const listeners = splitList(changed('listeners'))
  if (listeners.length === 0) return
  const invalid = listeners.find((listener) => !/^[^:/]+:\/\/\[?[^\]/]*\]?:-?\d+$/.test(listener))
  requireConfig(
    invalid === undefined,
    `listeners must be a comma-separated list of NAME://HOST:PORT; invalid entry: ${invalid}`,
  )
  const names = listeners.map((listener) => listener.slice(0, listener.indexOf(':')))
  const missing = splitList(after.brokerValue('controller.listener.names')).filter((name) => !names.includes(name))
  requireConfig(
    missing.length === 0,
    `listeners must include ${missing.join(', ')}, which is listed in controller.listener.names`,
  )
}

/** Like Kafka, allow only small steps, so that a single mistake cannot stop a broker. */
function checkPool(name: string, before: number, after: number): void {
  if (after === before) return
  const min = Math.max(1, Math.trunc(before / 2))
  const max = before * 2
  requireConfig(
    after >= min && after <= max,
    `${name} cannot change from ${before} to ${after} in one step: the new value must be between ${min} and ${max}`,
  )
}

/** Local retention must not exceed total retention (KIP-405). */
function checkLocalRetention(after: BrokerConfigValues, unit: 'ms' | 'bytes'): void {
  const totalName = `log.retention.${unit}`
  const localName = `log.local.retention.${unit}`
  const lagName = `log.remote.copy.lag.${unit}`
  const total = unit === 'ms' ? retentionMs(after) : numericConfig(after, totalName)
  const local = numericConfig(after, localName)
  const isWithin = local === SAME_AS_TOTAL || (local !== UNLIMITED && local <= total)
  requireConfig(total <= UNLIMITED || isWithin, `${localName} must be at most ${total}, the value of ${totalName}`)
  const effective = local === SAME_AS_TOTAL ? total : local
  requireConfig(
    effective <= UNLIMITED || numericConfig(after, lagName) <= effective,
    `${lagName} must be at most ${effective}, the effective value of ${localName}`,
  )
}

/** `log.retention.ms` takes precedence over `.minutes`, and `.minutes` over `.hours`. */
function retentionMs(values: BrokerConfigValues): number {
  for (const [unit, factor] of [
    ['ms', 1],
    ['minutes', 60_000],
    ['hours', 3_600_000],
  ] as const) {
    const text = values.brokerValue(`log.retention.${unit}`)
    if (text !== null) return Number(text) < 0 ? UNLIMITED : Number(text) * factor
  }
  return UNLIMITED
}

function numericConfig(values: BrokerConfigValues, name: string): number {
  return Number(values.brokerValue(name))
}

/** Also true if the config is not set. */
function isUnsetOrAtLeast(values: BrokerConfigValues, name: string, min: number): boolean {
  const text = values.brokerValue(name)
  return text === null || Number(text) >= min
}

function requireConfig(condition: boolean, message: string): void {
  if (!condition) throw new ConfigError(message)
}
