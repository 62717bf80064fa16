/**
 * The offsets of a partition have no gaps, because this workload has no compaction and no transactions. Acknowledged
 * batches do not overlap. The batches of one producer are in the order in which it sent them.
 */
import { type History, keyOf, nameOf } from '../history.ts'
import { unambiguousOps } from '../names.ts'
import { type Checker, groupBy } from './checker.ts'

export const offsetsAreDense: Checker = {
  name: 'offsets-monotonic-and-dense',
  check: (history) => [...findGaps(history), ...findOverlaps(history), ...findReorderings(history)],
}

function* findGaps(history: History): Generator<string> {
  for (const { topicPartition, fetchOffset, records } of history.of('read')) {
    let expected = fetchOffset
    for (const { offset } of records) {
      if (offset !== expected) {
        yield `${nameOf(topicPartition)}, read from ${fetchOffset}: found ${offset}, expected ${expected}`
      }
      expected = offset + 1
    }
  }
}

function* findOverlaps(history: History): Generator<string> {
  const acknowledged = unambiguousOps(history, 'produce').filter(({ baseOffset }) => baseOffset >= 0)
  for (const batches of groupBy(acknowledged, ({ topicPartition }) => keyOf(topicPartition)).values()) {
    batches.sort((a, b) => a.baseOffset - b.baseOffset)
    for (let n = 1; n < batches.length; n++) {
      const [before, batch] = [batches[n - 1]!, batches[n]!]
      if (batch.baseOffset >= before.baseOffset + before.records.length) continue
      const ids = `${before.records[0]!.id} and ${batch.records[0]!.id}`
      yield `${nameOf(batch.topicPartition)}: ${ids} were both acknowledged at offset ${batch.baseOffset}`
    }
  }
}

function* findReorderings(history: History): Generator<string> {
  const acknowledged = unambiguousOps(history, 'produce').filter(({ baseOffset }) => baseOffset >= 0)
  for (const batches of groupBy(
    acknowledged,
    ({ topicPartition, producer }) => `${producer} ${keyOf(topicPartition)}`,
  ).values()) {
    for (let n = 1; n < batches.length; n++) {
      const [before, batch] = [batches[n - 1]!, batches[n]!]
      if (batch.baseOffset > before.baseOffset) continue
      yield `${nameOf(batch.topicPartition)}: ${batch.records[0]!.id} was sent after ${before.records[0]!.id}, but is before it in the log`
    }
  }
}
