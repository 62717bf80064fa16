import { ObjectStoreError } from '@ottla/base'
import { ConfigError, RetriableError } from '../errors.ts'

/** Rethrows a store error as one that tells the worker whether to retry. */
export function throwConnectorError(error: unknown): never {
  if (!(error instanceof ObjectStoreError)) throw error
  if (error.retriable) throw new RetriableError(error.message, { cause: error })
  throw error.code === 'refused' ? new ConfigError(error.message, { cause: error }) : error
}
