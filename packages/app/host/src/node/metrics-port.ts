/** A port for scrapers on other machines: HTTPS, with a bearer token that grants nothing but `/metrics`. */

import { readFileSync } from 'node:fs'
import type { IncomingMessage } from 'node:http'
import { type Clock, type Logger, type MetricRegistry, NetworkError } from '@ottla/base'
import { respond } from '@ottla/http/light'
import { decodeText } from '@ottla/io-node/text-files'
import { ConfigError } from '@ottla/metadata'
import type { MetricsPortSettings, RealSecurity } from '@ottla/server'
import { type HttpOptions, type HttpServer, startHttp } from '../http/server.ts'
import { matchesSecret } from '../login/listed-users.ts'
import { CliError, errorText } from '../process/cli-error.ts'

/** Attempts are not throttled, so the token must be too long to guess. */
const MIN_TOKEN_LENGTH = 32
/** Requests cause at most one read of the token file per interval. */
const RELOAD_INTERVAL_MS = 1000

interface MetricsPortOptions extends MetricsPortSettings, Pick<HttpOptions, 'notHealthy' | 'notReady' | 'scrape'> {
  readonly clock: Clock
  readonly logger: Logger
  readonly metrics: MetricRegistry
  readonly security: RealSecurity
}

/** Throws ConfigError for an unusable token or certificate, and CliError if the port cannot be bound. */
export async function openMetricsPort(options: MetricsPortOptions): Promise<HttpServer> {
  const currentToken = watchToken(options)
  const rejectionOf = ({ headers }: IncomingMessage): Response | null => {
    const presented = /^Bearer (.+)$/i.exec(headers.authorization ?? '')?.[1] ?? ''
    if (matchesSecret(presented, currentToken())) return null
    const response = respond(401, 'text/plain', 'send the content of ottla.metrics.token.file as a bearer token\n')
    response.headers.set('www-authenticate', 'Bearer')
    return response
  }
  try {
    return await startHttp({
      ...options,
      ...options.address,
      tls: options.security.certificates(options.listener),
      checkReader: (request) => Promise.resolve(rejectionOf(request)),
    })
  } catch (error) {
    throw error instanceof NetworkError ? new CliError(`ottla.metrics.address: ${error.message}`) : error
  }
}

/** The result returns undefined while the file is unusable, so removing it revokes the token. */
function watchToken({ tokenFile, clock, logger }: MetricsPortOptions): () => string | undefined {
  let token: string | undefined = readToken(tokenFile)
  let readAtMs = clock.monotonic()
  return () => {
    if (clock.monotonic() - readAtMs < RELOAD_INTERVAL_MS) return token
    readAtMs = clock.monotonic()
    try {
      token = readToken(tokenFile)
    } catch (error) {
      if (token !== undefined) {
        logger.log('error', 'cannot read the token file: the metrics port rejects all scrapes', {
          error: errorText(error),
        })
      }
      token = undefined
    }
    return token
  }
}

function readToken(file: string): string {
  let token: string
  try {
    token = decodeText(readFileSync(file), file).trim()
  } catch (error) {
    throw new ConfigError(`ottla.metrics.token.file cannot be read: ${(error as Error).message}`)
  }
  if (token.length >= MIN_TOKEN_LENGTH && /^[!-~]+$/.test(token)) return token
  throw new ConfigError(
    `ottla.metrics.token.file: ${file} must contain at least ${MIN_TOKEN_LENGTH} ASCII characters without spaces, such as the output of \`openssl rand -hex 32\``,
  )
}
