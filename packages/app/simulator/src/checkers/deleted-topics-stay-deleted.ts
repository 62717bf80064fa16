/**
 * The id of a deleted topic stays unknown, even if another topic has its name: clients cannot read from it or write to
 * it. In a cluster, this holds for the broker that acknowledged the deletion. Others learn of it later.
 */
import { type History, nameOf, type Op, type PartitionRef } from '../history.ts'
import type { Checker } from './checker.ts'

const DELETED_TOPIC_ERROR = 'UNKNOWN_TOPIC_ID'
/** A fetch session keeps the topic name that it found for an id. So its errors are about that name. */
const DELETED_TOPIC_SESSION_ERRORS: ReadonlySet<string | null> = new Set([
  DELETED_TOPIC_ERROR,
  'UNKNOWN_TOPIC_OR_PARTITION',
  'INCONSISTENT_TOPIC_ID',
])

export const deletedTopicsStayDeleted: Checker = {
  name: 'deleted-topics-stay-deleted',
  check: (history) => [...readsFromDeletedTopics(history), ...writesToDeletedTopics(history)],
}

function* readsFromDeletedTopics(history: History): Generator<string> {
  const isDeleted = deletedTopicMatcher(history)
  for (const op of history.of('read')) {
    const hasExpectedError = op.inSession
      ? DELETED_TOPIC_SESSION_ERRORS.has(op.error)
      : op.error === DELETED_TOPIC_ERROR
    if (!op.byName && op.isInResponse && isDeleted(op) && !hasExpectedError) {
      yield `${nameOf(op.topicPartition)} of ${op.topicPartition.topicId} was deleted, but a fetch gets ${op.error ?? 'no error'}`
    }
  }
}

function* writesToDeletedTopics(history: History): Generator<string> {
  const isDeleted = deletedTopicMatcher(history)
  for (const op of history.of('produce')) {
    if (!op.byName && op.acks !== 0 && isDeleted(op) && op.outcome === 'ok') {
      yield `${nameOf(op.topicPartition)} of ${op.topicPartition.topicId} was deleted, but ${op.records[0]!.id} is acknowledged`
    }
  }
}

function deletedTopicMatcher(history: History): (op: Op & { readonly topicPartition: PartitionRef }) => boolean {
  const deletions = history.of('delete-topic').filter(({ outcome }) => outcome === 'ok')
  const byId = new Map(deletions.map((op) => [op.topicId, op]))
  return ({ topicPartition, invoked, broker }) => {
    const deletion = byId.get(topicPartition.topicId)
    return deletion !== undefined && deletion.broker === broker && deletion.completed < invoked
  }
}
