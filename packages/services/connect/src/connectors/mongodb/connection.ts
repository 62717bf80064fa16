/** Connection handling for the MongoDB connectors, with the settings of MongoDB's own connector. */
import type * as mongodb from 'mongodb'
import { type ConfigKey, password } from '../../config/key.ts'
import { allowedPath } from '../../worker/allowlist.ts'
import { importOptional } from '../import-optional.ts'

export type Driver = typeof mongodb

/** The server selection timeout. The URI can override it. */
const SERVER_SELECTION_TIMEOUT_MS = 5000
const ADDRESS = /^(mongodb(?:\+srv)?:\/\/)(?:.*@)?([^/?@]+)(?:\/([^?]*))?/

export const uriKey: ConfigKey<string> = password('The address of the servers, maybe with a name and a password.', {
  default: 'mongodb://localhost:27017',
  check: (uri: string) => (ADDRESS.test(uri) ? null : 'Must be mongodb://HOST:PORT'),
})

/** `servers` contains no credentials. */
export function parseUri(uri: string): { readonly servers: string; readonly database: string } {
  const [, scheme = '', hosts = '', database = ''] = ADDRESS.exec(uri) ?? []
  return { servers: scheme + hosts.toLowerCase(), database: decodeURIComponent(database) }
}

export async function loadDriver(): Promise<Driver> {
  return (await importOptional('mongodb', 'MongoDB')) as Driver
}

/** The client connects with its first command. */
export function createClient({ MongoClient }: Driver, uri: string): mongodb.MongoClient {
  // The driver reads the files that parameters such as `tlsCAFile` name.
  const parameters = new URLSearchParams(uri.slice(uri.indexOf('?') + 1))
  for (const [name, file] of parameters) if (/^tls\w+file$/i.test(name)) allowedPath(file)
  return new MongoClient(
    uri,
    /serverSelectionTimeoutMS=/i.test(uri) ? {} : { serverSelectionTimeoutMS: SERVER_SELECTION_TIMEOUT_MS },
  )
}

/** True if the servers are unreachable or electing a primary. */
export function isRetriable(
  { MongoError, MongoNetworkError, MongoServerSelectionError }: Driver,
  error: unknown,
): boolean {
  const { errorResponse } = error as { readonly errorResponse?: unknown }
  // A bulk write wraps network errors.
  const isUnreachable = [error, errorResponse].some(
    (one) => one instanceof MongoNetworkError || one instanceof MongoServerSelectionError,
  )
  const labels = error instanceof MongoError ? error.errorLabels : []
  return isUnreachable || labels.includes('RetryableWriteError') || labels.includes('ResumableChangeStreamError')
}
