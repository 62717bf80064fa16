/**
 * Every handler calls `authorize`, and omits or rejects unauthorized resources. Operation and resource names follow
 * Kafka's ACLs.
 */
import { AclOperation, CLUSTER_NAME } from '@ottla/protocol'

export type Operation =
  | 'READ'
  | 'WRITE'
  | 'CREATE'
  | 'DELETE'
  | 'ALTER'
  | 'DESCRIBE'
  | 'CLUSTER_ACTION'
  | 'DESCRIBE_CONFIGS'
  | 'ALTER_CONFIGS'
  | 'IDEMPOTENT_WRITE'
  | 'CREATE_TOKENS'
  | 'DESCRIBE_TOKENS'

export type ResourceKind = 'TOPIC' | 'GROUP' | 'CLUSTER' | 'TRANSACTIONAL_ID' | 'DELEGATION_TOKEN' | 'USER'

export { CLUSTER_NAME }

/** The client that sends a request. */
export interface Requester {
  /** Type and name, for example `User:alice`. */
  readonly principal: string
  /** Address of the client, without the port. */
  readonly clientHost: string
}

/** The authorized subset of the requested names. The result is undefined for any other name. */
export interface AllowedNames {
  has(name: string): boolean
}

/** Checks permissions. Synchronous, because it is on the path of every request. */
export interface Authorizer {
  authorize(requester: Requester, operation: Operation, kind: ResourceKind, names: readonly string[]): AllowedNames
  /** True if the client may perform the operation on any resource of this kind, existing or not. */
  authorizeAny(requester: Requester, operation: Operation, kind: ResourceKind): boolean
  /** True if changing this topic requires a literal ACL. Default: false. */
  isControlTopic?(name: string): boolean
}

/** The authorizer of a cluster without ACLs. */
export const allowEverything: Authorizer = {
  authorize: () => ALL_NAMES,
  authorizeAny: () => true,
}

const ALL_NAMES: AllowedNames = { has: () => true }

/** Checks the permissions of one client. */
export interface Access {
  authorize(operation: Operation, kind: ResourceKind, names: readonly string[]): AllowedNames
  authorizeAny(operation: Operation, kind: ResourceKind): boolean
  isControlTopic(name: string): boolean
}

/** Checks a single name. */
export function isAllowed(access: Access, operation: Operation, kind: ResourceKind, name: string): boolean {
  return access.authorize(operation, kind, [name]).has(name)
}

export function isAllowedOnCluster(access: Access, operation: Operation): boolean {
  return isAllowed(access, operation, 'CLUSTER', CLUSTER_NAME)
}

/**
 * Checks an operation that the cluster resource grants for all topics. Like a wildcard, that grant stops at control
 * topics, except for administrators, nodes, and a service that creates a topic which it may write.
 */
export function authorizeOnClusterOrTopics(
  access: Access,
  operation: 'CREATE' | 'DELETE',
  names: readonly string[],
  hasClusterGrant: boolean = isAllowedOnCluster(access, operation),
): AllowedNames {
  if (!hasClusterGrant) return access.authorize(operation, 'TOPIC', names)
  const isCovered = (name: string): boolean =>
    !access.isControlTopic(name) ||
    isAllowed(access, operation, 'TOPIC', name) ||
    (operation === 'CREATE' && isAllowed(access, 'WRITE', 'TOPIC', name)) ||
    isAllowedOnCluster(access, 'ALTER') ||
    isAllowedOnCluster(access, 'CLUSTER_ACTION')
  return new Set(names.filter(isCovered))
}

/** The value of the fields for authorized operations if the client did not request them (KIP-430). */
export const OPERATIONS_NOT_REQUESTED = -2147483648

/** Operations that exist for each kind of resource. */
const OPERATIONS: Readonly<Record<'TOPIC' | 'GROUP' | 'CLUSTER', readonly Operation[]>> = {
  TOPIC: ['READ', 'WRITE', 'CREATE', 'DELETE', 'ALTER', 'DESCRIBE', 'DESCRIBE_CONFIGS', 'ALTER_CONFIGS'],
  GROUP: ['READ', 'DELETE', 'DESCRIBE', 'DESCRIBE_CONFIGS', 'ALTER_CONFIGS'],
  CLUSTER: ['CREATE', 'ALTER', 'DESCRIBE', 'CLUSTER_ACTION', 'DESCRIBE_CONFIGS', 'ALTER_CONFIGS', 'IDEMPOTENT_WRITE'],
}

/** Codes of the operations in ACLs; in a bit field each operation is the bit of its code. */
export const OPERATION_CODES: Readonly<Record<Operation, number>> = AclOperation

/** The client's permissions for each of the names, as the bit field in responses (KIP-430). */
export function allowedOperations(
  access: Access,
  kind: 'TOPIC' | 'GROUP' | 'CLUSTER',
  names: readonly string[],
): (name: string) => number {
  const allowed = OPERATIONS[kind].map((operation) => ({
    bit: 1 << OPERATION_CODES[operation],
    names: access.authorize(operation, kind, names),
  }))
  return (name) => allowed.reduce((field, grant) => (grant.names.has(name) ? field | grant.bit : field), 0)
}
