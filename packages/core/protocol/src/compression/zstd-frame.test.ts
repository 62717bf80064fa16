import { constants, zstdCompressSync } from 'node:zlib'
import { expect, it } from 'vitest'
import { zstdFrameEnd } from './zstd-frame.ts'

it.each([0, 10, 300, 70_000, 3_000_000])('finds the end of a frame of %i bytes, unless it is truncated', (size) => {
  const variants = [{}, { [constants.ZSTD_c_checksumFlag]: 1 }, { [constants.ZSTD_c_contentSizeFlag]: 0 }]
  for (const params of variants) {
    // A single repeated byte yields RLE blocks.
    for (const content of ['x', 'some text']) {
      const frame = zstdCompressSync(Buffer.alloc(size, content), { params })
      expect(zstdFrameEnd(Buffer.concat([frame, frame, frame]), frame.length)).toBe(2 * frame.length)
      for (let end = 0; end < frame.length; end++) expect(zstdFrameEnd(frame.subarray(0, end), 0)).toBeNull()
    }
  }
})
