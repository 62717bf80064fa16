/** The HTTP port of a node has no TLS, so by default it takes passwords only from its own machine. */
import type { IncomingMessage } from 'node:http'
import { respond } from '@ottla/http/light'
import { isLoopback } from '@ottla/server'

const KEY = 'ottla.http.allow.plaintext.passwords'

/** The line for the log of a port with a login that other machines reach. */
export function plaintextWarning(isAllowed: boolean): string {
  return isAllowed
    ? `the console and /metrics take passwords over HTTP without TLS, because ${KEY}=true: others on the network can read them`
    : `the console and /metrics refuse other machines, because HTTP has no TLS: run a proxy with TLS on this machine, or set ${KEY}=true`
}

/** Returns null for a connection from this machine. The response asks for no password, so browsers send none. */
export function plaintextRefusal({ socket }: IncomingMessage): Response | null {
  const peer = socket.remoteAddress?.replace(/^::ffff:/, '')
  if (peer !== undefined && isLoopback(peer)) return null
  return respond(403, 'text/plain', `${plaintextWarning(false)}\n`)
}
