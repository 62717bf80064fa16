import { type InstalledZstd, installedZstd } from '@ottla/io-node'
import { CompressionCodec, CompressionError, hasZstd, registerCodec } from '@ottla/protocol'

/**
 * Adds zstd on a Node before 22.15, which does not have it. For that, the user must install the package
 * `@cloudpss/zstd`.
 */
export function registerMissingCodecs(): void {
  if (!hasZstd()) registerZstd(installedZstd)
}

/** Calls `load` when zstd is needed for the first time. */
export function registerZstd(load: () => InstalledZstd): void {
  let loaded: InstalledZstd | null = null
  const zstd = (): InstalledZstd => {
    loaded ??= loadOrExplain(load)
    return loaded
  }
  registerCodec(CompressionCodec.ZSTD, {
    compress: (bytes, level = 3) => asBuffer(zstd().compress(bytes, level)),
    decompress: (bytes, maxOutput) => {
      const output = asBuffer(zstd().decompress(bytes))
      if (output.length > maxOutput) {
        throw new CompressionError(`zstd: the decompressed data exceeds ${maxOutput} bytes`, true)
      }
      return output
    },
  })
}

function loadOrExplain(load: () => InstalledZstd): InstalledZstd {
  try {
    return load()
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException
    const missing = code === 'MODULE_NOT_FOUND'
    throw new CompressionError(
      missing
        ? 'zstd requires Node 22.15 or later. With an older Node, install the package @cloudpss/zstd.'
        : `zstd: the package @cloudpss/zstd cannot be loaded: ${message}`,
      false,
      error,
    )
  }
}

function asBuffer(bytes: Uint8Array): Buffer {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length)
}
