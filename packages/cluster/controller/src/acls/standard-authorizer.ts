import {
  type AllowedNames,
  type Authorizer,
  OPERATION_CODES,
  type Operation,
  type Requester,
  type ResourceKind,
} from '@ottla/dispatch'
import type { AclsImage, MetadataImage, StandardAcl } from '@ottla/metadata'
import {
  AclIndex,
  AclOperation,
  type AuthorizerSettings,
  isAllowed,
  PatternType,
  PermissionType,
  ResourceType,
  requiresLiteralAcl,
  WILDCARD,
} from '@ottla/protocol'

export interface StandardAuthorizerOptions extends AuthorizerSettings {
  readonly image: () => MetadataImage
  /** Called for each denial that Apache Kafka would have allowed. */
  readonly onPatternIgnored?: (principal: string, operation: Operation, kind: ResourceKind, name: string) => void
}

/** Authorizes requests against the ACLs in the metadata log. */
export class StandardAuthorizer implements Authorizer {
  readonly #options: StandardAuthorizerOptions
  #indexedImage: AclsImage | null = null
  #index: AclIndex<StandardAcl> | null = null

  constructor(options: StandardAuthorizerOptions) {
    this.#options = options
  }

  authorize(requester: Requester, operation: Operation, kind: ResourceKind, names: readonly string[]): AllowedNames {
    return new Set(names.filter((name) => this.#allows(requester, operation, kind, name)))
  }

  authorizeAny(requester: Requester, operation: Operation, kind: ResourceKind): boolean {
    // Like Kafka, try an arbitrary name first, which covers super users and wildcard ACLs.
    if (this.#allows(requester, operation, kind, 'hardcode')) return true
    if (!this.#isLoaded) return false
    const code = OPERATION_CODES[operation]
    const index = this.#currentIndex()
    const applicable = index
      .ofType(ResourceType[kind])
      .filter(
        (acl) => index.appliesTo(acl, requester) && (acl.operation === code || acl.operation === AclOperation.ALL),
      )
    const denied = applicable.filter(({ permissionType }) => permissionType === PermissionType.DENY)
    const isDenied = ({ resourceName, patternType }: StandardAcl): boolean =>
      denied.some((deny) =>
        deny.patternType === PatternType.PREFIXED
          ? resourceName.startsWith(deny.resourceName)
          : deny.resourceName === WILDCARD ||
            (patternType === PatternType.LITERAL && deny.resourceName === resourceName),
      )
    return applicable.some((acl) => acl.permissionType === PermissionType.ALLOW && !isDenied(acl))
  }

  isControlTopic(name: string): boolean {
    const { controlResources } = this.#options
    return (
      controlResources !== null && requiresLiteralAcl(controlResources, AclOperation.WRITE, ResourceType.TOPIC, name)
    )
  }

  #allows(requester: Requester, operation: Operation, kind: ResourceKind, name: string): boolean {
    // Super users need no index. Everyone else is denied until the ACLs have loaded.
    if (this.#options.superUsers.has(requester.principal)) return true
    if (!this.#isLoaded) return false
    const decision = this.#currentIndex().decide(requester, OPERATION_CODES[operation], ResourceType[kind], name)
    if (decision === 'no literal rule') this.#options.onPatternIgnored?.(requester.principal, operation, kind, name)
    return isAllowed(decision)
  }

  get #isLoaded(): boolean {
    return this.#options.image().provenance.lastContainedOffset >= 0
  }

  #currentIndex(): AclIndex<StandardAcl> {
    const { acls } = this.#options.image()
    if (this.#index === null || this.#indexedImage !== acls) {
      this.#indexedImage = acls
      this.#index = new AclIndex(acls.acls.values(), this.#options)
    }
    return this.#index
  }
}
