import { expect, test } from 'vitest'
import { decodeMetadata, encodeMetadata } from './offset-metadata.ts'

test('the times of processors are stored with offsets in the format of Java', () => {
  const times = new Map([
    ['sums', 1_700_000_000_000],
    ['é', 5],
  ])
  const metadata = encodeMetadata(times)
  expect(Buffer.from(metadata, 'base64').toString('hex')).toBe(
    '02ffffffffffffffff000000020000000473756d730000018bcfe5680000000002c3a90000000000000005',
  )
  const older = encodeMetadata(new Map([['sums', 7]]))
  const at = { topic: 'words', partition: 0, offset: 5 }
  expect(decodeMetadata([{ ...at, metadata }, null, at, { ...at, metadata: older }])).toEqual(times)
  expect(decodeMetadata([{ ...at, metadata: 'a note' }])).toEqual(new Map())
  expect(encodeMetadata(new Map())).toBe('')
})
