/** The messages to and from `worker.ts`, and its limits. */
import type { ValuesJob } from '../records/schema-values.ts'
import type { SearchJob } from './batches.ts'
import type { RecordJob } from './one-record.ts'
import type { ProtoFileSet } from './proto-files.ts'

/** In the published package, the worker's bundle is next to this file. */
export const WORKER_ENTRY_POINT: URL = new URL(
  import.meta.url.endsWith('.ts') ? './worker.ts' : './console-search.js',
  import.meta.url,
)
export const MAX_HEAP_MB = 256
/** A job of about a megabyte takes milliseconds. The margin allows for slow thread startup. */
export const JOB_TIMEOUT_MS = 20_000

export interface WorkerRequest {
  readonly id: number
  readonly job: SearchJob | RecordJob | ValuesJob | ProtoFileSet
  /** The URL of the schema registry. */
  readonly registry: string | null
  /** The user's current bearer token, if the registry receives it. */
  readonly token: string | null
}

/** `id` matches the request. */
export type WorkerResponse = { readonly id: number } & ({ readonly result: unknown } | { readonly error: string })
