/** Kafka's ACLs as sentences: "alice may read the topic orders". */
import type { AclRow } from '../../../src/api-types.ts'
import { navigate, queryParam, withQuery } from '../../state/route.ts'

type OperationLabels = readonly (readonly [operation: string, words: string])[]

const COMMON_OPERATIONS: OperationLabels = [
  ['describe', 'describe'],
  ['describe-configs', 'describe the configs of'],
  ['alter-configs', 'alter the configs of'],
  ['all', 'perform any operation on'],
]

/** The operations of each resource type. */
export const OPERATIONS: Readonly<Record<string, OperationLabels>> = {
  topic: [
    ['read', 'read'],
    ['write', 'write to'],
    ['create', 'create'],
    ['delete', 'delete'],
    ['alter', 'alter'],
    ...COMMON_OPERATIONS,
  ],
  group: [['read', 'join'], ['delete', 'delete'], ...COMMON_OPERATIONS],
  cluster: [
    ['create', 'create topics in'],
    ['alter', 'alter'],
    ['idempotent-write', 'write idempotently to'],
    ['cluster-action', 'act as a broker in'],
    ...COMMON_OPERATIONS,
  ],
  'transactional-id': [
    ['write', 'use'],
    ['describe', 'describe'],
    ['all', 'perform any operation on'],
  ],
}

const RESOURCE_LABELS: Readonly<Record<string, string>> = {
  group: 'consumer group',
  'transactional-id': 'transactional id',
}

export function resourceLabel(resource: string): string {
  return RESOURCE_LABELS[resource] ?? resource
}

/** Keeps the selected operation if the new resource type supports it. */
export function onResourceTypeChange({
  currentTarget: { value },
}: {
  readonly currentTarget: HTMLSelectElement
}): void {
  const operation = queryParam('operation')
  const isKept = OPERATIONS[value]!.some(([candidate]) => candidate === operation)
  navigate(withQuery({ resource: value, operation: isKept ? operation : '' }), true)
}

export function userLabel({ principal }: Pick<AclRow, 'principal'>): string {
  return principal === 'User:*' ? 'everyone' : principal.replace(/^User:/, '')
}

/** `may read` */
export function describePermission({ permission, operation, resource }: AclRow): string {
  const words = OPERATIONS[resource]?.find(([candidate]) => candidate === operation)?.[1] ?? operation
  return `${permission === 'allow' ? 'may' : 'may not'} ${words}`
}

/** `the topic orders` */
export function describeResource({ resource, pattern, name }: AclRow): string {
  if (resource === 'cluster') return 'the cluster'
  // In a prefix, `*` is an ordinary character.
  if (name === '*' && pattern === 'literal') return `all ${resourceLabel(resource)}s`
  return pattern === 'prefixed'
    ? `all ${resourceLabel(resource)}s with the prefix ${name}`
    : `the ${resourceLabel(resource)} ${name}`
}

export function describeAcl(acl: AclRow): string {
  const from = acl.host === '*' ? '' : ` from ${acl.host}`
  return `${userLabel(acl)} ${describePermission(acl)} ${describeResource(acl)}${from}`
}
