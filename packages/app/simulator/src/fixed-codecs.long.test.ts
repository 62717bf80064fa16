import { gunzipSync } from 'node:zlib'
import { CompressionCodec, compress, decompress } from '@ottla/protocol'
import { describe, expect, it } from 'vitest'
import { installDeterministicCodecs, storedGzip, storedZstd } from './fixed-codecs.ts'

describe('codecs with the same output on every machine', () => {
  it('write data of any size that node:zlib can read', () => {
    installDeterministicCodecs()
    for (const size of [0, 1, 65_535, 65_536, 131_071, 131_072, 400_000]) {
      const bytes = Buffer.alloc(size, 'some bytes ')
      expect(gunzipSync(storedGzip(bytes)).equals(bytes)).toBe(true)
      for (const codec of [CompressionCodec.GZIP, CompressionCodec.ZSTD]) {
        expect(decompress(codec, compress(codec, bytes)).equals(bytes), `${codec} of ${size}`).toBe(true)
      }
    }
  })

  it('give the recorded bytes', () => {
    expect(storedGzip(Buffer.from('ab')).toString('hex')).toBe('1f8b08000000000000ff010200fdff61626d48839e02000000')
    expect(storedZstd(Buffer.from('ab')).toString('hex')).toBe('28b52ffda0020000001100006162')
  })
})
