import * as zlib from 'node:zlib'
import { installedZstd } from '@ottla/io-node'
import { CompressionCodec, compress, decompress, registerCodec, requireCodec } from '@ottla/protocol'
import { afterEach, expect, it } from 'vitest'
import { registerZstd } from './older-node.ts'

const original = requireCodec(CompressionCodec.ZSTD)
afterEach(() => registerCodec(CompressionCodec.ZSTD, original))

it('uses the installed zstd package if Node has no zstd', () => {
  registerZstd(() => ({
    compress: (bytes) => zlib.zstdCompressSync(bytes),
    decompress: (bytes) => zlib.zstdDecompressSync(bytes),
  }))
  const bytes = compress(CompressionCodec.ZSTD, Buffer.alloc(5000, 'a'))
  expect(decompress(CompressionCodec.ZSTD, bytes).length).toBe(5000)
  expect(() => decompress(CompressionCodec.ZSTD, bytes, 100)).toThrow('exceeds 100 bytes')
})

it('names the package to install if there is none', () => {
  registerZstd(installedZstd)
  expect(() => compress(CompressionCodec.ZSTD, Buffer.alloc(1))).toThrow('install the package @cloudpss/zstd')
})
