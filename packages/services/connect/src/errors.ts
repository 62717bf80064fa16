/** A value does not fit its schema, or a converter or transformation cannot process it. Only this record fails. */
export class DataError extends Error {
  override name = 'DataError'
}

/** A connector, converter or transformation is configured wrongly. */
export class ConfigError extends Error {
  override name = 'ConfigError'
}

/** The task has failed for now. The worker tries the same records again. */
export class RetriableError extends Error {
  override name = 'RetriableError'
}
