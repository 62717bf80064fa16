/** A value does not fit its schema, or a converter or transformation cannot process it. Only this record fails. */
export class DataError extends Error {
  override name = 'DataError'
}

/**
 * A user's connector imports these classes from `ottla/connect`, and the worker has its own copies in the bundle of the
 * command. So `instanceof` compares names.
 */
function hasName(value: unknown, name: string): boolean {
  return value instanceof Error && value.name === name
}

/** A connector, converter or transformation is misconfigured. */
export class ConfigError extends Error {
  override name = 'ConfigError'

  /** @internal */
  static override [Symbol.hasInstance](value: unknown): boolean {
    return hasName(value, 'ConfigError')
  }
}

/** A transient failure. The worker retries the same records. */
export class RetriableError extends Error {
  override name = 'RetriableError'
  /** `RETRIABLE`, unless a subclass overrides it. */
  readonly code: string = 'RETRIABLE'

  /** @internal */
  static override [Symbol.hasInstance](value: unknown): boolean {
    return hasName(value, 'RetriableError')
  }
}

/**
 * @internal The target of a copy needs an operator, unless it is being restored. The task shows as failed, but keeps
 * retrying.
 */
export class UnusableTargetError extends RetriableError {
  override readonly code: string = 'UNUSABLE_TARGET'

  static override [Symbol.hasInstance](value: unknown): boolean {
    return value instanceof RetriableError && value.code === 'UNUSABLE_TARGET'
  }
}

/** A data contract rule has rejected a record. The schema library has already redacted the message. */
export class RuleFailedError extends DataError {
  readonly code = 'RULE_FAILED'

  /** @internal */
  static override [Symbol.hasInstance](value: unknown): boolean {
    return hasName(value, 'DataError') && (value as { readonly code?: unknown }).code === 'RULE_FAILED'
  }
}

/** A ConfigError that validation can attribute to one setting. */
export class SettingError extends ConfigError {
  readonly code = 'INVALID_SETTING'
  readonly setting: string
  readonly problem: string

  constructor(setting: string, problem: string) {
    super(`${setting}: ${problem}`)
    this.setting = setting
    this.problem = problem
  }

  /** @internal */
  static override [Symbol.hasInstance](value: unknown): boolean {
    return value instanceof ConfigError && 'code' in value && value.code === 'INVALID_SETTING'
  }
}

/** Turns a RangeError into a DataError. */
export function withDataErrors<T>(work: () => T): T {
  try {
    return work()
  } catch (error) {
    throw error instanceof RangeError ? new DataError(error.message) : error
  }
}
