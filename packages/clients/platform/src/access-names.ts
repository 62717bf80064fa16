/**
 * Brokers store ACLs, users and quotas whose names match nothing, so that a mistyped DENY denies nothing. Every
 * interface checks what it creates here. Removals and copies are not checked, because such entries may exist.
 */
import { parseIpNetwork } from '@ottla/base'
import type { Acl } from '@ottla/client'

/** Throws the caller's kind of error. */
type Refuse = (message: string) => never

export function checkAcl({ principal, host, resource, pattern, name }: Acl, refuse: Refuse): void {
  checkUserName(principal.slice(principal.indexOf(':') + 1), refuse)
  if (host !== '*' && parseIpNetwork(host) === null) {
    refuse(`the host ${host} would match no client. Specify an IP address, or a network such as 10.0.0.0/8`)
  }
  if (pattern === 'prefixed' && name === '*') {
    refuse('the prefix "*" is not a wildcard. To match all names, use * without making it a prefix')
  }
  if (resource === 'topic' && !/^(?:\*|[\w.-]+)$/.test(name)) {
    refuse(`"${name}" would match no topic. Name one topic, or match the start of its name as a prefix, without *`)
  }
}

/** Refuses a slip of the hand, and a name that no URL can contain. */
export function checkUserName(name: string, refuse: Refuse): void {
  const intended = name.trim().replace(/^User:/, '')
  if (intended !== name) refuse(`invalid user name "${name}". Did you mean "${intended}"?`)
  if (/^\.\.?$/.test(name)) refuse(`invalid user name "${name}"`)
}
