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
const LOSS = { partition: `${TOPIC}-0`, ranges: [{ from: 0, to: null }], reason: 'a fault' }

it.for<[string, number | null, (t: Awaited<ReturnType<typeof setUp>>) => unknown]>([
  ['is healthy', 7, () => {}],
  ['has reported an earlier loss', 7, ({ logs }) => logs.losses.add({ ...LOSS, status: 'reported' })],
  ['suspects a loss', null, ({ logs }) => logs.losses.add({ ...LOSS, status: 'suspected' })],
  ['was distrusted by recovery', null, ({ logs }) => logs.dirs[0]!.distrustPartitions([LOSS.partition])],
  ['is damaged', null, ({ replica }) => vi.spyOn(replica.log!, 'damage', 'get').mockReturnValue('a bad checksum')],
  ['is being rebuilt', null, ({ replica }) => replica.becomeFollower(registration(REBUILDING))],
])('a replica that %s declares the epoch %s', async ([, expected, prepare]) => {
  const t = await setUp()
  await prepare(t)
  expect(decodeIntactEpoch(intactReplicaTags(t.logs, 1, t.replica))).toBe(expected)
})
