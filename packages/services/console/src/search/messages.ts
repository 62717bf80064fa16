/** The messages to and from `worker.ts`, and its limits. */
import type { BytesLike } from '@ottla/protocol'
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

/** A job whose bytes may still be in several places of the broker's memory. */
export type ChunkedJob = Omit<SearchJob, 'bytes'> & { readonly bytes: BytesLike }

/** For a worker that runs as a thread. */
export interface Question {
  readonly id: number
  readonly job: SearchJob | RecordJob | ValuesJob
  /** The URL of the schema registry. */
  readonly registry: string
}

/** For a worker that runs as a process. The bytes of the job are in the shared file. */
export interface FileQuestion {
  readonly job: Omit<SearchJob, 'bytes'>
  /** In bytes. */
  readonly size: number
  readonly registry: string
}

/** The first message of a worker that runs as a process. */
export interface Started {
  /** Why the process is not in the idle class. null if it is. */
  readonly problem: string | null
}

/** A thread adds the `id` of the question. */
export type Answer = { readonly result: unknown } | { readonly error: string }
