import type { RegistryConnection } from '@ottla/base'
import { StreamsError } from './errors.ts'

/** Creates an isolated in-memory registry for the serdes of `ottla/schema`. */
export function memoryRegistry(): RegistryConnection {
  return {
    url: 'memory:',
    isInMemory: true,
    request: () => Promise.reject(new StreamsError('INVALID_USAGE', 'an in-memory registry has no HTTP API')),
  }
}

/** The bytes of a global store never leave their thread, so they need no subject, and no permission for one. */
export const GLOBAL_STORE_REGISTRY: RegistryConnection = memoryRegistry()
