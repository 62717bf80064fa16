import type { Metafile } from 'esbuild'

export declare const TARGET: string
export declare const NOT_BUNDLED: readonly string[]
export declare function bundleCommand(outdir: string): Promise<Metafile>
export const LEFT_OUT: Record<string, string>
