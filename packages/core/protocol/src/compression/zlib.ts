/** gzip and zstd from node:zlib. */
import * as zlib from 'node:zlib'
import { type Codec, CompressionError } from './codec.ts'
import { ReusedDecoder } from './reused-decoder.ts'
import { zstdFrameEnd } from './zstd-frame.ts'

/**
 * Reject frames that need a window above 2^27 bytes. Kafka's own readers have the same limit, and Java's writer
 * announces this window at level 22 even for short streams. The memory is only reserved: the used memory depends on the
 * size of the output.
 */
const ZSTD_MAX_WINDOW_LOG = 27
/** The maximum number of frames in one stream. Writers make one, and each frame needs a new decoder. */
const ZSTD_MAX_FRAMES = 64
/** The magic number of skippable frames without its last four bits, which can have any value. */
const ZSTD_SKIPPABLE_MAGIC = 0x184d2a5
/** Magic and length. */
const ZSTD_SKIPPABLE_HEADER_BYTES = 8

const GZIP_MAGIC = 0x1f8b
const GZIP_DEFLATE = 8
/** Magic, method, flags, time, extra flags, system. */
const GZIP_HEADER_BYTES = 10
const GZIP_HAS_CHECKSUM = 0x02
const GZIP_HAS_EXTRA = 0x04
const GZIP_HAS_NAME = 0x08
const GZIP_HAS_COMMENT = 0x10
/** Checksum and length. */
const GZIP_TRAILER_BYTES = 8
const BAD_GZIP_HEADER = /incorrect header check|unknown compression method|unknown header flags|header crc mismatch/
/** The maximum number of members that are read one by one. Each needs a new decoder. */
const GZIP_MAX_MEMBERS = 64
/** Kafka's default levels: gzip uses the default of zlib, zstd uses 3. */
const GZIP_DEFAULT_LEVEL = -1
const ZSTD_DEFAULT_LEVEL = 3

const gzipDecoder = new ReusedDecoder(() => zlib.createGunzip(), zlib.constants.Z_FINISH)
// A reset of the decoder discards its parameters. The default limit of zstd for the window is the same as ours.
const zstdDecoder = new ReusedDecoder(() => zlib.createZstdDecompress(), zlib.constants.ZSTD_e_end)

export const gzip: Codec = {
  compress(bytes, level = GZIP_DEFAULT_LEVEL) {
    return zlib.gzipSync(bytes, { level })
  },
  decompress(bytes, maxOutput, _magic, borrows) {
    if (bytes.length === 0) throw new CompressionError('gzip: the input is empty')
    const fastResult = gzipDecoder.decode(bytes, maxOutput, borrows)
    if (fastResult !== null) return fastResult
    try {
      return withCompressionErrors('gzip', maxOutput, () =>
        zlib.gunzipSync(bytes, { maxOutputLength: Math.max(1, maxOutput) }),
      )
    } catch (error) {
      // Only this error of zlib can mean that other bytes follow the last member. All other errors mean that the data
      // is corrupt.
      if (!BAD_GZIP_HEADER.test((error as Error).message)) throw error
      return gunzipMembers(bytes, maxOutput)
    }
  },
}

export const zstd: Codec = {
  compress(bytes, level = ZSTD_DEFAULT_LEVEL) {
    return zlib.zstdCompressSync(bytes, { params: { [zlib.constants.ZSTD_c_compressionLevel]: level } })
  },
  decompress(bytes, maxOutput, _magic, borrows) {
    const isOneFrame = zstdFrameEnd(bytes, 0) === bytes.length
    const fastResult = isOneFrame ? zstdDecoder.decode(bytes, maxOutput, borrows) : null
    if (fastResult !== null) return fastResult
    // Empty input has no frames. Java's reader accepts it too, and then reports that records are missing.
    const frames: Buffer[] = []
    let remainingBytes = maxOutput
    // node:zlib silently stops after the first frame, so this loop finds the frames.
    for (let at = 0; at < bytes.length;) {
      const skipped = skippableFrameSize(bytes, at)
      if (skipped > 0) {
        at += skipped
        continue
      }
      if (frames.length === ZSTD_MAX_FRAMES) throw new CompressionError(`zstd: more than ${ZSTD_MAX_FRAMES} frames`)
      const end = zstdFrameEnd(bytes, at)
      if (end === null) throw new CompressionError('zstd: the frame is truncated or damaged')
      const output = decompressZstdFrame(bytes.subarray(at, end), remainingBytes)
      frames.push(output)
      remainingBytes -= output.length
      at = end
    }
    return frames.length === 1 ? (frames[0] as Buffer) : Buffer.concat(frames)
  },
}

