/**
 * Finds the topics that a request by name may have reached. A name can be reused, and a request by name may reach any
 * topic that had the name while the request was running. If there are several, the result says nothing about a single
 * topic.
 */
import type { CreateTopicOp, History, Op, OpBody, PartitionRef } from './history.ts'

/** An operation on one partition. */
export type PartitionOp = Extract<OpBody, { readonly topicPartition: PartitionRef }>

interface Lifetime {
  readonly topicId: string
  /** History indexes. */
  readonly from: number
  readonly to: number
}

/** The ids of the topics that the operation may have reached. If the request contained an id, only that one. */
export function topicsOf(history: History, op: Op<PartitionOp>): ReadonlySet<string> {
  const own = op.topicPartition.topicId
  if (!op.byName) return new Set([own])
  // An operation without a response may take effect at any later time.
  const end = op.outcome === 'unknown' ? Infinity : op.completed
  const lives = (lifetimes(history).get(op.topicPartition.topic) ?? []).filter(
    ({ from, to }) => from < end && to > op.invoked,
  )
  return new Set(lives.length === 0 ? [own] : lives.map(({ topicId }) => topicId))
}

/** All operations of this kind that certainly reached their own partition. */
export function unambiguousOps<K extends PartitionOp['kind']>(
  history: History,
  kind: K,
): Op<Extract<OpBody, { kind: K }>>[] {
  return history.of(kind).filter((op) => {
    const partitionOp = op as unknown as Op<PartitionOp>
    const topics = topicsOf(history, partitionOp)
    return topics.size === 1 && topics.has(partitionOp.topicPartition.topicId)
  })
}

const lifetimeCache = new WeakMap<History, { readonly ops: number; readonly lives: ReadonlyMap<string, Lifetime[]> }>()

function lifetimes(history: History): ReadonlyMap<string, Lifetime[]> {
  const before = lifetimeCache.get(history)
  if (before?.ops === history.ops.length) return before.lives
  const lives = new Map<string, Lifetime[]>()
  const creations = history.of('create-topic').filter(({ topicId }) => topicId !== '')
  for (const { topic, topicId } of creations) {
    const earlier = lives.get(topic) ?? []
    lives.set(topic, earlier)
    earlier.push(
      lifetime(
        history,
        topicId,
        creations.filter((creation) => creation.topic === topic),
      ),
    )
  }
  lifetimeCache.set(history, { ops: history.ops.length, lives })
  return lives
}

/**
 * Begins when the previous topic with this name may have been deleted, because a creation without a response may take
 * effect twice.
 */
function lifetime(history: History, topicId: string, sameName: readonly CreateTopicOp[]): Lifetime {
  const deletions = history.of('delete-topic')
  const index = sameName.findIndex((creation) => creation.topicId === topicId)
  const previous = sameName[index - 1]
  const deletion = deletions.find((op) => op.topicId === topicId && op.outcome === 'ok')
  return {
    topicId,
    from: deletions.find((op) => op.topicId === previous?.topicId)?.invoked ?? -1,
    // Another broker may learn of the deletion at any later time.
    to: history.hasSeveralBrokers ? Infinity : (deletion?.completed ?? Infinity),
  }
}
