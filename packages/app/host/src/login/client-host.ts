import type { IncomingMessage } from 'node:http'
import { type IpNetwork, isInNetwork, parseIpAddress, stripMapped } from '@ottla/base'

/**
 * The address of the sender, as ACLs have it. Each proxy appends the address that it sees to `X-Forwarded-For`, and a
 * client can write anything before that. So the sender is the last address that is not a trusted proxy.
 */
export function clientHostOf({ socket, headers }: IncomingMessage, trustedProxies: readonly IpNetwork[]): string {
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