/**
 * Reads the members of a gzip stream one by one. node:zlib rejects the whole stream if other bytes follow the last
 * member. Java's reader ignores them, so Kafka accepts such streams.
 */
function gunzipMembers(bytes: Buffer, maxOutput: number): Buffer {
  const members: Buffer[] = []
  let remainingBytes = maxOutput
  for (let at = 0; at < bytes.length;) {
    const start = gzipHeaderEnd(bytes, at)
    if (start === null && members.length > 0) break
    if (start === null) throw new CompressionError('gzip: missing header')
    if (members.length === GZIP_MAX_MEMBERS) throw new CompressionError(`gzip: more than ${GZIP_MAX_MEMBERS} members`)
    const { output, consumed } = inflateRaw(bytes.subarray(start), remainingBytes)
    const end = start + consumed
    if (end + GZIP_TRAILER_BYTES > bytes.length) throw new CompressionError('gzip: stream ended within its trailer')
    if (bytes.readUInt32LE(end) !== zlib.crc32(output) || bytes.readUInt32LE(end + 4) !== output.length) {
      throw new CompressionError('gzip: checksum or length mismatch')
    }
    members.push(output)
    remainingBytes -= output.length
    at = end + GZIP_TRAILER_BYTES
  }
  return Buffer.concat(members)
}

/** The position of the compressed data of the member at `start`. null if no member begins there. */
function gzipHeaderEnd(bytes: Buffer, start: number): number | null {
  if (start + GZIP_HEADER_BYTES > bytes.length) return null
  if (bytes.readUInt16BE(start) !== GZIP_MAGIC || bytes[start + 2] !== GZIP_DEFLATE) return null
  const flags = bytes[start + 3] as number
  let at = start + GZIP_HEADER_BYTES
  if (flags & GZIP_HAS_EXTRA) {
    if (at + 2 > bytes.length) return null
    at += 2 + bytes.readUInt16LE(at)
  }
  for (const flag of [GZIP_HAS_NAME, GZIP_HAS_COMMENT]) {
    if ((flags & flag) === 0) continue
    const end = bytes.indexOf(0, at)
    if (end < 0) return null
    at = end + 1
  }
  if (flags & GZIP_HAS_CHECKSUM) at += 2
  return at > bytes.length ? null : at
}

function inflateRaw(bytes: Buffer, maxOutput: number): { readonly output: Buffer; readonly consumed: number } {
  let consumed = 0
  const output = withCompressionErrors('gzip', maxOutput, () => {
    const options = { maxOutputLength: Math.max(1, maxOutput), info: true }
    const result = zlib.inflateRawSync(bytes, options) as unknown as ZlibInfoResult
    consumed = result.engine.bytesWritten
    return result.buffer
  })
  return { output, consumed }
}

/** The result of node:zlib with the option `info`. Its types do not contain this. */
interface ZlibInfoResult {
  readonly buffer: Buffer
  readonly engine: { readonly bytesWritten: number }
}

/** The size of the skippable frame at `position`. 0 if there is none, or only a part of it. */
function skippableFrameSize(bytes: Buffer, position: number): number {
  if (position + ZSTD_SKIPPABLE_HEADER_BYTES > bytes.length) return 0
  if (bytes.readUInt32LE(position) >>> 4 !== ZSTD_SKIPPABLE_MAGIC) return 0
  const size = ZSTD_SKIPPABLE_HEADER_BYTES + bytes.readUInt32LE(position + 4)
  return position + size > bytes.length ? 0 : size
}

function decompressZstdFrame(frame: Buffer, maxOutput: number): Buffer {
  return withCompressionErrors('zstd', maxOutput, () =>
    zlib.zstdDecompressSync(frame, {
      maxOutputLength: Math.max(1, maxOutput),
      params: { [zlib.constants.ZSTD_d_windowLogMax]: ZSTD_MAX_WINDOW_LOG },
    }),
  )
}

function withCompressionErrors(name: string, maxOutput: number, run: () => Buffer): Buffer {
  let output: Buffer
  try {
    output = run()
  } catch (error) {
    const code = (error as { code?: unknown }).code
    if (code === 'ERR_BUFFER_TOO_LARGE') {
      throw new CompressionError(`${name}: the output is larger than ${maxOutput} bytes`, true, error)
    }
    if (typeof code !== 'string') throw error
    throw new CompressionError(`${name}: ${(error as Error).message}`, false, error)
  }
  if (output.length > maxOutput) {
    throw new CompressionError(`${name}: the output is larger than ${maxOutput} bytes`, true)
  }
  return output
}
