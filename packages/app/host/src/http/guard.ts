/** Rejects cross-site requests and DNS rebinding, by which a public website could reach a loopback port. */

import type { IncomingMessage } from 'node:http'
import { isCrossSite } from '@ottla/http/auth'

const LOOPBACK = /^(?:127(?:\.\d{1,3}){3}|localhost|\[::1\])(?::\d+)?$/
/** An IP address, a single-label name or a private-network name. No public website can own these. */
const PRIVATE_HOST =
  /^(?:\d+(?:\.\d+){3}|\[[\da-f:.]+\]|[\w-]*|[\w.-]+\.(?:localhost|local|internal|svc)\.?)(?::\d+)?$/i

/** Returns the reason for rejecting a request, or null. */
export function rejectionReason(
  { headers }: IncomingMessage,
  isLoopbackOnly: boolean,
  allowedOrigins?: readonly string[],
): string | null {
  const { host = '' } = headers
  if (isLoopbackOnly && !LOOPBACK.test(host)) {
    return `This page is available only on this machine. Open http://127.0.0.1 instead of http://${host.slice(0, 100)}. To serve an authenticated broker's console behind a proxy, set ottla.http.trusted.proxies`
  }
  if (allowedOrigins?.includes(headers.origin ?? '') === true || !isCrossSite({ headers })) return null
  const advice =
    allowedOrigins === undefined ? '' : '. To allow this origin, start the gateway with --allow-origin ORIGIN'
  return `Cross-origin request rejected${advice}`
}

/** The check for `/metrics` on a loopback port, where Prometheus may use a machine or container name. */
export function metricsRejectionReason({ headers: { host = '' } }: IncomingMessage): string | null {
  if (PRIVATE_HOST.test(host)) return null
  return `Metrics are available only on this machine. Use http://127.0.0.1 instead of http://${host.slice(0, 100)}`
}
