import { CliError } from '../process/cli-error.ts'
import type { LazyServiceOptions } from './lazy-service.ts'

/** Every event stream occupies a connection. */
const MAX_CONNECTIONS = 20_000

/** The gateway's HTTP server options. Throws CliError for an invalid origin. */
export function gatewayPortOptions(allowedOrigins: readonly string[] = []): Omit<LazyServiceOptions, 'host' | 'port'> {
  for (const origin of allowedOrigins) {
    if (origin !== 'null' && URL.parse(origin)?.origin === origin) continue
    throw new CliError(
      `invalid origin "${origin}": expected a value such as https://shop.example or http://localhost:3000`,
      {
        exitCode: 2,
      },
    )
  }
  return { errorCode: 500, allowedOrigins, maxConnections: MAX_CONNECTIONS, hasLongRequests: true }
}
