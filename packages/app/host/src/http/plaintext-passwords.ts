/** A node's HTTP port has no TLS, so by default it accepts passwords only from the local machine. */
import type { IncomingMessage } from 'node:http'
import { isLoopback } from '@ottla/base'
import { respond } from '@ottla/http/light'

const ALLOW_PLAINTEXT_CONFIG = 'ottla.http.allow.plaintext.passwords'

/** The warning logged for an authenticated port that is reachable from other machines. */
export function plaintextWarning(isAllowed: boolean): string {
  return isAllowed
    ? `the console and /metrics accept passwords over HTTP without TLS, because ${ALLOW_PLAINTEXT_CONFIG}=true: others on the network can read them`
    : `the console and /metrics reject remote clients, because HTTP is unencrypted: run a TLS proxy on this machine, or set ${ALLOW_PLAINTEXT_CONFIG}=true`
}

/** Returns null for a local connection. The response has no challenge, so browsers send no password. */
export function plaintextRefusal({ socket }: IncomingMessage): Response | null {
  const peer = socket.remoteAddress?.replace(/^::ffff:/, '')
  if (peer !== undefined && isLoopback(peer)) return null
  return respond(403, 'text/plain', `${plaintextWarning(false)}\n`)
}
