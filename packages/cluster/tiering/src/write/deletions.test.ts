import { MetadataImage } from '@ottla/metadata'
import { expect, it, vi } from 'vitest'
import { type RemoteSegment, SegmentState } from '../metadata/remote-segments.ts'
import { tieredPartition, uploadAll } from '../tiered-partition.test-support.ts'
import { deleteSegments, obsoleteSegments } from './deletions.ts'
import { addSegment, leaderContext } from './write.test-support.ts'

const UNTOUCHED = { readableSegments: 3, objects: 9 }

/** Attempts to delete all segments of a partition, and counts what remains. */
async function remainingAfterDeletion(isCurrent: () => Promise<boolean>, isLeader = () => true) {
  const fixture = await tieredPartition()
  await uploadAll(fixture)
  const segments = fixture.segments.of(fixture.partition)
  const write = async (changed: readonly RemoteSegment[], state: number): Promise<void> => {
    for (const { id } of changed) segments.update(id, state, null)
  }
  const context = { ...fixture, broker: { metadata: { image: MetadataImage.EMPTY, isCurrent } }, topic: { write } }
  await fixture.clock.drive(deleteSegments(context, () => (isLeader() ? segments.all : [])))
  return { readableSegments: [...segments.finishedAfter(0)].length, objects: fixture.bucket.objects.size }
}

it('deletes remote segments when the cluster metadata is current', async () => {
  expect(await remainingAfterDeletion(async () => true)).toEqual({ readableSegments: 0, objects: 0 })
})

it('deletes nothing while the cluster metadata may be stale', async () => {
  expect(await remainingAfterDeletion(async () => false)).toEqual(UNTOUCHED)
})

it('deletes nothing if catching up reveals that the broker has lost leadership', async () => {
  let isLeader = true
  const catchUp = async (): Promise<boolean> => {
    isLeader = false
    return true
  }
  expect(await remainingAfterDeletion(catchUp, () => isLeader)).toEqual(UNTOUCHED)
})

it('hides segments from readers before it deletes them, and forgets only those that the store has deleted', async () => {
  const fixture = await tieredPartition()
  await uploadAll(fixture)
  const segments = fixture.segments.of(fixture.partition)
  vi.spyOn(fixture.store, 'delete').mockResolvedValueOnce().mockRejectedValue(new Error('unavailable'))
  await expect(deleteSegments(leaderContext(fixture).context, () => segments.all)).rejects.toThrow('unavailable')
  expect(segments.all.map(({ state }) => state)).toEqual([SegmentState.DELETE_STARTED, SegmentState.DELETE_STARTED])
})

it('selects expired segments, interrupted deletions, and unfinished uploads that another segment covers', async () => {
  const fixture = await tieredPartition()
  fixture.log.updateHighWatermark(3)
  await fixture.clock.drive(fixture.log.deleteRecordsTo(1))
  const obsolete = [
    addSegment(fixture, 0, 1),
    addSegment(fixture, 1, 2, { state: SegmentState.COPY_STARTED }),
    addSegment(fixture, 2, 3, { state: SegmentState.DELETE_STARTED }),
  ]
  addSegment(fixture, 1, 2)
  addSegment(fixture, 2, 3, { state: SegmentState.COPY_STARTED })
  expect(obsoleteSegments(leaderContext(fixture).context, fixture.partition)).toEqual(obsolete)
})

it.each([
  [false, 'true', 1],
  [false, 'false', 0],
  [true, 'true', 0],
])(
  'with remote.storage.enable=%s and remote.log.delete.on.disable=%s, selects %i segments',
  async (remoteStorage, flag, count) => {
    const fixture = await tieredPartition({ remoteStorage })
    addSegment(fixture, 0, 1)
    const { context, cluster } = leaderContext(fixture)
    cluster.configs.set('remote.log.delete.on.disable', flag)
    expect(obsoleteSegments(context, fixture.partition)).toHaveLength(count)
  },
)
