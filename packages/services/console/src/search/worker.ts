/** Decompresses, decodes and filters records, so that the console can serve other requests meanwhile. */

import { readlinkSync } from 'node:fs'
import { setPriority } from 'node:os'
import { parentPort } from 'node:worker_threads'
import { Semaphore } from '@ottla/base'
import { schemaValues } from '../records/schema-values.ts'
import type { ServiceAddress } from '../service-address.ts'
import { type SearchJob, type SearchResult, searchBatches } from './batches.ts'
import { loadMaskTools, Masking, type MaskTools, needsMasks } from './masking.ts'
import type { WorkerRequest, WorkerResponse } from './messages.ts'
import { findRecord, type RecordJob, type RecordResult } from './one-record.ts'
import { loadProtoDecoder, loadProtoFiles } from './proto-files.ts'
import { SchemaTexts } from './schema-texts.ts'

/** Any lower, and searches would starve on a busy machine. */
const LOW_PRIORITY = 10
/** A job retains its decompressed records while it waits for the registry. */
const MAX_CONCURRENT_JOBS = 4

const jobSlots = new Semaphore(MAX_CONCURRENT_JOBS)
let schemaTexts: SchemaTexts | null = null
let maskToolsPromise: Promise<MaskTools> | null = null
/** The registry clients outlive a job, so they use the token of the newest one. */
let latestToken = ''

async function search(
  job: SearchJob | RecordJob,
  registry: ServiceAddress | null,
): Promise<SearchResult | RecordResult> {
  const known = (schemaTexts ??= new SchemaTexts(registry))
  const masking = needsMasks(job, registry !== null)
    ? new Masking(await (maskToolsPromise ??= loadMaskTools(registry)), known, job)
    : null
  const proto = job.proto && (await loadProtoDecoder(job.proto))
  const runPass = (): SearchResult | RecordResult =>
    'offset' in job ? findRecord(job, known, masking, proto) : searchBatches(job, { texts: known, proto }, masking)
  known.sqlValues?.expire()
  let result = runPass()
  // The first pass discovers which schemas are needed.
  const load = () => Promise.all([known.load(), known.sqlValues?.load(), masking?.load()])
  while ((await load()).includes(true)) result = runPass()
  return result
}

async function handleRequest({ id, job, registry: url, token }: WorkerRequest): Promise<WorkerResponse> {
  const registry = url === null || token === null ? url : { url, token: async () => latestToken }
  try {
    if ('files' in job) return { id, result: (await loadProtoFiles(job)).messageNames }
    return { id, result: await ('schemaId' in job ? schemaValues(job, registry) : search(job, registry)) }
  } catch (error) {
    return { id, error: error instanceof Error ? error.message : String(error) }
  }
}

function lowerPriority(): void {
  // Linux has a priority for each thread. Elsewhere, the priority would be that of the whole process, so it stays.
  if (process.platform !== 'linux') return
  try {
    setPriority(Number(readlinkSync('/proc/thread-self').split('/').at(-1)), LOW_PRIORITY)
  } catch {
    // Without /proc, the search has the same priority as the broker.
  }
}

parentPort!.on('message', (request: WorkerRequest) => {
  latestToken = request.token ?? ''
  void jobSlots.runExclusive(() => handleRequest(request)).then((response) => parentPort!.postMessage(response))
})
lowerPriority()
