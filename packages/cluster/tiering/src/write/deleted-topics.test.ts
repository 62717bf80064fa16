import { expect, it } from 'vitest'
import { tieredPartition } from '../tiered-partition.test-support.ts'
import { DeletedTopics } from './deleted-topics.ts'
import { addSegment, leaderContext } from './write.test-support.ts'

async function setUp() {
  const fixture = await tieredPartition()
  addSegment(fixture, 0, 1)
  const { context, cluster } = leaderContext(fixture)
  return { fixture, cluster, deleted: new DeletedTopics(context), segments: fixture.segments.of(fixture.partition) }
}

it.each([
  { topicExists: false, isLoaded: true, wasLeader: true, isDue: true },
  { topicExists: true, isLoaded: true, wasLeader: true, isDue: false },
  { topicExists: false, isLoaded: false, wasLeader: true, isDue: false },
  { topicExists: false, isLoaded: true, wasLeader: false, isDue: false },
])('lets only the last leader of a deleted topic delete immediately: %o', async ({ wasLeader, isDue, ...state }) => {
  const { fixture, cluster, deleted, segments } = await setUp()
  Object.assign(cluster, state)
  deleted.setLeader(segments, true)
  deleted.setLeader(segments, wasLeader)
  expect(deleted.isDue(segments)).toBe(isDue)
  expect(fixture.segments.of(fixture.partition)).toBe(segments)
})

it('lets the metadata leader delete once the topic has been unknown for a whole minute', async () => {
  const { fixture, cluster, deleted, segments } = await setUp()
  cluster.leadsMetadata = true
  for (const topicExists of [false, true, false, false]) {
    cluster.topicExists = topicExists
    expect(deleted.isDue(segments)).toBe(false)
    await fixture.clock.runFor(40_000)
  }
  expect(deleted.isDue(segments)).toBe(true)
  cluster.leadsMetadata = false
  expect(deleted.isDue(segments)).toBe(false)
})
