/**
 * The leader epoch that clients see from one broker never decreases, and neither does the leader epoch of the records
 * in a partition.
 */
import { type History, keyOf, nameOf } from '../history.ts'
import { type Checker, findRegressions, groupBy, type Observation, subjectKey } from './checker.ts'

export const leaderEpochNeverGoesBack: Checker = {
  name: 'leader-epoch-never-goes-back',
  check: (history) => [...metadataRegressions(history), ...logRegressions(history)],
}

function* metadataRegressions(history: History): Generator<string> {
  const observations: Observation[] = []
  for (const op of history.of('topics')) {
    if (op.outcome !== 'ok') continue
    for (const [topicId, { topic, leaderEpochs }] of op.listedTopics) {
      for (const [partition, value] of leaderEpochs.entries()) {
        observations.push({
          op,
          topicPartition: { topic, topicId, partition },
          value,
          setsFloor: true,
          mustReachFloor: true,
        })
      }
    }
  }
  for (const { observation, floor } of findRegressions(
    observations,
    (observation) => `${observation.op.broker} ${subjectKey(observation)}`,
  )) {
    yield `${nameOf(observation.topicPartition)} has leader epoch ${observation.value} after ${floor}`
  }
}

function* logRegressions(history: History): Generator<string> {
  const final = history.of('read').filter((op) => op.final)
  for (const reads of groupBy(final, ({ topicPartition }) => keyOf(topicPartition)).values()) {
    let highest = -1
    for (const { topicPartition, records } of reads) {
      for (const { offset, leaderEpoch } of records) {
        if (leaderEpoch < highest) {
          yield `${nameOf(topicPartition)} offset ${offset} has leader epoch ${leaderEpoch} after ${highest}`
        }
        highest = Math.max(highest, leaderEpoch)
      }
    }
  }
}
