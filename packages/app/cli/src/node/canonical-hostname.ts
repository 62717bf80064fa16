import { lookup, lookupService } from 'node:dns/promises'

/**
 * The fully qualified name of a host, from a reverse lookup that a forward lookup confirms. Kafka advertises this name
 * for a listener without a host, so certificates and clients depend on it. Falls back to `hostname`.
 */
export async function canonicalHostnameOf(hostname: string): Promise<string> {
  try {
    const { address } = await lookup(hostname, { order: 'ipv4first' })
    const { hostname: name } = await lookupService(address, 0)
    const isConfirmed = (await lookup(name, { all: true })).some((found) => found.address === address)
    return isConfirmed && !/^localhost(\.|$)/.test(name) ? name : hostname
  } catch {
    return hostname
  }
}
