/** The decision of Kafka's StandardAuthorizer. Brokers enforce it, and the console explains it. */
import { type IpNetwork, isInNetwork, LruCache, parseIpNetwork } from '@ottla/base'
import { pushAll } from '@ottla/base/arrays'
import { AclOperation, CLUSTER_NAME, PatternType, PermissionType, ResourceType, WILDCARD } from './acl-codes.ts'
import { type ControlResources, isExplicitAcl, requiresLiteralAcl } from './control-resources.ts'

export interface AclBinding {
  readonly resourceType: number
  readonly resourceName: string
  readonly patternType: number
  readonly principal: string
  readonly host: string
  readonly operation: number
  readonly permissionType: number
}

export interface AuthorizerSettings {
  /** `super.users`: they may do everything. */
  readonly superUsers: ReadonlySet<string>
  /** `allow.everyone.if.no.acl.found`: a resource without ACLs is open to everybody. */
  readonly allowsWithoutAcl: boolean
  /** null if patterns also match control topics and groups, as in Apache Kafka. */
  readonly controlResources: ControlResources | null
}

interface Requester {
  readonly principal: string
  /** An address, or a network that stands for all its addresses. */
  readonly clientHost: string
}

/**
 * The deciding ACL, or why there is none: the resource is open (`no rules for the resource`), no ACL matches
 * (`no rule`), or only a pattern matches a control resource (`no literal rule`).
 */
type Decision<T> = T | 'super user' | 'no rules for the resource' | 'no rule' | 'no literal rule'

export function isAllowed(decision: Decision<AclBinding>): boolean {
  if (typeof decision === 'string') return decision === 'super user' || decision === 'no rules for the resource'
  return decision.permissionType === PermissionType.ALLOW
}

/** An operation is also allowed by an ACL for one of these. A denial implies nothing. */
const IMPLIED_BY: Readonly<Record<number, readonly number[]>> = {
  [AclOperation.DESCRIBE]: [AclOperation.READ, AclOperation.WRITE, AclOperation.DELETE, AclOperation.ALTER],
  [AclOperation.DESCRIBE_CONFIGS]: [AclOperation.ALTER_CONFIGS],
}

interface ResourceTypeIndex<T> {
  readonly all: T[]
  readonly literal: Map<string, T[]>
  readonly prefixed: Map<string, T[]>
  /** The lengths of all prefixes. */
  readonly prefixLengths: Set<number>
}

const KAFKA_DEFAULTS: AuthorizerSettings = { superUsers: new Set(), allowsWithoutAcl: false, controlResources: null }
const MAX_CLIENT_HOSTS = 10_000

/** Indexes ACLs by resource for per-request lookups. Rebuilt whenever the ACLs change. */
export class AclIndex<T extends AclBinding> {
  readonly #byResourceType = new Map<number, ResourceTypeIndex<T>>()
  /** The hosts of the ACLs. null for one that is neither an address nor a network. */
  readonly #networks = new Map<string, IpNetwork | null>()
  readonly #settings: AuthorizerSettings
  readonly #clientHosts = new LruCache<string, IpNetwork | null>({ maxSize: MAX_CLIENT_HOSTS })

  constructor(acls: Iterable<T>, settings: AuthorizerSettings = KAFKA_DEFAULTS) {
    this.#settings = settings
    for (const acl of acls) this.#add(acl)
  }

  /** A denial wins over every grant. A direct grant is reported before an implied one. */
  decide(requester: Requester, operation: number, resourceType: number, name: string): Decision<T> {
    if (this.#settings.superUsers.has(requester.principal)) return 'super user'
    const acls = this.of(resourceType, name)
    if (acls.length === 0 && this.#settings.allowsWithoutAcl) return 'no rules for the resource'
    let direct: T | undefined
    let implied: T | undefined
    for (const acl of acls) {
      if (!this.appliesTo(acl, requester)) continue
      const isDenial = acl.permissionType === PermissionType.DENY
      if (acl.operation === operation || acl.operation === AclOperation.ALL) {
        if (isDenial) return acl
        if (direct === undefined || (!isExplicitAcl(direct, name) && isExplicitAcl(acl, name))) direct = acl
      } else if (!isDenial && IMPLIED_BY[operation]?.includes(acl.operation) === true) {
        implied ??= acl
      }
    }
    const grant = direct ?? implied
    if (grant === undefined) return 'no rule'
    const isPattern = !isExplicitAcl(grant, name)
    return isPattern && this.#ignoresPatterns(requester, operation, resourceType, name) ? 'no literal rule' : grant
  }

  /** Administrators and nodes are exempt, because they can grant themselves any permission anyway. */
  #ignoresPatterns(requester: Requester, operation: number, resourceType: number, name: string): boolean {
    const { controlResources } = this.#settings
    if (controlResources === null || !requiresLiteralAcl(controlResources, operation, resourceType, name)) return false
    return ![AclOperation.ALTER, AclOperation.CLUSTER_ACTION].some((clusterOperation) =>
      isAllowed(this.decide(requester, clusterOperation, ResourceType.CLUSTER, CLUSTER_NAME)),
    )
  }

  /** Returns the ACLs whose pattern matches the name, exact matches first. */
  of(resourceType: number, name: string): T[] {
    const type = this.#byResourceType.get(resourceType)
    if (type === undefined) return []
    const found = [...(type.literal.get(name) ?? [])]
    if (name !== WILDCARD) pushAll(found, type.literal.get(WILDCARD) ?? [])
    for (const length of type.prefixLengths) {
      if (length <= name.length) pushAll(found, type.prefixed.get(name.slice(0, length)) ?? [])
    }
    return found
  }

  ofType(resourceType: number): readonly T[] {
    return this.#byResourceType.get(resourceType)?.all ?? []
  }

  /** Matches principal and host. An ACL's host can be an address in any notation, or a network (KIP-1276). */
  appliesTo({ principal, host }: T, requester: Requester): boolean {
    if (principal !== requester.principal && principal !== 'User:*') return false
    if (host === WILDCARD || host === requester.clientHost) return true
    const network = this.#networks.get(host) ?? null
    if (network === null) return false
    const client = this.#clientHosts.getOrCompute(requester.clientHost, parseIpNetwork)
    return client !== null && client.prefixLength >= network.prefixLength && isInNetwork(client, network)
  }

  #add(acl: T): void {
    if (!this.#networks.has(acl.host)) this.#networks.set(acl.host, parseIpNetwork(acl.host))
    let type = this.#byResourceType.get(acl.resourceType)
    if (type === undefined) {
      type = { all: [], literal: new Map(), prefixed: new Map(), prefixLengths: new Set() }
      this.#byResourceType.set(acl.resourceType, type)
    }
    type.all.push(acl)
    const isPrefix = acl.patternType === PatternType.PREFIXED
    if (isPrefix) type.prefixLengths.add(acl.resourceName.length)
    const names = isPrefix ? type.prefixed : type.literal
    const existing = names.get(acl.resourceName)
    if (existing === undefined) names.set(acl.resourceName, [acl])
    else existing.push(acl)
  }
}
