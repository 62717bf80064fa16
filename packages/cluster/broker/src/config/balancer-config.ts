import { splitList } from '@ottla/base'
import { type BalancerSettings, ConfigError, parseBalancerSettings } from '@ottla/metadata'
import { BALANCER_MOVES_CONFIG } from '@ottla/protocol'

export interface BalancerConfig {
  readonly settings: BalancerSettings
  /** The `balancerMoveKey` of each reassignment that belongs to the balancer. Some may have completed. */
  readonly moves: ReadonlySet<string>
  /** Describes an invalid stored setting, which turns the balancer off. */
  readonly error: string | null
}

export function balancerConfigOf(
  dynamicDefault: ReadonlyMap<string, string>,
  properties: ReadonlyMap<string, string>,
): BalancerConfig {
  const moves = new Set(splitList(dynamicDefault.get(BALANCER_MOVES_CONFIG)))
  try {
    return { settings: parseBalancerSettings(dynamicDefault, properties), moves, error: null }
  } catch (error) {
    // A controller of Apache Kafka stores these configs without validating them.
    if (!(error instanceof ConfigError)) throw error
    return { settings: parseBalancerSettings(), moves, error: error.message }
  }
}
