/** The default service addresses. Importing this module loads no server code. */
import { CliError } from '../process/cli-error.ts'

/** The port of Confluent's registry, which clients and tools try first. */
export const REGISTRY_PORT = 8081
/** The port of Confluent's REST Proxy. */
export const GATEWAY_PORT = 8082
/** The port of Kafka Connect, which tools try first. */
export const CONNECT_PORT = 8083
/** The port of ksqlDB. */
export const SQL_PORT = 8088
export const SQL_PORT_OPTIONS = {
  errorCode: 50_000,
  maxConnections: 1000,
  hasLongRequests: true,
  hasHttp2: true,
  forwardsMetrics: true,
} as const

export function defaultRegistryUrl(): string {
  return process.env['OTTLA_REGISTRY'] ?? `http://127.0.0.1:${REGISTRY_PORT}`
}

export function defaultConnectUrl(): string {
  return process.env['OTTLA_CONNECT'] ?? `http://127.0.0.1:${CONNECT_PORT}`
}

export function defaultSqlUrl(): string {
  return process.env['OTTLA_SQL'] ?? `http://127.0.0.1:${SQL_PORT}`
}

/**
 * Parses the Connect clusters besides the default one, as `NAME=URL,NAME=URL`, to URLs by name. Throws CliError, which
 * never quotes the text, because a URL can contain a password.
 */
export function parseConnectClusters(text: string = ''): Record<string, string> {
  const urls = new Map<string, string>()
  for (const entry of text.split(',').filter((part) => part.trim() !== '')) {
    const [, name = 'default', url = ''] = /^([a-z][\w-]*)=(https?:\/\/\S+)$/i.exec(entry.trim()) ?? []
    if (name === 'default' || urls.has(name)) {
      throw new CliError(
        'invalid console.connect.clusters or OTTLA_CONNECT_CLUSTERS: expected NAME=URL pairs, such as java=http://127.0.0.1:8084, with distinct names other than "default"',
        { exitCode: 2 },
      )
    }
    urls.set(name, url)
  }
  return Object.fromEntries(urls)
}
