import { batch, EPOCH } from '@ottla/broker/test-support'
import { expect, it } from 'vitest'
import { tieredPartition } from '../tiered-partition.test-support.ts'
import { addSegment } from '../write/write.test-support.ts'
import { spanFrom, uploadedEnd } from './lineage.ts'

/** The local log has the offsets 0 to 2 in `EPOCH`. Each segment is a start offset, an end offset and an epoch. */
it.each([
  {
    name: 'a gap',
    remote: [
      [0, 1, EPOCH],
      [2, 3, EPOCH],
    ],
    readableTo: 1,
    uploadedTo: 1,
  },
  {
    name: 'an overlap',
    remote: [
      [0, 1, EPOCH],
      [0, 3, EPOCH],
      [0, 2, EPOCH],
    ],
    readableTo: 3,
    uploadedTo: 3,
  },
  { name: 'records from an unclean leader', remote: [[0, 3, EPOCH + 1]], readableTo: undefined, uploadedTo: 0 },
  { name: 'records that the replica truncated', remote: [[0, 5, EPOCH]], readableTo: 3, uploadedTo: 0 },
] as const)('follows the lineage of the replica despite $name', async ({ remote, readableTo, uploadedTo }) => {
  const fixture = await tieredPartition()
  for (const [startOffset, end, epoch] of remote) {
    addSegment(fixture, startOffset, end, { epochs: [{ epoch, startOffset }] })
  }
  const segments = fixture.segments.of(fixture.partition)
  expect(spanFrom(fixture.log, segments, 0)?.to).toBe(readableTo)
  expect(uploadedEnd(fixture.log, segments, 0)).toBe(uploadedTo)
})

it('ignores epochs without records, and rejects an offset that the replica has in another epoch', async () => {
  const fixture = await tieredPartition()
  const { log, clock } = fixture
  log.append(batch(['d']), { origin: 'client', leaderEpoch: EPOCH + 1 })
  await clock.drive(log.flush())
  addSegment(fixture, 0, 1, {
    epochs: [
      { epoch: EPOCH - 1, startOffset: 0 },
      { epoch: EPOCH, startOffset: 0 },
    ],
  })
  addSegment(fixture, 1, 4, { epochs: [{ epoch: EPOCH + 1, startOffset: 1 }] })
  expect(uploadedEnd(log, fixture.segments.of(fixture.partition), 0)).toBe(1)
})
