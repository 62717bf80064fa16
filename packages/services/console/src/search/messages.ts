/** The messages to and from `worker.ts`, and its limits. */
import type { ValuesJob } from '../records/schema-values.ts'
import type { SearchJob } from './batches.ts'
import type { RecordJob } from './one-record.ts'

/** In the package, the build puts the code of the worker beside this file. */
export const WORKER_CODE: URL = new URL(
  import.meta.url.endsWith('.ts') ? './worker.ts' : './console-search.js',
  import.meta.url,
)
export const MAX_HEAP_MB = 256
/** A job has about a megabyte, which takes milliseconds. The rest is for a slow start. */
export const JOB_TIMEOUT_MS = 20_000

export interface Question {
  readonly id: number
  readonly job: SearchJob | RecordJob | ValuesJob
  /** The URL of the schema registry. */
  readonly registry: string | null
}

/** `id` is that of the question. */
export type Reply = { readonly id: number } & ({ readonly result: unknown } | { readonly error: string })
