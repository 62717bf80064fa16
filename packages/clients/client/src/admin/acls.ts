import { type OptionRules, option } from '@ottla/base'
import {
  type AclBinding,
  CreateAclsRequestType,
  DeleteAclsRequestType,
  DescribeAclsRequestType,
  type DescribeAclsResponse,
} from '@ottla/protocol'
import { checkOptions } from '../check-options.ts'
import { anyBroker, controller } from '../engine/destination.ts'
import type { Engine } from '../engine/engine.ts'
import { KafkaError } from '../errors.ts'
import { CALL_OPTIONS } from './option-names.ts'
import { type AdminCallOptions, type OneOrMany, Outcomes, toArray } from './partial.ts'

/** Protocol codes. */
const RESOURCES = { topic: 2, group: 3, cluster: 4, 'transactional-id': 5, 'delegation-token': 6, user: 7 } as const
const PATTERNS = { literal: 3, prefixed: 4 } as const
const OPERATIONS = {
  all: 2,
  read: 3,
  write: 4,
  create: 5,
  delete: 6,
  alter: 7,
  describe: 8,
  'cluster-action': 9,
  'describe-configs': 10,
  'alter-configs': 11,
  'idempotent-write': 12,
  'create-tokens': 13,
  'describe-tokens': 14,
  'two-phase-commit': 15,
} as const
const PERMISSIONS = { deny: 2, allow: 3 } as const
const MATCH_ANY = 1

export interface Acl {
  readonly resource: keyof typeof RESOURCES
  /** `*` means all names. The name of the cluster is `kafka-cluster`. */
  readonly name: string
  /** With `prefixed`, the ACL is for all names that begin with `name`. */
  readonly pattern: keyof typeof PATTERNS
  /** For example `User:alice`. `User:*` means all users. */
  readonly principal: string
  /** An address, or `*`. */
  readonly host: string
  readonly operation: keyof typeof OPERATIONS
  readonly permission: keyof typeof PERMISSIONS
}

/** Defaults: `pattern` is literal, `host` is `*` and `permission` is allow. */
export type NewAcl = Pick<Acl, 'resource' | 'name' | 'principal' | 'operation'> & Partial<Acl>

/** An ignored field would widen a filter to all ACLs, or turn a denial into a grant. */
const ACL_FIELDS: OptionRules<Acl> = {
  resource: option.knownAs(option.oneOf(...Object.keys(RESOURCES)), 'resourceType'),
  name: option.knownAs(option.string, 'resourceName'),
  pattern: option.knownAs(option.oneOf(...Object.keys(PATTERNS)), 'patternType', 'resourcePatternType'),
  principal: option.string,
  host: option.string,
  operation: option.oneOf(...Object.keys(OPERATIONS)),
  permission: option.knownAs(option.oneOf(...Object.keys(PERMISSIONS)), 'permissionType'),
}

export function bindingOf(acl: Acl): AclBinding {
  return {
    resourceType: RESOURCES[acl.resource],
    resourceName: acl.name,
    patternType: PATTERNS[acl.pattern],
    principal: acl.principal,
    host: acl.host,
    operation: OPERATIONS[acl.operation],
    permissionType: PERMISSIONS[acl.permission],
  }
}

/** `admin.acls`: the permissions of users (KIP-140). */
export class Acls {
  readonly #engine: Engine

  /** @internal */
  constructor(engine: Engine) {
    this.#engine = engine
  }

  /**
   * Returns all ACLs with the values in `filter`. Throws a KafkaError, for example SECURITY_DISABLED if the cluster has
   * no authorizer.
   */
  async list(filter: Partial<Acl> = {}, options: AdminCallOptions = {}): Promise<Acl[]> {
    checkOptions('`acls.list`', options, CALL_OPTIONS)
    const type = DescribeAclsRequestType
    const response = await this.#engine.call(type, type.create(toWireFilter(filter)), anyBroker, options)
    return response.resources.flatMap((resource) => resource.acls.map((acl) => fromWireAcl({ ...resource, ...acl })))
  }

