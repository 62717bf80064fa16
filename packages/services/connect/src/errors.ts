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

/** A connector, converter or transformation is configured wrongly. */
export class ConfigError extends Error {
  override name = 'ConfigError'

  /** @internal */
  static override [Symbol.hasInstance](value: unknown): boolean {
    return hasName(value, 'ConfigError')
  }
}

/** The task has failed for now. The worker tries the same records again. */
export class RetriableError extends Error {
  override name = 'RetriableError'

  /** @internal */
  static override [Symbol.hasInstance](value: unknown): boolean {
    return hasName(value, 'RetriableError')
  }
}
