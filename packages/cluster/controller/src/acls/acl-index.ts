import { type IpAddress, type IpNetwork, isInNetwork, LruCache, parseIpAddress, parseIpNetwork } from '@ottla/base'
import type { AclsImage, StandardAcl } from '@ottla/metadata'
import { PatternType, WILDCARD } from './codes.ts'

interface OfType {
  readonly all: StandardAcl[]
  readonly literal: Map<string, StandardAcl[]>
  readonly prefixed: Map<string, StandardAcl[]>
  /** The lengths of all prefixes. */
  readonly lengths: Set<number>
}

const MAX_CLIENT_HOSTS = 10_000

/** Finds the ACLs of a resource. Every request needs them, so they are sorted once for each change of the ACLs. */
export class AclIndex {
  readonly #types = new Map<number, OfType>()
  /** The hosts of the ACLs. null for one that is neither an address nor a network. */
  readonly #networks = new Map<string, IpNetwork | null>()
  readonly #clientHosts = new LruCache<string, IpAddress | null>({ maxSize: MAX_CLIENT_HOSTS })

  constructor({ acls }: AclsImage) {
    for (const acl of acls.values()) this.#add(acl)
  }

  /** Returns the ACLs whose pattern fits the name. */
  of(resourceType: number, name: string): StandardAcl[] {
    const type = this.#types.get(resourceType)
    if (type === undefined) return []
    const found = [...(type.literal.get(name) ?? [])]
    if (name !== WILDCARD) found.push(...(type.literal.get(WILDCARD) ?? []))
    for (const length of type.lengths) {
      if (length <= name.length) found.push(...(type.prefixed.get(name.slice(0, length)) ?? []))
    }
    return found
  }

  ofType(resourceType: number): readonly StandardAcl[] {
    return this.#types.get(resourceType)?.all ?? []
  }

  /** True if the host of an ACL is this address in any notation, or a network that contains it (KIP-1276). */
  isAtHost(clientHost: string, aclHost: string): boolean {
    const network = this.#networks.get(aclHost) ?? null
    if (network === null) return false
    const address = this.#clientHosts.getOrCompute(clientHost, parseIpAddress)
    return isInNetwork(address, network)
  }

  #add(acl: StandardAcl): void {
    if (!this.#networks.has(acl.host)) this.#networks.set(acl.host, parseIpNetwork(acl.host))
    let type = this.#types.get(acl.resourceType)
    if (type === undefined) {
      type = { all: [], literal: new Map(), prefixed: new Map(), lengths: new Set() }
      this.#types.set(acl.resourceType, type)
    }
    type.all.push(acl)
    const isPrefix = acl.patternType === PatternType.PREFIXED
    if (isPrefix) type.lengths.add(acl.resourceName.length)
    const names = isPrefix ? type.prefixed : type.literal
    const same = names.get(acl.resourceName)
    if (same === undefined) names.set(acl.resourceName, [acl])
    else same.push(acl)
  }
}
