/**
 * Finds requests that another website has made. A page on the internet can send requests to this machine, and can give
 * its own name the address 127.0.0.1.
 */

import type { IncomingMessage } from 'node:http'
import { isCrossSite } from '@ottla/http/auth'

const LOOPBACK = /^(?:127(?:\.\d{1,3}){3}|localhost|\[::1\])(?::\d+)?$/
/**
 * An address, a name without a dot, or a name that only private networks have. No website on the internet can own one
 * of them.
 */
const PRIVATE_HOST =
  /^(?:\d+(?:\.\d+){3}|\[[\da-f:.]+\]|[\w-]*|[\w.-]+\.(?:localhost|local|internal|svc)\.?)(?::\d+)?$/i

/** Returns the reason why a request is refused, or null. `isOnlyHere` means that the port is only for this machine. */
export function refusal(
  { headers }: IncomingMessage,
  isOnlyHere: boolean,
  allowedOrigins?: readonly string[],
): string | null {
  const { host = '' } = headers
  if (isOnlyHere && !LOOPBACK.test(host)) {
    return `This page is for this machine only. Open it as http://127.0.0.1 and not as http://${host.slice(0, 100)}. A broker with a login behind a proxy needs ottla.http.trusted.proxies`
  }
  if (allowedOrigins?.includes(headers.origin ?? '') === true || !isCrossSite({ headers })) return null
  const advice = allowedOrigins === undefined ? '' : '. If it is yours, start the gateway with --allow-origin ORIGIN'
  return `Another website has sent this request${advice}`
}

/**
 * Like `refusal`, for the metrics of a port that is only for this machine. Prometheus may use the name of the machine
 * or of a container.
 */
export function metricsRefusal({ headers: { host = '' } }: IncomingMessage): string | null {
  if (PRIVATE_HOST.test(host)) return null
  return `The metrics are for this machine only. Ask for them at http://127.0.0.1 and not at http://${host.slice(0, 100)}`
}
