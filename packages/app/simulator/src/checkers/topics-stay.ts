/**
 * A topic whose creation was acknowledged exists with all its partitions until somebody deletes it. A topic whose
 * deletion was acknowledged does not exist. In a cluster, this holds at once for the broker that acknowledged the
 * change, and at the end for all brokers.
 */

import { maxOf } from '@ottla/base/arrays'
import type { CreateTopicOp, History, Op, TopicsOp } from '../history.ts'
import { type Checker, groupBy } from './checker.ts'

export const acknowledgedTopicsExist: Checker = {
  name: 'topics-acknowledged-exist',
  check(history) {
    const deletions = groupBy(history.of('delete-topic'), ({ topicId }) => topicId)
    const creations = history.of('create-topic').filter(({ topicId }) => topicId !== '')
    const found: string[] = []
    for (const listing of history.of('topics')) {
      const { listedTopics, outcome, completed } = listing
      if (outcome !== 'ok') continue
      for (const creation of creations) {
        const deletion = deletions.get(creation.topicId)?.[0]
        const listed = listedTopics.get(creation.topicId)
        const isDeleted = deletion !== undefined && deletion.outcome === 'ok' && isKnown(deletion, listing)
        const mustExist = isKnown(creation, listing) && (deletion === undefined || deletion.invoked > completed)
        if (isDeleted && listed !== undefined) found.push(`${creation.topic} is listed although it was deleted`)
        if (mustExist && listed === undefined) found.push(`${creation.topic} is not listed although it was created`)
        const { minCount, maxCount } = partitionCountBounds(history, creation, listing)
        const count = listed?.leaderEpochs.length ?? minCount
        if (mustExist && (count < minCount || count > maxCount)) {
          found.push(`${creation.topic} has ${count} partitions, expected ${minCount} to ${maxCount}`)
        }
      }
    }
    return found
  },
}

/** True if the broker that served the listing must have known the change. */
function isKnown(change: Op, { broker, final, invoked }: Op<TopicsOp>): boolean {
  return change.completed < invoked && (final || change.broker === broker)
}

/** The smallest and the largest possible number of partitions: acknowledged by then, and requested by then. */
function partitionCountBounds(
  history: History,
  { topic, topicId, partitions }: CreateTopicOp,
  listing: Op<TopicsOp>,
): { readonly minCount: number; readonly maxCount: number } {
  const expansions = history
    .of('create-partitions')
    .filter((op) => op.topic === topic && op.invoked < listing.completed)
  const acknowledged = expansions.filter((op) => op.topicId === topicId && op.outcome === 'ok' && isKnown(op, listing))
  return {
    minCount: Math.max(partitions, maxOf(acknowledged.map((op) => op.partitions))),
    maxCount: Math.max(partitions, maxOf(expansions.map((op) => op.partitions))),
  }
}
