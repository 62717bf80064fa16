/** Splits a mutating request into one change per resource, each with its own result. */
import { AclOperation, ApiKey, ErrorCode, PatternType, PermissionType, ResourceType } from '@ottla/protocol'
import { CLUSTER_NAME } from '../authorization.ts'
import type { AuditResource } from './event.ts'

/** A request, a response, or a part of one. */
export type Fields = Readonly<Record<string, unknown>>

export interface Change {
  readonly resource: AuditResource
  readonly errorCode: number
  /** The part of the request for this resource. */
  readonly details: Fields
}

/** Returns the name of a topic, or undefined if there is none with this id. */
export type TopicName = (id: string) => string | undefined

type Split = (request: Fields, response: Fields, topicName: TopicName) => Change[]

const CONFIG_TYPES: Readonly<Record<number, string>> = {
  2: 'TOPIC',
  4: 'BROKER',
  8: 'BROKER_LOGGER',
  16: 'CLIENT_METRICS',
  32: 'GROUP',
}

const listOf = (value: unknown): readonly Fields[] => (Array.isArray(value) ? (value as Fields[]) : [])
const codeOf = (result: Fields | undefined): number => (result?.['errorCode'] as number | undefined) ?? ErrorCode.NONE
const resourceOf = (type: string, name: unknown): AuditResource => ({ type, name: String(name) })

const topicOf = (one: Fields, topicName: TopicName): AuditResource => {
  const id = String(one['topicId'])
  const name = [one['name'], one['topicName'], one['topic']].find((given) => typeof given === 'string' && given !== '')
  return resourceOf('TOPIC', name ?? ('topicId' in one ? (topicName(id) ?? id) : ''))
}
const configOf = (one: Fields): AuditResource =>
  resourceOf(CONFIG_TYPES[one['resourceType'] as number] ?? 'UNKNOWN', one['resourceName'])
const quotaOf = (one: Fields): AuditResource => {
  const parts = listOf(one['entity']).map((part) => `${String(part['entityType'])}=${nameOrDefault(part)}`)
  return resourceOf('QUOTA', parts.sort().join())
}
const nameOrDefault = (part: Fields): string => (part['entityName'] as string | null) ?? '<default>'

/**
 * Pairs the items of a request with their results. Responses may have another order, and requests may repeat a name.
 * An item without a result gets the error of the whole response.
 */
function paired(
  asked: string | ((request: Fields) => readonly Fields[]),
  results: string,
  resource: (one: Fields, topicName: TopicName) => AuditResource,
): Split {
  return (request, response, topicName) => {
    const found = new Map<string, { resource: AuditResource; asked: Fields[]; results: Fields[] }>()
    const entryOf = (one: Fields): { asked: Fields[]; results: Fields[] } => {
      const own = resource(one, topicName)
      const key = `${own.type} ${own.name}`
      if (!found.has(key)) found.set(key, { resource: own, asked: [], results: [] })
      return found.get(key)!
    }
    for (const one of typeof asked === 'string' ? listOf(request[asked]) : asked(request)) entryOf(one).asked.push(one)
    for (const one of listOf(response[results])) entryOf(one).results.push(one)
    const flags = request['validateOnly'] === true ? { validateOnly: true } : {}
    return [...found.values()].flatMap((entry) =>
      outcomes(entry.asked, entry.results, codeOf(response)).map(([errorCode, details]) => ({
        resource: entry.resource,
        errorCode,
        details: { ...flags, ...details },
      })),
    )
  }
}

/** The details for each error code of one resource. A partition with an error must not hide the change of another. */
function outcomes(asked: readonly Fields[], results: readonly Fields[], otherwise: number): [number, Fields][] {
  const partitions = results.flatMap((one) => listOf(one['partitions'] ?? one['partitionResult']))
  if (partitions.length === 0) {
    const codes = results.length === 0 ? [otherwise] : new Set(results.map((one) => codeOf(one) || otherwise))
    return Array.from(codes, (code) => [code, asked.length > 1 ? { items: asked } : (asked[0] ?? {})])
  }
  const wanted = new Map(asked.flatMap((one) => listOf(one['partitions'])).map((one) => [indexOf(one), one]))
  const { name, path } = asked[0] ?? {}
  return Array.from(Map.groupBy(partitions, codeOf), ([code, all]) => {
    const merged = all.map((partition) => {
      const result = { ...partition, errorCode: undefined, errorMessage: undefined }
      const own = wanted.get(indexOf(partition))
      return typeof own === 'object' ? { ...own, ...result } : result
    })
    return [code, { name, path, partitions: merged }]
  })
}

