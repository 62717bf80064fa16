import { DIRECTORY_INCOMPLETE } from '@ottla/metadata'
import { expect, it, vi } from 'vitest'
import { TestNode } from '../handler.test-support.ts'
import { makeTopic, partitionOf } from '../topics.test-support.ts'
import { decodeIntactEpoch, intactReplicaTags } from './intact-replica.ts'
import { registration, TOPIC } from './partition.test-support.ts'

async function setUp() {
  const node = await TestNode.start()
  await makeTopic(node, TOPIC)
  const { logs } = node.broker.replicas
  vi.spyOn(logs.flushMarkers, 'flushedEpoch', 'get').mockReturnValue(7)
  return { logs, replica: partitionOf(node, TOPIC) }
}

const REBUILDING = {
  replicas: [1, 2],
  leader: 2,
  isr: [2],
  directories: [DIRECTORY_INCOMPLETE, 'b'],
  partitionEpoch: 9,
}
const partition = `${TOPIC}-0`
const ELECTION = { partition, predecessors: 'absent', leaderEpoch: 1, epochStartOffset: 0, endOffset: 0 } as const

it.for<[string, number | null, (t: Awaited<ReturnType<typeof setUp>>) => unknown]>([
  ['is healthy', 7, () => {}],
  ['has reported an earlier loss', 7, ({ logs }) => logs.losses.consider({ ...ELECTION, kind: 'unclean-election' })],
  ['suspects a loss', null, ({ logs }) => logs.losses.consider({ partition, kind: 'replaced-directory' })],
  ['was distrusted by recovery', null, ({ logs }) => logs.dirs[0]!.distrustPartitions([partition])],
  ['is damaged', null, ({ replica }) => vi.spyOn(replica.log!, 'damage', 'get').mockReturnValue('a bad checksum')],
  ['is being rebuilt', null, ({ replica }) => replica.becomeFollower(registration(REBUILDING))],
])('a replica that %s declares the epoch %s', async ([, expected, prepare]) => {
  const t = await setUp()
  await prepare(t)
  expect(decodeIntactEpoch(intactReplicaTags(t.logs, 1, t.replica))).toBe(expected)
})
