/** By default, a port without TLS accepts passwords only from the local machine. */
import type { IncomingMessage } from 'node:http'
import { type IpNetwork, isInNetwork, isLoopback, parseIpAddress, stripMapped } from '@ottla/base'
import { type Exchange, respond } from '@ottla/http/light'
import type { FetchHandler } from './server.ts'

const ALLOW_PLAINTEXT_CONFIG = 'ottla.http.allow.plaintext.passwords'

/** The warning logged for an authenticated port that is reachable from other machines. */
export function plaintextWarning(isAllowed: boolean): string {
  return isAllowed
    ? `the console and /metrics accept passwords over HTTP without TLS, because ${ALLOW_PLAINTEXT_CONFIG}=true: others on the network can read them`
    : `the console and /metrics reject remote clients, because HTTP is unencrypted: run a TLS proxy on this machine, or set ${ALLOW_PLAINTEXT_CONFIG}=true`
}

/** Returns null for a local connection. The response has no challenge, so browsers send no password. */
export function plaintextRefusal(request: IncomingMessage): Response | null {
  return isTrustedPeer(request, []) ? null : respond(403, 'text/plain', `${plaintextWarning(false)}\n`)
}

/** Keeps other machines from bypassing the proxies that provide TLS for `app`. */
export function onlyFromProxies(app: FetchHandler, proxies: readonly IpNetwork[]): FetchHandler {
  return {
    fetch(request, env) {
      const { incoming } = env as Exchange
      if (isTrustedPeer(incoming, proxies)) return app.fetch(request, env)
      const peer = stripMapped(incoming.socket.remoteAddress ?? '')
      return respond(403, 'text/plain', `this port has no TLS, and ${peer} is not one of its --trusted-proxies\n`)
    },
  }
}

function isTrustedPeer({ socket }: IncomingMessage, proxies: readonly IpNetwork[]): boolean {
  if (socket.remoteAddress === undefined) return false
  const peer = stripMapped(socket.remoteAddress)
  return isLoopback(peer) || proxies.some((network) => isInNetwork(parseIpAddress(peer), network))
}
