/** The default service addresses. Importing this module loads no server code. */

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
