/** Routes for the data flow graph. */

import { pushAll } from '@ottla/base/arrays'
import { topicPolicy } from '@ottla/base/system-topics'
import { ledgerTopicOf } from '@ottla/client/dead-letter-headers'
import { reportTopic } from '@ottla/platform'
import type { Flow, FlowGroup } from '../api-types.ts'
import { overallStatus, sinkGroup } from '../connect/rows.ts'
import type { TopicUse } from '../flow/declared.ts'
import { inferProducers, type Writer } from '../flow/producers.ts'
import { tagPaths } from '../flow/tags.ts'
import type { TagFlow } from '../flow-types.ts'
import { ApiError, type Call, type Route } from '../http/route.ts'
import { NO_REGISTRY_MESSAGE } from '../schemas/no-registry.ts'
import { asApiError } from '../schemas/subjects.ts'
import { timeLagOf } from '../watch/group-status.ts'
import type { ClusterSnapshot, GroupState, TopicState } from '../watch/snapshot.ts'
import { fetchAllConnectors } from './connectors.ts'
import { unmaskedRecords } from './records.ts'
import { groupRow } from './rows.ts'

/** The group id of a persistent SQL query consists of its sink topic and a checksum. */
const SQL_GROUP_ID = /^sql-(.+)-[0-9a-f]{8}$/
/** After this timeout, the graph is returned without the slow worker or topic. */
const LOOKUP_TIMEOUT_MS = 10_000

export const flowRoutes: readonly Route[] = [
  {
    method: 'GET',
    path: '/api/flow',
    permission: 'read',
    summary:
      'The data flow graph: the clients, connectors and groups that write to each topic, and the groups that consume it',
    responseType: 'Flow',
    run: buildFlow,
  },
  {
    method: 'GET',
    path: '/api/flow/tags',
    permission: 'read',
    summary: 'For each field tag, the topics and groups that receive or may receive tagged fields',
    responseType: 'TagFlow',
    run: buildTagFlow,
  },
]

async function buildTagFlow(call: Call): Promise<TagFlow> {
  if (call.registry === null) throw new ApiError(404, 'NO_REGISTRY', NO_REGISTRY_MESSAGE)
  const found = await buildFlow(call)
  const signal = AbortSignal.any([call.signal, AbortSignal.timeout(LOOKUP_TIMEOUT_MS)])
  const { fields, unread } = await call.tagged
    .of(call.registry, new Set(found.topics.map(({ name }) => name)), signal)
    .catch((error: unknown) => {
      throw asApiError(error)
    })
  const gaps =
    unread.length === 0 ? [] : [`Tags may be missing. These schemas could not be read: ${unread.join(', ')}.`]
  return { flow: { ...found, gaps: [...found.gaps, ...gaps] }, paths: tagPaths(found, fields) }
}

