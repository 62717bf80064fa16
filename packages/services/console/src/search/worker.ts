/** Decompresses, decodes and filters records, so that the broker can go on meanwhile. It runs as a thread, or as a process of its own. */
import { execFileSync } from 'node:child_process'
import { readlinkSync } from 'node:fs'
import { setPriority } from 'node:os'
import { parentPort } from 'node:worker_threads'
import { schemaValues } from '../records/schema-values.ts'
import { type SearchJob, type SearchResult, searchBatches } from './batches.ts'
import type { Answer, FileQuestion, Question, Started } from './messages.ts'
import { findRecord, type RecordJob, type RecordResult } from './one-record.ts'
import { SchemaTexts } from './schema-texts.ts'
import { readSharedFile } from './shared-file.ts'

/** With a lower priority, a search would hardly move on a busy machine. */
const LOW_PRIORITY = 10

let texts: SchemaTexts | null = null

async function search(job: SearchJob | RecordJob, registry: string): Promise<SearchResult | RecordResult> {
  const known = (texts ??= new SchemaTexts(registry))
  const look = (): SearchResult | RecordResult => ('offset' in job ? findRecord(job, known) : searchBatches(job, known))
  let result = look()
  // The first look finds out which schemas are needed.
  while (await known.load()) result = look()
  return result
}

async function answerTo(job: Question['job'], registry: string): Promise<Answer> {
  try {
    return { result: await ('schemaId' in job ? schemaValues(job, registry) : search(job, registry)) }
  } catch (error) {
    return { error: error instanceof Error ? error.message : String(error) }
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

/** This comes after the start, because a start in the idle class could take minutes on a busy machine. */
function enterIdleClass(chrt: string): Started {
  try {
    execFileSync(chrt, ['--idle', '--all-tasks', '--pid', '0', String(process.pid)], { stdio: 'pipe' })
    return { problem: null }
  } catch (error) {
    return { problem: (error as Error).message }
  }
}

if (parentPort === null) {
  process.on('message', ({ job, size, registry }: FileQuestion) => {
    void answerTo({ ...job, bytes: readSharedFile(size) }, registry).then((answer) => process.send!(answer))
  })
  process.on('disconnect', () => process.exit())
  process.send!(enterIdleClass(process.argv[2]!))
} else {
  const port = parentPort
  port.on('message', ({ id, job, registry }: Question) => {
    void answerTo(job, registry).then((answer) => port.postMessage({ id, ...answer }))
  })
  lowerPriority()
}
