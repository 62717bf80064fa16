import {
  type AllowedNames,
  type Authorizer,
  OPERATION_CODES,
  type Operation,
  type Requester,
  type ResourceKind,
} from '@ottla/dispatch'
import type { AclsImage, MetadataImage, StandardAcl } from '@ottla/metadata'
import { AclIndex } from './acl-index.ts'
import { AclOperation, PatternType, PermissionType, ResourceType, WILDCARD } from './codes.ts'

export interface StandardAuthorizerOptions {
  readonly image: () => MetadataImage
  /** `super.users`: they may do everything. */
  readonly superUsers: ReadonlySet<string>
  /** `allow.everyone.if.no.acl.found`: a resource without ACLs is open to everybody. */
  readonly allowsWithoutAcl: boolean
}

/** These permissions include DESCRIBE. */
const DESCRIBING: ReadonlySet<number> = new Set([
  OPERATION_CODES.READ,
  OPERATION_CODES.WRITE,
  OPERATION_CODES.DELETE,
  OPERATION_CODES.ALTER,
])

/**
 * Decides with the ACLs in the metadata log, by the rules of Kafka's StandardAuthorizer: an ACL that denies wins over
 * all that allow, and a user without a matching ACL has no permission.
 */
export class StandardAuthorizer implements Authorizer {
  readonly #options: StandardAuthorizerOptions
  #indexed: AclsImage | null = null
  #index: AclIndex | null = null

  constructor(options: StandardAuthorizerOptions) {
    this.#options = options
  }

  authorize(who: Requester, operation: Operation, kind: ResourceKind, names: readonly string[]): AllowedNames {
    return new Set(names.filter((name) => this.#allows(who, operation, kind, name)))
  }

  authorizeAny(who: Requester, operation: Operation, kind: ResourceKind): boolean {
    // Like Kafka, ask for some name first. A super user or an ACL for all names decides then.
    if (this.#allows(who, operation, kind, 'hardcode')) return true
    if (!this.#isLoaded) return false
    const code = OPERATION_CODES[operation]
    const own = this.#current()
      .ofType(ResourceType[kind])
      .filter((acl) => this.#isFor(acl, who) && (acl.operation === code || acl.operation === AclOperation.ALL))
    const denied = own.filter(({ permissionType }) => permissionType === PermissionType.DENY)
    const isDenied = ({ resourceName, patternType }: StandardAcl): boolean =>
      denied.some((deny) =>
        deny.patternType === PatternType.PREFIXED
          ? resourceName.startsWith(deny.resourceName)
          : deny.resourceName === WILDCARD ||
            (patternType === PatternType.LITERAL && deny.resourceName === resourceName),
      )
    return own.some((acl) => acl.permissionType === PermissionType.ALLOW && !isDenied(acl))
  }

  #allows(who: Requester, operation: Operation, kind: ResourceKind, name: string): boolean {
    const { superUsers, allowsWithoutAcl } = this.#options
    if (superUsers.has(who.principal)) return true
    // Nobody else has permissions before the ACLs are known.
    if (!this.#isLoaded) return false
    const acls = this.#current().of(ResourceType[kind], name)
    if (acls.length === 0) return allowsWithoutAcl
    let isAllowed = false
    for (const acl of acls) {
      if (!this.#isFor(acl, who) || !isAbout(acl, OPERATION_CODES[operation])) continue
      if (acl.permissionType === PermissionType.DENY) return false
      isAllowed = true
    }
    return isAllowed
  }

  #isFor({ principal, host }: StandardAcl, who: Requester): boolean {
    if (principal !== who.principal && principal !== 'User:*') return false
    return host === WILDCARD || host === who.clientHost || this.#index!.isAtHost(who.clientHost, host)
  }

  get #isLoaded(): boolean {
    return this.#options.image().provenance.lastContainedOffset >= 0
  }

  #current(): AclIndex {
    const { acls } = this.#options.image()
    if (this.#index === null || this.#indexed !== acls) {
      this.#indexed = acls
      this.#index = new AclIndex(acls)
    }
    return this.#index
  }
}

/** An ACL that denies an operation denies only this operation, but one that allows it may include others. */
function isAbout({ operation, permissionType }: StandardAcl, asked: number): boolean {
  if (operation === AclOperation.ALL || operation === asked) return true
  if (permissionType === PermissionType.DENY) return false
  if (asked === OPERATION_CODES.DESCRIBE) return DESCRIBING.has(operation)
  return asked === OPERATION_CODES.DESCRIBE_CONFIGS && operation === OPERATION_CODES.ALTER_CONFIGS
}
