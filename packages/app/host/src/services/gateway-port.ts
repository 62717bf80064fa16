import { CliError } from '../process/cli-error.ts'
import type { LazyServiceOptions } from './lazy-service.ts'

/** Every event stream occupies a connection. */
const MAX_CONNECTIONS = 20_000

/** The gateway's HTTP server options. Throws CliError for an invalid origin. */
export function gatewayPortOptions(allowedOrigins: readonly string[] = []): Omit<LazyServiceOptions, 'host' | 'port'> {
  for (const origin of allowedOrigins) {
    if (origin !== 'null' && URL.parse(origin)?.origin === origin) continue
    throw new CliError(`"${origin}" is not an origin: write it like https://shop.example or http://localhost:3000`, {
      exitCode: 2,
    })
  }
  return { errorCode: 500, allowedOrigins, maxConnections: MAX_CONNECTIONS, hasLongRequests: true }
}
