/**
 * Decodes blocks of LZ4 and snappy with the WebAssembly of block-decoders.wat. Ottla has its own decoder because a
 * block from a client must never write outside its buffer. The library that compresses has no limit for the output, and
 * invalid input crashes it without freeing its memory.
 */
import { blockDecoders } from './block-decoders.wasm.ts'

/** Copies may overrun the output by this many bytes. */
const OVERRUN_BYTES = 16
const PAGE_BYTES = 64 * 1024
/** WebAssembly memory cannot shrink, so an instance is discarded above this size. */
const MAX_RETAINED_BYTES = 16 * 1024 * 1024

/** The part of WebAssembly that this file needs. Its types belong to browsers, so they are missing here. */
interface WebAssemblyApi {
  readonly Module: new (code: Uint8Array) => object
  readonly Instance: new (module: object) => { readonly exports: object }
}

const { Module, Instance } = (globalThis as unknown as { readonly WebAssembly: WebAssemblyApi }).WebAssembly

interface Decoders {
  readonly memory: { readonly buffer: ArrayBuffer; grow(pages: number): void }
  lz4(position: number, end: number, outputStart: number, limit: number): number
  snappy(position: number, end: number, outputStart: number, limit: number): number
}

let wasmModule: object | null = null
let decoders: Decoders | null = null
let bytes = Buffer.alloc(0)

/**
 * Decodes `input[start, end)`. Returns at most `limit` bytes, which are valid until the next call, or null if the block
 * is invalid or exceeds the limit.
 */
export function decodeBlock(
  format: 'lz4' | 'snappy',
  input: Buffer,
  start: number,
  end: number,
  limit: number,
): Uint8Array | null {
  const outputStart = end - start + OVERRUN_BYTES
  const decoder = ensureDecoderMemory(outputStart + limit + OVERRUN_BYTES)
  // `set` reads shared memory byte by byte. `fill` does not, but it rejects an empty source.
  if (end > start) bytes.fill(input.subarray(start, end), 0, end - start)
  const outputEnd = decoder[format](0, end - start, outputStart, outputStart + limit)
  const output = outputEnd === 0 ? null : bytes.subarray(outputStart, outputEnd)
  if (bytes.length > MAX_RETAINED_BYTES) decoders = null
  return output
}

function ensureDecoderMemory(size: number): Decoders {
  if (decoders === null) {
    wasmModule ??= new Module(Buffer.from(blockDecoders, 'base64'))
    decoders = new Instance(wasmModule).exports as Decoders
    bytes = Buffer.from(decoders.memory.buffer)
  }
  if (size > bytes.length) {
    decoders.memory.grow(Math.ceil((size - bytes.length) / PAGE_BYTES))
    bytes = Buffer.from(decoders.memory.buffer)
  }
  return decoders
}
