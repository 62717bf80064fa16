/** The thread that decompresses, decodes and filters records, so that the broker in the same process can go on meanwhile. */
import { readlinkSync } from 'node:fs'
import { setPriority } from 'node:os'
import { parentPort } from 'node:worker_threads'
import { type SearchJob, type SearchResult, searchBatches } from './batches.ts'
import { findRecord, type RecordJob, type RecordResult } from './one-record.ts'
import { SchemaTexts } from './schema-texts.ts'

/** With a lower priority, a search would hardly move on a busy machine. */
const LOW_PRIORITY = 10

export interface ThreadJob {
  readonly id: number
  readonly job: SearchJob | RecordJob
  /** The URL of the schema registry. */
  readonly registry: string
}

let texts: SchemaTexts | null = null

async function search(job: ThreadJob['job'], registry: string): Promise<SearchResult | RecordResult> {
  const known = (texts ??= new SchemaTexts(registry))
  const look = (): SearchResult | RecordResult => ('offset' in job ? findRecord(job, known) : searchBatches(job, known))
  let result = look()
  // The first look finds out which schemas are needed.
  while (await known.load()) result = look()
  return result
}

parentPort!.on('message', ({ id, job, registry }: ThreadJob) => {
  search(job, registry).then(
    (result) => parentPort!.postMessage({ id, result }),
    (error: unknown) => parentPort!.postMessage({ id, error: error instanceof Error ? error.message : String(error) }),
  )
})

// Linux has a priority for each thread. Elsewhere, the priority would be that of the whole process, so it stays.
if (process.platform === 'linux') {
  try {
    setPriority(Number(readlinkSync('/proc/thread-self').split('/').at(-1)), LOW_PRIORITY)
  } catch {
    // Without /proc, the search has the same priority as the broker.
  }
}
