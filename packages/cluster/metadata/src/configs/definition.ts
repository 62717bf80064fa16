import { type ConfigType, invalidValueMessage } from '@ottla/base/config-def'

export type { ConfigType }

/** How a broker config may change while the broker runs. */
export type UpdateMode = 'read-only' | 'per-broker' | 'cluster-wide'

/** A broker config whose value is used if a topic or group does not have the config. */
export interface ConfigSynonym {
  readonly name: string
  /**
   * Multiply the synonym's value by this factor to get the config's value, for example to turn hours into milliseconds.
   */
  readonly factor: number
}

export interface ConfigDefinition {
  readonly name: string
  readonly type: ConfigType
  /** As text. null if the default is null, undefined if a value is required. */
  readonly defaultValue: string | null | undefined
  /** Throws ConfigError. Called with the parsed value, which may be null. */
  readonly validate: ConfigValidator
  readonly importance: 'high' | 'medium' | 'low'
  /** Kafka does not show this config in its documentation and in DescribeConfigs. */
  readonly internal: boolean
  /** Only meaningful for broker configs. */
  readonly update: UpdateMode
  /** In order of precedence. */
  readonly synonyms: readonly ConfigSynonym[]
}

/** A parsed value. int, short, long and double are numbers; a long above 2^53 is rounded to the nearest double. */
export type ConfigValue = boolean | number | string | readonly string[] | null

export type ConfigValidator = (name: string, value: ConfigValue) => void

/**
 * A value that Kafka rejects, with Kafka's message. Clients get it as INVALID_CONFIG. When a broker starts, the message
 * is printed.
 */
export class ConfigError extends Error {
  override name = 'ConfigError'
  /** Setting one of these configs may resolve the error. The migration check cannot always read their values. */
  readonly missingKeys: readonly string[]

  constructor(message: string, options: ErrorOptions & { readonly missingKeys?: readonly string[] } = {}) {
    super(message, options)
    this.missingKeys = options.missingKeys ?? []
  }

  /** Creates Kafka's standard error for an invalid value. */
  static invalid(name: string, value: ConfigValue, reason: string): ConfigError {
    return new ConfigError(invalidValueMessage(name, formatValue(value), reason))
  }
}

function formatValue(value: ConfigValue): string {
  return typeof value === 'object' && value !== null ? `[${value.join(', ')}]` : String(value)
}
