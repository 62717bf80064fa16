/** Connection handling for the MongoDB connectors, with the settings of MongoDB's own connector. */
import type * as mongodb from 'mongodb'
import { type ConfigKey, password } from '../../config/key.ts'
import { ConfigError } from '../../errors.ts'
import { importOptional } from '../import-optional.ts'
import { readPrivateKey, readTlsFile } from '../tls-files.ts'

export type Driver = typeof mongodb

/** The server selection timeout. The URI can override it. */
const SERVER_SELECTION_TIMEOUT_MS = 5000
const URI_PATTERN = /^(mongodb(?:\+srv)?:\/\/)(?:.*@)?([^/?@]+)(?:\/([^?]*))?/

export const uriSetting: ConfigKey<string> = password(
  'The MongoDB connection string, optionally with a user name and password.',
  {
    default: 'mongodb://localhost:27017',
    check: (uri: string) => (URI_PATTERN.test(uri) ? null : 'Must be mongodb://HOST:PORT'),
  },
)

/** `servers` contains no credentials. */
export function parseUri(uri: string): { readonly servers: string; readonly database: string } {
  const [, scheme = '', hosts = '', database = ''] = URI_PATTERN.exec(uri) ?? []
  return { servers: scheme + hosts.toLowerCase(), database: decodeURIComponent(database) }
}

export async function loadDriver(): Promise<Driver> {
  return (await importOptional('mongodb', 'MongoDB')) as Driver
}

/** The client connects with its first command. */
export async function createClient({ MongoClient }: Driver, uri: string): Promise<mongodb.MongoClient> {
  // Only the driver's own parser can tell reliably which files and keys it would load.
  const { tlsCAFile, tlsCRLFile, tlsCertificateKeyFile, passphrase, key, pfx } = new MongoClient(uri).options
  if ((key ?? pfx) !== undefined) {
    throw new ConfigError('connection.uri cannot contain a key: use tlsCertificateKeyFile')
  }
  return new MongoClient(uri, {
    ...(!/serverSelectionTimeoutMS=/i.test(uri) && { serverSelectionTimeoutMS: SERVER_SELECTION_TIMEOUT_MS }),
    ...(tlsCAFile !== undefined && { ca: await readTlsFile(tlsCAFile) }),
    ...(tlsCRLFile !== undefined && { crl: await readTlsFile(tlsCRLFile) }),
    ...(tlsCertificateKeyFile !== undefined && {
      cert: await readTlsFile(tlsCertificateKeyFile),
      key: await readPrivateKey(tlsCertificateKeyFile, passphrase),
    }),
  })
}

/** True if the servers are unreachable or electing a primary. */
export function isRetriable(
  { MongoError, MongoNetworkError, MongoServerSelectionError }: Driver,
  error: unknown,
): boolean {
  const { errorResponse } = error as { readonly errorResponse?: unknown }
  // A bulk write wraps network errors.
  const isUnreachable = [error, errorResponse].some(
    (cause) => cause instanceof MongoNetworkError || cause instanceof MongoServerSelectionError,
  )
  const labels = error instanceof MongoError ? error.errorLabels : []
  return isUnreachable || labels.includes('RetryableWriteError') || labels.includes('ResumableChangeStreamError')
}
