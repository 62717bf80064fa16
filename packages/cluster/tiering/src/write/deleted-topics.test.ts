import { expect, it } from 'vitest'
import { SegmentState } from '../metadata/remote-segments.ts'
import { tieredPartition } from '../tiered-partition.test-support.ts'
import { DeletedTopics } from './deleted-topics.ts'
import { addSegment, leaderContext } from './write.test-support.ts'

async function setUp({ isRemoved = true } = {}) {
  const fixture = await tieredPartition()
  addSegment(fixture, 0, 1)
  const { context, cluster } = leaderContext(fixture)
  const removedTopicIds = new Set(isRemoved ? [fixture.partition.topicId] : [])
  return {
    fixture,
    cluster,
    deleted: new DeletedTopics(context, removedTopicIds),
    segments: fixture.segments.of(fixture.partition),
  }
}

it.each([
  { topicExists: false, isLoaded: true, wasLeader: true, isDue: true },
  { topicExists: true, isLoaded: true, wasLeader: true, isDue: false },
  { topicExists: false, isLoaded: false, wasLeader: true, isDue: false },
  { topicExists: false, isLoaded: true, wasLeader: false, isDue: false },
])(
  'lets only the last leader of a deleted topic mark its segments immediately: %o',
  async ({ wasLeader, isDue, ...state }) => {
    const { fixture, cluster, deleted, segments } = await setUp()
    Object.assign(cluster, state)
    deleted.setLeader(segments, true)
    deleted.setLeader(segments, wasLeader)
    expect(deleted.toMark(segments)).toHaveLength(isDue ? 1 : 0)
    expect(fixture.segments.of(fixture.partition)).toBe(segments)
  },
)

it('lets the metadata leader delete marked segments once the topic has been unknown for a whole minute', async () => {
  const { fixture, cluster, deleted, segments } = await setUp({ isRemoved: false })
  const marked = addSegment(fixture, 1, 2, { state: SegmentState.DELETE_STARTED })
  cluster.leadsMetadata = true
  for (const topicExists of [false, true, false, false]) {
    cluster.topicExists = topicExists
    expect(deleted.toDelete(segments)).toEqual([])
    await fixture.clock.runFor(40_000)
  }
  expect(deleted.toDelete(segments)).toEqual([marked])
  cluster.leadsMetadata = false
  expect(deleted.toDelete(segments)).toEqual([])
})

it.each([false, true])('marks segments only after a recorded deletion (recorded: %s)', async (isRemoved) => {
  const { fixture, cluster, deleted, segments } = await setUp({ isRemoved })
  cluster.topicExists = false
  expect(deleted.isStray(segments)).toBe(false)
  await fixture.clock.runFor(120_000)
  expect(deleted.toMark(segments)).toHaveLength(isRemoved ? 1 : 0)
  expect(deleted.isStray(segments)).toBe(!isRemoved)
})