async function buildFlow(given: Call): Promise<Flow> {
  const { watcher, brokers, declared } = given
  const snapshot = await watcher.latest()
  const call = { ...given, signal: AbortSignal.any([given.signal, AbortSignal.timeout(LOOKUP_TIMEOUT_MS)]) }
  const [localState, connect, found] = await Promise.all([
    brokers?.gatherState(snapshot.cluster, given.signal),
    fetchConnectors(call, snapshot),
    declared.of({
      snapshot,
      isDeadLetter: (topic) => watcher.deadLetters.isDeadLetter(topic),
      newest: (topic, limit) =>
        unmaskedRecords({ ...call, path: { topic }, query: new URLSearchParams({ limit: `${limit}` }) }),
    }),
  ])
  const uses = Map.groupBy([...found.uses, ...connect.uses], ({ group, access }) => `${access} ${group}`)
  const used = (access: TopicUse['access'], group: string): string[] =>
    (uses.get(`${access} ${group}`) ?? []).map(({ topic }) => topic)
  const groups = Array.from(snapshot.groups.values(), (group) => ({
    id: group.groupId,
    clientIds: group.members.map(({ clientId }) => clientId),
    reads: [...consumedTopics(group), ...used('reads', group.groupId)],
    declared: [...used('writes', group.groupId), ...(SQL_GROUP_ID.exec(group.groupId)?.slice(1) ?? [])],
  }))
  const { byGroup, producers } = inferProducers(
    groups,
    connect.sources,
    localState?.known.flatMap((state) => state.connections) ?? [],
  )
  const names = new Set([...snapshot.topics.values()].filter(isShown).map(({ info }) => info.name))
  const shown = (topics: Iterable<string>): string[] => [...new Set(topics)].filter((name) => names.has(name)).sort()
  return {
    time: snapshot.time,
    topics: Array.from(names, (name) => ({ name, perSecond: watcher.history.speed(`written ${name}`, snapshot.time) })),
    groups: groups.map(({ id, reads }) => ({
      id,
      kind: connect.sinks.has(id) ? 'sink' : kindOf(snapshot.groups.get(id)!, snapshot),
      status: groupRow(snapshot.groups.get(id)!, snapshot, watcher).status,
      lagMs: timeLagOf(snapshot.groups.get(id)!),
      reads: shown(reads),
      connector: connect.sinks.get(id) ?? null,
      writes: shown(byGroup.get(id)!),
    })),
    // A client that writes only hidden topics, such as the schema registry, would have no edge.
    producers: producers
      .map((producer) => ({ ...producer, writes: shown(producer.writes) }))
      .filter(({ kind, writes }) => kind === 'connector' || writes.length > 0)
      .sort((a, b) => (a.id < b.id ? -1 : 1)),
    hasClients: localState !== undefined,
    failedConnectors: connect.failed,
    gaps: [
      ...(localState?.silent ?? []).map(
        (id) => `The clients of broker ${id} are missing, because its console is not responding.`,
      ),
      ...connect.gaps,
      ...(found.unread.length === 0
        ? []
        : [`The graph may be incomplete. These topics cannot be read: ${found.unread.join(', ')}.`]),
    ],
  }
}

function kindOf({ groupId, type, members }: GroupState, { topics }: ClusterSnapshot): FlowGroup['kind'] {
  if (SQL_GROUP_ID.test(groupId)) return 'sql'
  const hasThreads = members.some(({ clientId }) => clientId.includes('-StreamThread-'))
  return type === 'streams' || hasThreads || topics.has(reportTopic(groupId)) ? 'streams' : 'consumer'
}

/** Each consumer with a dead letter topic has a topic for redrives, which is usually empty. */
function isShown({ info: { name, isInternal }, ends }: TopicState): boolean {
  // The internal topics of Streams would obscure the path of the records.
  if (isInternal || topicPolicy(name).owner === 'Streams') return false
  if (name.endsWith('.retry.0')) return [...ends.values()].some((end) => end > 0)
  return !name.endsWith(ledgerTopicOf(''))
}

/** A group keeps the offsets of topics that it does not read any more. */
function consumedTopics({ state, members, topics }: GroupState): readonly string[] {
  const assigned = members.flatMap(({ assignment }) => assignment.map(({ topic }) => topic))
  return state.toLowerCase() === 'stable' && assigned.length > 0 ? assigned : topics
}

interface Connectors {
  readonly sources: Writer[]
  /** The name of each sink, by its group. */
  readonly sinks: Map<string, string>
  readonly failed: string[]
  readonly uses: TopicUse[]
  readonly gaps: string[]
}

async function fetchConnectors(call: Call, { hasConnect }: ClusterSnapshot): Promise<Connectors> {
  const found: Connectors = { sources: [], sinks: new Map(), failed: [], uses: [], gaps: [] }
  // In `ottla dev`, a request would start the worker.
  if (!hasConnect || call.connectClusters.isEmpty || !call.isAdministrator) return found
  try {
    const { items, errors } = await fetchAllConnectors(call)
    pushAll(
      found.gaps,
      errors.map((error) => `${error}.`),
    )
    for (const {
      name,
      expanded: { status, info },
      topics,
    } of items) {
      if (overallStatus(status) === 'failed') found.failed.push(name)
      if (status.type !== 'sink') {
        found.sources.push({ id: name, writes: topics })
        continue
      }
      const group = sinkGroup(status.name, info.config)
      found.sinks.set(group, name)
      const topic = info.config['errors.deadletterqueue.topic.name']
      if (topic !== undefined) found.uses.push({ group, topic, access: 'writes' })
    }
  } catch (error) {
    found.gaps.push(`Could not load source connectors: ${(error as Error).message}.`)
  }
  return found
}
