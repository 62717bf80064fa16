import { PassThrough } from 'node:stream'
import * as zlib from 'node:zlib'
import { describe, expect, it } from 'vitest'
import { ReusedDecoder } from './reused-decoder.ts'
import { workBuffer } from './work-buffer.ts'

const text = (bytes: number): Buffer =>
  Buffer.from(Array.from({ length: bytes / 8 }, (_, i) => `${i}`.padEnd(8)).join(''))

describe.each([
  { name: 'gzip', create: zlib.createGunzip, finish: zlib.constants.Z_FINISH, compress: zlib.gzipSync },
  {
    name: 'zstd',
    create: zlib.createZstdDecompress,
    finish: zlib.constants.ZSTD_e_end,
    compress: zlib.zstdCompressSync,
  },
])('a reused decoder for $name', ({ create, finish, compress }) => {
  // This test fails if a new version of Node changes its streams. Reading would still work, but it would be slower.
  it('decodes one input after the other, and earlier results stay as they are', () => {
    const decoder = new ReusedDecoder(() => create(), finish)
    const inputs = [8, 10_000, 5_000_000, 80].map(text)
    const outputs = inputs.map((input) => decoder.decode(compress(input), input.length))
    expect(outputs.map((output, i) => output?.equals(inputs[i]!))).toEqual([true, true, true, true])
  })

  it('returns null for unusual input, and decodes the next input correctly', () => {
    const decoder = new ReusedDecoder(() => create(), finish)
    const input = text(10_000)
    const good = compress(input)
    for (const [bytes, limit] of [
      [Buffer.from('not compressed'), 100],
      [Buffer.concat([good, Buffer.from('more')]), input.length],
      [good, input.length - 1],
    ] as const) {
      expect(decoder.decode(bytes, limit)).toBeNull()
      expect(decoder.decode(good, input.length)).toEqual(input)
    }
    decoder.decode(good.subarray(0, 100), input.length)
    expect(decoder.decode(good, input.length)).toEqual(input)
  })
})

it('returns null if the stream is not like those of Node', () => {
  expect(new ReusedDecoder(() => new PassThrough(), 0).decode(zlib.gzipSync('a'), 10)).toBeNull()
})

it('a decoder stops at the limit, even if the work buffer has more room', () => {
  const decoder = new ReusedDecoder(() => zlib.createZstdDecompress(), zlib.constants.ZSTD_e_end)
  const bomb = zlib.zstdCompressSync(Buffer.alloc(1 << 20, 1))
  decoder.decode(bomb, 1 << 20)
  workBuffer().fill(0)
  expect(decoder.decode(bomb, 1000)).toBeNull()
  expect(workBuffer().lastIndexOf(1)).toBe(1000)
})
