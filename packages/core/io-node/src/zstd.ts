import { requireOptional } from './optional-package.ts'

/** Loads `@cloudpss/zstd`, for Node before 22.15. Throws if it is missing or has no binary for this platform. */
export function installedZstd(): InstalledZstd {
  // The package's main entry has a top-level await, which `require` refuses.
  return requireOptional('@cloudpss/zstd/napi') as InstalledZstd
}

export interface InstalledZstd {
  compress(bytes: Uint8Array, level?: number): Uint8Array
  decompress(bytes: Uint8Array): Uint8Array
}