const indexOf = (partition: Fields): unknown => partition['partitionIndex'] ?? partition['partitionId']

/** For responses that have one result for each item, in the same order. */
function inOrder(asked: string, results: string, resource: (one: Fields) => AuditResource): Split {
  return (request, response) =>
    listOf(request[asked]).map((details, at) => ({
      resource: resource(details),
      errorCode: codeOf(listOf(response[results])[at] ?? response),
      details,
    }))
}

/** A filter may match many ACLs. Each one that it deletes is a change. */
const deletedAcls: Split = (request, response) =>
  listOf(request['filters']).flatMap((filter, at) => {
    const result = listOf(response['filterResults'])[at] ?? response
    const acls = listOf(result['matchingAcls'])
    const resource = resourceOf('ACL', filter['resourceNameFilter'] ?? '')
    if (acls.length === 0) return [{ resource, errorCode: codeOf(result), details: { ...filter, matchingAcls: 0 } }]
    return acls.map((acl) => ({ resource: aclOf(acl), errorCode: codeOf(acl), details: acl }))
  })
const aclOf = (acl: Fields): AuditResource => resourceOf('ACL', acl['resourceName'])

const ACL_CODES: Readonly<Record<string, Readonly<Record<string, number>>>> = {
  resourceType: ResourceType,
  resourcePatternType: PatternType,
  patternType: PatternType,
  operation: AclOperation,
  permissionType: PermissionType,
}

/** Replaces the codes in ACLs and in their filters by names. An unknown code stays a number. */
function withAclNames(split: Split): Split {
  const nameOf = (field: string, value: unknown): unknown =>
    Object.entries(ACL_CODES[field.replace(/Filter$/, '')] ?? {}).find(([, code]) => code === value)?.[0] ?? value
  return (...args) =>
    split(...args).map(({ details, ...change }) => ({
      ...change,
      details: Object.fromEntries(Object.entries(details).map(([field, value]) => [field, nameOf(field, value)])),
    }))
}

/** One change for each topic of the group. */
function ofGroup(results: string): Split {
  const split = paired('topics', results, topicOf)
  return (request, response, topicName) => {
    const resource = resourceOf('GROUP', request['groupId'])
    return split(request, response, topicName).map((one) => ({
      resource,
      errorCode: one.errorCode,
      details: { topic: one.resource.name, ...one.details, name: undefined },
    }))
  }
}

/** For requests about one resource. Its name is in the field `name` of the request or of the response. */
function whole(type: string, name?: string): Split {
  return (request, response) => {
    const resource = resourceOf(type, name === undefined ? CLUSTER_NAME : (request[name] ?? response[name] ?? ''))
    return [{ resource, errorCode: codeOf(response), details: request }]
  }
}

/** The topic is already deleted, so only the response can map its id to a name. */
const deletedTopics: Split = (request, response, topicName) => {
  const asked = (): Fields[] => [...named(request['topicNames'], 'name'), ...listOf(request['topics'])]
  return paired('responses' in response ? () => [] : asked, 'responses', topicOf)(request, response, topicName)
}

const removedMembers: Split = (request, response, topicName) =>
  inOrder('members', 'members', () => resourceOf('GROUP', request['groupId']))(request, response, topicName)

const abortedTransactions: Split = (request, response, topicName) => {
  const topics = (message: Fields): Fields => ({
    ...message,
    topics: listOf(message['markers']).flatMap((marker) => listOf(marker['topics'])),
  })
  return paired('topics', 'topics', topicOf)(topics(request), topics(response), topicName)
}

const named = (names: unknown, field: string): Fields[] => listOf(names).map((name) => ({ [field]: name }))
const movedReplicas = (request: Fields): Fields[] =>
  listOf(request['dirs']).flatMap(({ path, topics }) => listOf(topics).map((topic) => ({ ...topic, path })))
