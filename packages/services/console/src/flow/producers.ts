/**
 * Infers who produces to which topic. A matching client id does not prove that a group produces: unrelated consumers
 * and producers often share a client, or the default id.
 */
import type { FlowProducer } from '../api-types.ts'

export interface GroupUsage {
  readonly id: string
  /** The client ids of its members. */
  readonly clientIds: readonly string[]
  readonly reads: readonly string[]
  /** The topics that its topology, its connector or its dead letters name. */
  readonly declared: readonly string[]
}

export interface Writer {
  readonly id: string
  readonly writes: readonly string[]
}

/** The client ids of Ottla's worker, and of the producers in Apache Kafka's worker. */
const CONNECT_CLIENT_ID = /^(?:ottla-connect$|connector-(?:dlq-)?producer-)/
/** The consumer and the producers of a thread of Kafka Streams. The first part has the id of the process. */
const STREAM_THREAD_CLIENT_ID = /^(.+-StreamThread-\d+)-(?:consumer|(?:\d+_\d+-)?producer)$/

export function inferProducers(
  groups: readonly GroupUsage[],
  sources: readonly Writer[],
  clients: readonly Writer[],
): { readonly byGroup: ReadonlyMap<string, ReadonlySet<string>>; readonly producers: FlowProducer[] } {
  const byGroup = new Map(groups.map((group) => [group.id, new Set([...group.declared, ...retryTopicsOf(group)])]))
  const known = new Map(Array.from(byGroup, ([id, topics]) => [id, new Set(topics)]))
  const members = groups.flatMap(({ id, clientIds }) =>
    [...new Set(clientIds.map(ownerOf))].map((owner) => ({ id, owner })),
  )
  const groupsOf = Map.groupBy(members, ({ owner }) => owner)
  const ofConnectors = new Set([
    ...sources.flatMap(({ writes }) => writes),
    ...groups.flatMap(({ declared }) => declared),
  ])
  const producers = sources.map((source): FlowProducer => ({ ...source, kind: 'connector' }))
  for (const [id, instances] of Map.groupBy(clients, (client) => client.id)) {
    const own = (groupsOf.get(ownerOf(id)) ?? []).map((group) => group.id)
    const isKnown = (topic: string): boolean =>
      own.some((group) => known.get(group)!.has(topic)) || (CONNECT_CLIENT_ID.test(id) && ofConnectors.has(topic))
    const writes = [...new Set(instances.flatMap((instance) => instance.writes))].filter((topic) => !isKnown(topic))
    const isGroup = own.length === 1 && (own[0] === id || STREAM_THREAD_CLIENT_ID.test(id))
    if (isGroup) {
      for (const topic of writes) byGroup.get(own[0]!)!.add(topic)
    } else {
      producers.push({ id, kind: 'client', writes })
    }
  }
  return { byGroup, producers }
}

function ownerOf(clientId: string): string {
  return STREAM_THREAD_CLIENT_ID.exec(clientId)?.[1] ?? clientId
}

/** A redrive writes `GROUP.retry.0`, and the group writes the others. */
function retryTopicsOf({ id, reads }: GroupUsage): string[] {
  return reads.filter((topic) => topic.startsWith(id) && /^\.retry\.[1-9]\d*$/.test(topic.slice(id.length)))
}
