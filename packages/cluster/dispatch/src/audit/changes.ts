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
export type TopicNameLookup = (id: string) => string | undefined

/** Splitters are lazy where that saves work, so that a large request can be audited in several turns. */
type Splitter = (request: Fields, response: Fields, topicName: TopicNameLookup) => Iterable<Change>

const CONFIG_TYPES: Readonly<Record<number, string>> = {
  2: 'TOPIC',
  4: 'BROKER',
  8: 'BROKER_LOGGER',
  16: 'CLIENT_METRICS',
  32: 'GROUP',
}

const asList = (value: unknown): readonly Fields[] => (Array.isArray(value) ? (value as Fields[]) : [])
const errorCodeOf = (result: Fields | undefined): number =>
  (result?.['errorCode'] as number | undefined) ?? ErrorCode.NONE
const resourceOf = (type: string, name: unknown): AuditResource => ({ type, name: String(name) })

const topicResource = (item: Fields, topicName: TopicNameLookup): AuditResource => {
  const id = String(item['topicId'])
  const name = [item['name'], item['topicName'], item['topic']].find(
    (given) => typeof given === 'string' && given !== '',
  )
  return resourceOf('TOPIC', name ?? ('topicId' in item ? (topicName(id) ?? id) : ''))
}
const configResource = (item: Fields): AuditResource =>
  resourceOf(CONFIG_TYPES[item['resourceType'] as number] ?? 'UNKNOWN', item['resourceName'])
const quotaResource = (item: Fields): AuditResource => {
  const parts = asList(item['entity']).map((part) => `${String(part['entityType'])}=${nameOrDefault(part)}`)
  return resourceOf('QUOTA', parts.sort().join())
}
const nameOrDefault = (part: Fields): string => (part['entityName'] as string | null) ?? '<default>'

/**
 * Pairs the items of a request with their results. Responses may have another order, and requests may repeat a name.
 * An item without a result gets the error of the whole response.
 */
function pairByResource(
  requested: string | ((request: Fields) => readonly Fields[]),
  results: string,
  resource: (item: Fields, topicName: TopicNameLookup) => AuditResource,
): Splitter {
  return function* (request, response, topicName) {
    const byResource = new Map<string, { resource: AuditResource; requested: Fields[]; results: Fields[] }>()
    const entryOf = (item: Fields): { requested: Fields[]; results: Fields[] } => {
      const own = resource(item, topicName)
      const key = `${own.type} ${own.name}`
      let entry = byResource.get(key)
      if (entry === undefined) byResource.set(key, (entry = { resource: own, requested: [], results: [] }))
      return entry
    }
    for (const item of typeof requested === 'string' ? asList(request[requested]) : requested(request)) {
      entryOf(item).requested.push(item)
    }
    for (const item of asList(response[results])) entryOf(item).results.push(item)
    const flags = request['validateOnly'] === true ? { validateOnly: true } : {}
    for (const entry of byResource.values()) {
      for (const [errorCode, details] of groupByErrorCode(entry.requested, entry.results, errorCodeOf(response))) {
        yield { resource: entry.resource, errorCode, details: { ...flags, ...details } }
      }
    }
  }
}

/** The details for each error code of one resource. A partition with an error must not hide the change of another. */
function groupByErrorCode(
  requested: readonly Fields[],
  results: readonly Fields[],
  fallbackCode: number,
): [number, Fields][] {
  const partitions = results.flatMap((item) => asList(item['partitions'] ?? item['partitionResult']))
  if (partitions.length === 0) {
    const codes =
      results.length === 0 ? [fallbackCode] : new Set(results.map((item) => errorCodeOf(item) || fallbackCode))
    return Array.from(codes, (code) => [code, requested.length > 1 ? { items: requested } : (requested[0] ?? {})])
  }
  const requestedPartitions = new Map(
    requested.flatMap((item) => asList(item['partitions'])).map((item) => [partitionIndexOf(item), item]),
  )
  const { name, path } = requested[0] ?? {}
  return Array.from(Map.groupBy(partitions, errorCodeOf), ([code, all]) => {
    const merged = all.map((partition) => {
      const result = { ...partition, errorCode: undefined, errorMessage: undefined }
      const own = requestedPartitions.get(partitionIndexOf(partition))
      return typeof own === 'object' ? { ...own, ...result } : result
    })
    return [code, { name, path, partitions: merged }]
  })
}

