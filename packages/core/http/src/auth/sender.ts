import type { IncomingMessage } from 'node:http'
import { type IpNetwork, isInNetwork, parseIpAddress, stripMapped } from '@ottla/base'

/**
 * The address of the sender, in the notation of ACLs. Each proxy appends the address that it sees to `X-Forwarded-For`,
 * and a client can write anything before that. So the sender is the last address that is not a trusted proxy.
 */
export function clientAddress({ socket, headers }: IncomingMessage, trustedProxies: readonly IpNetwork[]): string {
  let host = stripMapped(socket.remoteAddress ?? '')
  if (trustedProxies.length === 0) return host
  const hops = String(headers['x-forwarded-for'] ?? '').split(',')
  while (trustedProxies.some((network) => isInNetwork(parseIpAddress(host), network))) {
    // Some proxies add the port.
    const hop = (hops.pop() ?? '').trim().replace(/^\[(.*)\](?::\d+)?$|^([\d.]+):\d+$/, '$1$2')
    if (parseIpAddress(hop) === null) break
    host = stripMapped(hop)
  }
  return host
}

/** True if a browser sent the request on behalf of another website. Other programs omit these headers. */
export function isCrossSite({ headers }: Pick<IncomingMessage, 'headers'>): boolean {
  const { host = '', origin } = headers
  if (origin !== undefined && origin !== `http://${host}` && origin !== `https://${host}`) return true
  const site = headers['sec-fetch-site']
  return site === 'cross-site' && headers['sec-fetch-mode'] !== 'navigate'
}
