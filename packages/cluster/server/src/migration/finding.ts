import { ConfigError } from '@ottla/metadata'

/** One consequence of replacing Apache Kafka with Ottla. */
export interface Finding {
  /**
   * - `blocker`: the node would not start, or would be unreachable.
   * - `failed`: a whole check could not run, so there may be more blockers.
   * - `changed`: the node would behave differently.
   * - `ignored`: a setting would have no effect.
   * - `unchecked`: a value or file is not available from this source.
   */
  readonly kind: 'blocker' | 'failed' | 'changed' | 'ignored' | 'unchecked'
  /** The configs concerned, unless the message names them. */
  readonly keys?: readonly string[]
  /** The problem and its remedy. Never contains a secret. */
  readonly message: string
}

/** Configs by name. null stands for a value that is set but unavailable, for example because it is sensitive. */
export type DescribedValues = ReadonlyMap<string, string | null>

/** The ConfigError that `check` throws, or null if it passes. */
export function configErrorOf(check: () => unknown): ConfigError | null {
  try {
    check()
    return null
  } catch (error) {
    if (error instanceof ConfigError) return error
    throw error
  }
}
