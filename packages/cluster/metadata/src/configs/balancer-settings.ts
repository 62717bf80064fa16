/** The `ottla.balancer.*` settings. A dynamic default for all brokers overrides server.properties. */
import { splitList } from '@ottla/base'
import { BALANCER_MODE_CONFIG, BALANCER_THROTTLE_CONFIG, type BalancerMode } from '@ottla/protocol'
import { ConfigError } from './definition.ts'

export interface BalancerSettings {
  readonly mode: BalancerMode
  /** The limit for what each broker sends, and for what it receives. */
  readonly throttleBytesPerSecond: number
  readonly intervalMs: number
  readonly deadBrokerTimeoutMs: number
  readonly maxDiskPercent: number
  /** Names, or prefixes followed by `*`. */
  readonly excludedTopics: readonly string[]
}

const INTERVAL_CONFIG = 'ottla.balancer.interval.ms'
const DEAD_BROKER_CONFIG = 'ottla.balancer.dead.broker.timeout.ms'
const MAX_DISK_CONFIG = 'ottla.balancer.max.disk.percent'
const EXCLUDED_TOPICS_CONFIG = 'ottla.balancer.excluded.topics'

export const BALANCER_SETTING_KEYS: readonly string[] = [
  BALANCER_MODE_CONFIG,
  BALANCER_THROTTLE_CONFIG,
  INTERVAL_CONFIG,
  DEAD_BROKER_CONFIG,
  MAX_DISK_CONFIG,
  EXCLUDED_TOPICS_CONFIG,
]

/** Earlier layers take precedence. Throws ConfigError. */
export function parseBalancerSettings(...layers: readonly ReadonlyMap<string, string>[]): BalancerSettings {
  const valueOf = (key: string): string | undefined =>
    layers
      .find((layer) => layer.has(key))
      ?.get(key)
      ?.trim()
  const integer = (key: string, defaultValue: number, min: number, max = Number.MAX_SAFE_INTEGER): number => {
    const text = valueOf(key) ?? String(defaultValue)
    if (/^\d+$/.test(text) && Number(text) >= min && Number(text) <= max) return Number(text)
    throw ConfigError.invalid(key, text, `expected an integer from ${min} to ${max}`)
  }
  const mode = valueOf(BALANCER_MODE_CONFIG) ?? 'off'
  if (mode !== 'on' && mode !== 'paused' && mode !== 'off') {
    throw ConfigError.invalid(BALANCER_MODE_CONFIG, mode, 'choose one of on, paused, off')
  }
  const excludedTopics = splitList(valueOf(EXCLUDED_TOPICS_CONFIG))
  const invalid = excludedTopics.find((pattern) => !/^[\w.-]*\*?$/.test(pattern))
  if (invalid !== undefined) {
    throw ConfigError.invalid(EXCLUDED_TOPICS_CONFIG, invalid, 'expected topic names, or prefixes followed by *')
  }
  return {
    mode,
    throttleBytesPerSecond: integer(BALANCER_THROTTLE_CONFIG, 50_000_000, 1000),
    intervalMs: integer(INTERVAL_CONFIG, 60_000, 100),
    deadBrokerTimeoutMs: integer(DEAD_BROKER_CONFIG, 900_000, 1000),
    maxDiskPercent: integer(MAX_DISK_CONFIG, 80, 20, 100),
    excludedTopics,
  }
}