const partitionIndexOf = (partition: Fields): unknown => partition['partitionIndex'] ?? partition['partitionId']

/** For responses that have one result for each item, in the same order. */
function pairByIndex(requested: string, results: string, resource: (item: Fields) => AuditResource): Splitter {
  return (request, response) =>
    asList(request[requested]).map((details, index) => ({
      resource: resource(details),
      errorCode: errorCodeOf(asList(response[results])[index] ?? response),
      details,
    }))
}

/** A filter may match many ACLs. Each one that it deletes is a change. */
const deletedAcls: Splitter = (request, response) =>
  asList(request['filters']).flatMap((filter, index) => {
    const result = asList(response['filterResults'])[index] ?? response
    const acls = asList(result['matchingAcls'])
    const resource = resourceOf('ACL', filter['resourceNameFilter'] ?? '')
    if (acls.length === 0) {
      return [{ resource, errorCode: errorCodeOf(result), details: { ...filter, matchingAcls: 0 } }]
    }
    return acls.map((acl) => ({ resource: aclResource(acl), errorCode: errorCodeOf(acl), details: acl }))
  })
const aclResource = (acl: Fields): AuditResource => resourceOf('ACL', acl['resourceName'])

const ACL_CODES: Readonly<Record<string, Readonly<Record<string, number>>>> = {
  resourceType: ResourceType,
  resourcePatternType: PatternType,
  patternType: PatternType,
  operation: AclOperation,
  permissionType: PermissionType,
}

/** Replaces the codes in ACLs and in their filters by names. An unknown code stays a number. */
function withAclNames(split: Splitter): Splitter {
  const nameOf = (field: string, value: unknown): unknown =>
    Object.entries(ACL_CODES[field.replace(/Filter$/, '')] ?? {}).find(([, code]) => code === value)?.[0] ?? value
  return function* (...args) {
    for (const change of split(...args)) {
      const fields = Object.entries(change.details).map(([field, value]) => [field, nameOf(field, value)] as const)
      yield { ...change, details: Object.fromEntries(fields) }
    }
  }
}

/** One change for each topic of the group. */
function perGroupTopic(results: string): Splitter {
  const split = pairByResource('topics', results, topicResource)
  return function* (request, response, topicName) {
    const resource = resourceOf('GROUP', request['groupId'])
    for (const { resource: topic, errorCode, details } of split(request, response, topicName)) {
      yield { resource, errorCode, details: { topic: topic.name, ...details, name: undefined } }
    }
  }
}

/** For requests about one resource. Its name is in the field `name` of the request or of the response. */
function singleResource(type: string, name?: string): Splitter {
  return (request, response) => {
    const resource = resourceOf(type, name === undefined ? CLUSTER_NAME : (request[name] ?? response[name] ?? ''))
    return [{ resource, errorCode: errorCodeOf(response), details: request }]
  }
}

/** The topic is already deleted, so only the response can map its id to a name. */
const deletedTopics: Splitter = (request, response, topicName) => {
  const requested = (): Fields[] => [...wrapNames(request['topicNames'], 'name'), ...asList(request['topics'])]
  return pairByResource('responses' in response ? () => [] : requested, 'responses', topicResource)(
    request,
    response,
    topicName,
  )
}

const removedMembers: Splitter = (request, response, topicName) =>
  pairByIndex('members', 'members', () => resourceOf('GROUP', request['groupId']))(request, response, topicName)

const abortedTransactions: Splitter = (request, response, topicName) => {
  const topics = (message: Fields): Fields => ({
    ...message,
    topics: asList(message['markers']).flatMap((marker) => asList(marker['topics'])),
  })
  return pairByResource('topics', 'topics', topicResource)(topics(request), topics(response), topicName)
}

const wrapNames = (names: unknown, field: string): Fields[] => asList(names).map((name) => ({ [field]: name }))
const movedReplicas = (request: Fields): Fields[] =>
  asList(request['dirs']).flatMap(({ path, topics }) => asList(topics).map((topic) => ({ ...topic, path })))
const changedUsers = (request: Fields): Fields[] => [
  ...asList(request['deletions']).map((item) => ({ ...item, deleted: true })),
  ...asList(request['upsertions']),
]

