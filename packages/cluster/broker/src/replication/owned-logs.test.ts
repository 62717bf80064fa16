import { expect, it } from 'vitest'
import { TestCluster } from '../cluster.test-support.ts'
import { hasMovedAway, isReplicaOf, missingLogs, missingSoleReplicas } from './owned-logs.ts'
import { makeDisk, openLog, TOPIC, TOPIC_ID } from './partition.test-support.ts'

it('a log is a replica only if its topic id, where known, and the assignment match', async () => {
  const cluster = await TestCluster.start(1)
  await cluster.createTopic(TOPIC, [1])
  const { topics } = cluster.broker(1).metadata.image
  expect([1, 2].map((id) => isReplicaOf(topics, id, cluster.log(1, TOPIC)))).toEqual([true, false])
  expect(isReplicaOf(topics, 1, await openLog(makeDisk(), {}, { topicId: null }))).toBe(true)
  expect(isReplicaOf(topics, 1, await openLog(makeDisk(), {}, { topicId: TOPIC_ID }))).toBe(false)
  expect(isReplicaOf(topics, 1, await openLog(makeDisk(), {}, { topic: 'deleted' }))).toBe(false)
})

it('a log has moved away only if the metadata has its topic id and a later leader epoch', async () => {
  const cluster = await TestCluster.start(1)
  await cluster.createTopic(TOPIC, [1])
  const { topics } = cluster.broker(1).metadata.image
  const log = await openLog(makeDisk(), {}, { topicId: topics.topic(TOPIC)!.id })
  expect(hasMovedAway(topics, log)).toBe(true)
  log.assignLeaderEpoch(cluster.registration(TOPIC).leaderEpoch)
  expect(hasMovedAway(topics, log)).toBe(false)
  for (const topicId of [null, TOPIC_ID]) {
    expect(hasMovedAway(topics, await openLog(makeDisk(), {}, { topicId }))).toBe(false)
  }
})

it('lists the missing logs of electable replicas and of sole replicas separately', async () => {
  const cluster = await TestCluster.start(2)
  const assignments = { replicated: [1, 2], sole: [1], elsewhere: [2] }
  for (const [topic, replicas] of Object.entries(assignments)) await cluster.createTopic(topic, replicas)
  const { topics } = cluster.broker(1).metadata.image
  const { logs } = cluster.broker(1).replicas
  const missing = () => [missingLogs(topics, 1, logs), missingSoleReplicas(topics, 1, logs)]
  expect(missing()).toEqual([[], []])
  await cluster.clock.drive(logs.delete([cluster.log(1, 'replicated'), cluster.log(1, 'sole')]))
  expect(missing()).toEqual([['replicated-0'], ['sole-0']])
})
