/**
 * A topic whose creation was acknowledged exists with all its partitions until somebody deletes it. A topic whose
 * deletion was acknowledged does not exist. In a cluster, this holds at once for the broker that acknowledged the
 * change, and at the end for all brokers.
 */
import type { CreateTopicOp, History, Op, TopicsOp } from '../history.ts'
import { type Checker, groupBy } from './checker.ts'

export const topicsStay: Checker = {
  name: 'topics-acknowledged-exist',
  check(history) {
    const deletions = groupBy(history.of('delete-topic'), ({ topicId }) => topicId)
    const creations = history.of('create-topic').filter(({ topicId }) => topicId !== '')
    const found: string[] = []
    for (const listing of history.of('topics')) {
      const { shown, outcome, completed } = listing
      if (outcome !== 'ok') continue
      for (const made of creations) {
        const deletion = deletions.get(made.topicId)?.[0]
        const there = shown.get(made.topicId)
        const isDeleted = deletion !== undefined && deletion.outcome === 'ok' && isKnown(deletion, listing)
        const mustBe = isKnown(made, listing) && (deletion === undefined || deletion.invoked > completed)
        if (isDeleted && there !== undefined) found.push(`${made.topic} is listed although it was deleted`)
        if (mustBe && there === undefined) found.push(`${made.topic} is not listed although it was created`)
        const { minVersion, most } = partitionsOf(history, made, listing)
        const count = there?.leaderEpochs.length ?? minVersion
        if (mustBe && (count < minVersion || count > most)) {
          found.push(`${made.topic} has ${count} partitions, expected ${minVersion} to ${most}`)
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
function partitionsOf(
  history: History,
  { topic, topicId, partitions }: CreateTopicOp,
  listing: Op<TopicsOp>,
): { readonly minVersion: number; readonly most: number } {
  const more = history.of('create-partitions').filter((op) => op.topic === topic && op.invoked < listing.completed)
  const acknowledged = more.filter((op) => op.topicId === topicId && op.outcome === 'ok' && isKnown(op, listing))
  return {
    minVersion: Math.max(partitions, ...acknowledged.map((op) => op.partitions)),
    most: Math.max(partitions, ...more.map((op) => op.partitions)),
  }
}
