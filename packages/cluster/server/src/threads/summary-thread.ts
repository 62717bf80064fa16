/** A worker thread that decompresses batches and summarizes their records. */
import { parentPort } from 'node:worker_threads'
import { type RecordSummary, type SummaryRules, summarizeRecords } from '@ottla/protocol'

export interface SummaryRequest {
  readonly id: number
  /** The batch is at the start of this memory. The broker does not change it before the response. */
  readonly memory: SharedArrayBuffer
  readonly length: number
  readonly rules: SummaryRules
}

export interface SummaryResponse {
  readonly id: number
  readonly summary: RecordSummary
}

parentPort!.on('message', ({ id, memory, length, rules }: SummaryRequest) => {
  const response: SummaryResponse = { id, summary: summarizeRecords(Buffer.from(memory, 0, length), rules) }
  parentPort!.postMessage(response)
})