const SPLITTERS: ReadonlyMap<number, Splitter> = new Map([
  [ApiKey.CreateTopics, pairByResource('topics', 'topics', topicResource)],
  [ApiKey.DeleteTopics, deletedTopics],
  [ApiKey.CreatePartitions, pairByResource('topics', 'results', topicResource)],
  [ApiKey.DeleteRecords, pairByResource('topics', 'topics', topicResource)],
  [ApiKey.CreateAcls, withAclNames(pairByIndex('creations', 'results', aclResource))],
  [ApiKey.DeleteAcls, withAclNames(deletedAcls)],
  [ApiKey.AlterConfigs, pairByResource('resources', 'responses', configResource)],
  [ApiKey.IncrementalAlterConfigs, pairByResource('resources', 'responses', configResource)],
  [ApiKey.AlterReplicaLogDirs, pairByResource(movedReplicas, 'results', topicResource)],
  [
    ApiKey.AlterUserScramCredentials,
    pairByResource(changedUsers, 'results', (it) => resourceOf('USER', it['name'] ?? it['user'])),
  ],
  [ApiKey.AlterClientQuotas, pairByResource('entries', 'entries', quotaResource)],
  [ApiKey.CreateDelegationToken, singleResource('DELEGATION_TOKEN', 'tokenId')],
  [ApiKey.RenewDelegationToken, singleResource('DELEGATION_TOKEN', 'tokenId')],
  [ApiKey.ExpireDelegationToken, singleResource('DELEGATION_TOKEN', 'tokenId')],
  [
    ApiKey.DeleteGroups,
    pairByResource(
      (it) => wrapNames(it['groupsNames'], 'groupId'),
      'results',
      (it) => resourceOf('GROUP', it['groupId']),
    ),
  ],
  [ApiKey.OffsetCommit, perGroupTopic('topics')],
  [ApiKey.TxnOffsetCommit, perGroupTopic('topics')],
  [ApiKey.OffsetDelete, perGroupTopic('topics')],
  [ApiKey.AlterShareGroupOffsets, perGroupTopic('responses')],
  [ApiKey.DeleteShareGroupOffsets, perGroupTopic('responses')],
  [ApiKey.LeaveGroup, removedMembers],
  [ApiKey.WriteTxnMarkers, abortedTransactions],
  [ApiKey.ElectLeaders, pairByResource('topicPartitions', 'replicaElectionResults', topicResource)],
  [ApiKey.AlterPartitionReassignments, pairByResource('topics', 'responses', topicResource)],
  [ApiKey.UpdateFeatures, pairByResource('featureUpdates', 'results', (it) => resourceOf('FEATURE', it['feature']))],
  [ApiKey.UnregisterBroker, singleResource('BROKER', 'brokerId')],
  [ApiKey.UnregisterController, singleResource('CONTROLLER', 'controllerId')],
  [ApiKey.AddRaftVoter, singleResource('CONTROLLER', 'voterId')],
  [ApiKey.RemoveRaftVoter, singleResource('CONTROLLER', 'voterId')],
])

/** False for other APIs, and for the routine requests of group members and transaction coordinators. */
export function isChange(apiKey: number, request: Fields, clientId: string): boolean {
  if (isCommit(apiKey)) return (request['generationIdOrMemberEpoch'] as number) < 0
  if (apiKey === ApiKey.WriteTxnMarkers) return !clientId.startsWith('broker-')
  if (apiKey !== ApiKey.LeaveGroup) return SPLITTERS.has(apiKey)
  // Only the reason or an empty member id distinguishes an admin client from a leaving member.
  return asList(request['members']).some((item) => item['memberId'] === '' || String(item['reason']).includes('admin'))
}

export function isCommit(apiKey: number): boolean {
  return apiKey === ApiKey.OffsetCommit || apiKey === ApiKey.TxnOffsetCommit
}

/** For requests for which `isChange` is true. The response may be only an `errorCode`. */
export function* changesOf(
  apiKey: number,
  request: Fields,
  response: Fields,
  topicName: TopicNameLookup,
): Generator<Change> {
  let isEmpty = true
  for (const change of SPLITTERS.get(apiKey)!(request, response, topicName)) {
    isEmpty = false
    yield change
  }
  if (isEmpty && errorCodeOf(response) !== ErrorCode.NONE) {
    yield* singleResource('CLUSTER')(request, response, topicName)
  }
}
