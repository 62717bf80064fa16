import type { GroupRequestContext } from '@ottla/coordinator'
import type { Call } from '../handler.ts'

export function groupContext(call: Call): GroupRequestContext {
  const { apiVersion, clientId, connection } = call
  return { apiVersion, clientId, clientHost: javaHost(connection.clientHost) }
}

/**
 * The address in Java's format: `/1.2.3.4`, or for IPv6 all eight groups, `/0:0:0:0:0:0:0:1`. Tools compare and parse
 * it.
 */
export function javaHost(address: string): string {
  const [text = '', zone] = address.split('%')
  if (!text.includes(':')) return `/${address}`
  const mapped = /^::ffff:(\d+\.\d+\.\d+\.\d+)$/i.exec(text)
  if (mapped !== null) return `/${mapped[1]}`
  const [head = '', tail] = text.split('::')
  const before = ipv6GroupsOf(head)
  const after = ipv6GroupsOf(tail ?? '')
  const zeros: string[] =
    tail === undefined ? [] : Array<string>(Math.max(0, 8 - before.length - after.length)).fill('0')
  const groups = [...before, ...zeros, ...after].join(':')
  return zone === undefined ? `/${groups}` : `/${groups}%${zone}`
}

function ipv6GroupsOf(part: string): string[] {
  return part === '' ? [] : part.split(':').map((group) => Number.parseInt(group, 16).toString(16))
}
