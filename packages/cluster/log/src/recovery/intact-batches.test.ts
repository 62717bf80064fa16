import { replaceWhole } from '@ottla/base'
import { batchBaseOffset } from '@ottla/protocol'
import { expect, it } from 'vitest'
import { segmentFileName } from '../segment/format.ts'
import { batch, makeWorld } from '../testkit.test-support.ts'
import { visitIntactBatches } from './intact-batches.ts'

const GARBAGE = Buffer.alloc(100, 'x')
const batchAt = (baseOffset: number, leaderEpoch = 5): Buffer => batch(['a'], { baseOffset, leaderEpoch })

/** A number stands for a valid batch with that offset. The log is known to have reached offset 100. */
async function intactOffsets(files: Record<string, readonly (number | Buffer)[]>, isTailOnly = false) {
  const { disk } = makeWorld()
  for (const [name, parts] of Object.entries(files)) {
    const bytes = Buffer.concat(parts.map((part) => (typeof part === 'number' ? batchAt(part) : part)))
    await disk.makeDir('/log')
    await replaceWhole(disk, `/log/${name}`, bytes)
  }
  const offsets: number[] = []
  await visitIntactBatches(disk, '/log', { maxEndOffset: 100, isTailOnly }, (buffer, position) => {
    offsets.push(batchBaseOffset(buffer, position))
  })
  return offsets
}

it.for([
  ['a last batch that follows a compacted gap', [0, 5], [0, 5]],
  ['contiguous batches beyond the known end', [99, 100], [99, 100]],
  ['a batch beyond the known end that follows damage', [99, GARBAGE, 101], [99, 101]],
  ['the batches after an inflated first offset', [50, 1, 2], [1, 2]],
  ['the batches around an inflated offset that follows damage', [GARBAGE, 1, 50, 3], [1, 3]],
  ['all but a last batch whose offset is inflated beyond the known end', [0, 1, 100], [0, 1]],
  ['the batches around a lowered offset', [0, 1, 0, 3], [0, 1, 3]],
  ['the batches around an inflated epoch', [0, batchAt(1, 9), 2], [0, 2]],
  ['the first batch of a new epoch before damage', [0, batchAt(1, 9), GARBAGE], [0, 1]],
  ['the batches around a lowered epoch', [0, 1, batchAt(2, 4), 3], [0, 1, 3]],
] as const)('visits %s', async ([, parts, expected]) => {
  expect(await intactOffsets({ [segmentFileName(0, '.log')]: parts })).toEqual(expected)
})

it('visits all segments including quarantined ones, or only the newest that has a batch', async () => {
  const files = {
    [segmentFileName(0, '.log')]: [0],
    [segmentFileName(0, '.log.deleted')]: [0],
    [segmentFileName(1, '.log.corrupt')]: [1],
    [segmentFileName(2, '.log')]: [GARBAGE],
  }
  expect(await intactOffsets(files)).toEqual([0, 1])
  expect(await intactOffsets(files, true)).toEqual([1])
  expect(await intactOffsets({})).toEqual([])
})
