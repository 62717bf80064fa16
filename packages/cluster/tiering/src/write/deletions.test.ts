import { MetadataImage } from '@ottla/metadata'
import { expect, it } from 'vitest'
import type { RemoteSegment } from '../metadata/remote-segments.ts'
import { tieredPartition, uploadAll } from '../tiered-partition.test-support.ts'
import { deleteSegments } from './deletions.ts'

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