  /**
   * Creates ACLs, and returns them with their defaults. Throws PartialError, for example with SECURITY_DISABLED if the
   * cluster has no authorizer.
   */
  async create(acls: OneOrMany<NewAcl>, options: AdminCallOptions = {}): Promise<Acl[]> {
    checkOptions('`acls.create`', options, CALL_OPTIONS)
    for (const acl of toArray(acls)) checkOptions('an ACL', acl, ACL_FIELDS)
    const requested = toArray(acls).map(
      ({ pattern = 'literal', host = '*', permission = 'allow', ...acl }): Acl => ({
        pattern,
        host,
        permission,
        ...acl,
      }),
    )
    const type = CreateAclsRequestType
    const body = type.create({
      creations: requested
        .map(bindingOf)
        .map(({ patternType, ...binding }) => ({ ...binding, resourcePatternType: patternType, unknownTags: null })),
    })
    const { results } = await this.#engine.call(type, body, controller, options)
    const outcomes = new Outcomes<Acl>()
    for (const [index, acl] of requested.entries()) {
      outcomes.take(aclName(acl), results[index]!, { request: 'CreateAcls' }, () => acl)
    }
    return outcomes.settle()
  }

  /**
   * Deletes all ACLs with the values in `filter`, and returns them. `{}` deletes every ACL of the cluster. Throws a
   * KafkaError, for example SECURITY_DISABLED if the cluster has no authorizer.
   */
  async delete(filter: Partial<Acl>, options: AdminCallOptions = {}): Promise<Acl[]> {
    checkOptions('`acls.delete`', options, CALL_OPTIONS)
    // A variable that is undefined by mistake must not widen the deletion.
    for (const [field, value] of Object.entries<unknown>(filter)) {
      if (value !== undefined) continue
      throw new KafkaError(
        'INVALID_ARGUMENT',
        `\`${field}\` is undefined in the ACL filter. To match any value, omit it.`,
      )
    }
    const type = DeleteAclsRequestType
    const body = type.create({ filters: [toWireFilter(filter)] })
    const response = await this.#engine.call(type, body, controller, {
      ...options,
      errorOf: (found) => found.filterResults[0]?.errorCode ?? 0,
    })
    const outcomes = new Outcomes<Acl>()
    for (const match of response.filterResults[0]!.matchingAcls) {
      const acl = fromWireAcl(match)
      outcomes.take(aclName(acl), match, { request: 'DeleteAcls' }, () => acl)
    }
    return outcomes.settle()
  }
}

function aclName({ permission, principal, operation, resource, name }: Acl): string {
  return `${permission} ${principal} ${operation} ${resource}:${name}`
}

function toWireFilter(filter: Partial<Acl>) {
  checkOptions('an ACL filter', filter, ACL_FIELDS)
  const { resource, name, pattern, principal, host, operation, permission } = filter
  return {
    resourceTypeFilter: resource === undefined ? MATCH_ANY : RESOURCES[resource],
    resourceNameFilter: name ?? null,
    patternTypeFilter: pattern === undefined ? MATCH_ANY : PATTERNS[pattern],
    principalFilter: principal ?? null,
    hostFilter: host ?? null,
    operation: operation === undefined ? MATCH_ANY : OPERATIONS[operation],
    permissionType: permission === undefined ? MATCH_ANY : PERMISSIONS[permission],
    unknownTags: null,
  }
}

type WireAcl = Omit<DescribeAclsResponse['resources'][number], 'acls' | 'unknownTags'> &
  Omit<DescribeAclsResponse['resources'][number]['acls'][number], 'unknownTags'>

function fromWireAcl({
  resourceType,
  resourceName,
  patternType,
  principal,
  host,
  operation,
  permissionType,
}: WireAcl): Acl {
  return {
    resource: nameOf(RESOURCES, resourceType),
    name: resourceName,
    pattern: nameOf(PATTERNS, patternType),
    principal,
    host,
    operation: nameOf(OPERATIONS, operation),
    permission: nameOf(PERMISSIONS, permissionType),
  }
}

function nameOf<T extends string>(codes: Readonly<Record<T, number>>, code: number): T {
  return (Object.keys(codes) as T[]).find((name) => codes[name] === code)!
}