const changedUsers = (request: Fields): Fields[] => [
  ...listOf(request['deletions']).map((one) => ({ ...one, deleted: true })),
  ...listOf(request['upsertions']),
]

const SPLITS: ReadonlyMap<number, Split> = new Map([
  [ApiKey.CreateTopics, paired('topics', 'topics', topicOf)],
  [ApiKey.DeleteTopics, deletedTopics],
  [ApiKey.CreatePartitions, paired('topics', 'results', topicOf)],
  [ApiKey.DeleteRecords, paired('topics', 'topics', topicOf)],
  [ApiKey.CreateAcls, withAclNames(inOrder('creations', 'results', aclOf))],
  [ApiKey.DeleteAcls, withAclNames(deletedAcls)],
  [ApiKey.AlterConfigs, paired('resources', 'responses', configOf)],
  [ApiKey.IncrementalAlterConfigs, paired('resources', 'responses', configOf)],
  [ApiKey.AlterReplicaLogDirs, paired(movedReplicas, 'results', topicOf)],
  [
    ApiKey.AlterUserScramCredentials,
    paired(changedUsers, 'results', (it) => resourceOf('USER', it['name'] ?? it['user'])),
  ],
  [ApiKey.AlterClientQuotas, paired('entries', 'entries', quotaOf)],
  [ApiKey.CreateDelegationToken, whole('DELEGATION_TOKEN', 'tokenId')],
  [ApiKey.RenewDelegationToken, whole('DELEGATION_TOKEN', 'tokenId')],
  [ApiKey.ExpireDelegationToken, whole('DELEGATION_TOKEN', 'tokenId')],
  [
    ApiKey.DeleteGroups,
    paired(
      (it) => named(it['groupsNames'], 'groupId'),
      'results',
      (it) => resourceOf('GROUP', it['groupId']),
    ),
  ],
  [ApiKey.OffsetCommit, ofGroup('topics')],
  [ApiKey.TxnOffsetCommit, ofGroup('topics')],
  [ApiKey.OffsetDelete, ofGroup('topics')],
  [ApiKey.AlterShareGroupOffsets, ofGroup('responses')],
  [ApiKey.DeleteShareGroupOffsets, ofGroup('responses')],
  [ApiKey.LeaveGroup, removedMembers],
  [ApiKey.WriteTxnMarkers, abortedTransactions],
  [ApiKey.ElectLeaders, paired('topicPartitions', 'replicaElectionResults', topicOf)],
  [ApiKey.AlterPartitionReassignments, paired('topics', 'responses', topicOf)],
  [ApiKey.UpdateFeatures, paired('featureUpdates', 'results', (it) => resourceOf('FEATURE', it['feature']))],
  [ApiKey.UnregisterBroker, whole('BROKER', 'brokerId')],
  [ApiKey.UnregisterController, whole('CONTROLLER', 'controllerId')],
  [ApiKey.AddRaftVoter, whole('CONTROLLER', 'voterId')],
  [ApiKey.RemoveRaftVoter, whole('CONTROLLER', 'voterId')],
])

/** False for other APIs, and for the routine requests of group members and transaction coordinators. */
export function isChange(apiKey: number, request: Fields, clientId: string): boolean {
  if (isCommit(apiKey)) return (request['generationIdOrMemberEpoch'] as number) < 0
  if (apiKey === ApiKey.WriteTxnMarkers) return !clientId.startsWith('broker-')
  if (apiKey !== ApiKey.LeaveGroup) return SPLITS.has(apiKey)
  // Only the reason or an empty member id distinguishes an admin client from a leaving member.
  return listOf(request['members']).some((one) => one['memberId'] === '' || String(one['reason']).includes('admin'))
}

export function isCommit(apiKey: number): boolean {
  return apiKey === ApiKey.OffsetCommit || apiKey === ApiKey.TxnOffsetCommit
}

/** For requests for which `isChange` is true. The response may be only an `errorCode`. */
export function changesOf(apiKey: number, request: Fields, response: Fields, topicName: TopicName): Change[] {
  const changes = SPLITS.get(apiKey)!(request, response, topicName)
  return changes.length > 0 || codeOf(response) === ErrorCode.NONE
    ? changes
    : whole('CLUSTER')(request, response, topicName)
}
