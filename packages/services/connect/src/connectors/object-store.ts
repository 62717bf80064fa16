import { type ObjectStore, ObjectStoreError } from '@ottla/base'
import { type ObjectStoreOptions, openObjectStore } from '@ottla/object-store'
import { ConfigError, RetriableError } from '../errors.ts'

/** The store closes when the task stops. */
export async function openStore(url: string, options: ObjectStoreOptions, signal: AbortSignal): Promise<ObjectStore> {
  const store = await openObjectStore(url, { ...options, isShared: true }).catch(throwConnectorError)
  if (signal.aborted) store.close()
  signal.addEventListener('abort', () => store.close(), { once: true })
  return store
}

/** Rethrows a store error as one that tells the worker whether to retry. */
export function throwConnectorError(error: unknown): never {
  if (!(error instanceof ObjectStoreError)) throw error
  if (error.retriable) throw new RetriableError(error.message, { cause: error })
  throw error.code === 'refused' ? new ConfigError(error.message, { cause: error }) : error
}
