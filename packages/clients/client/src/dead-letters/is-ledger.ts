import { Offsets } from '../admin/offsets.ts'
import type { Engine } from '../engine/engine.ts'
import { KafkaError } from '../errors.ts'
import { committedRecords, SMALL_BATCH_LIMITS } from '../read/committed-records.ts'
import { LEDGER_KEY, SAMPLE_RECORDS } from './ledger.ts'

const READ_TIMEOUT_MS = 10_000

/**
 * Tells a ledger from an application's topic with the same name, by the keys of its first records. False for an empty
 * topic, which has nothing to hand over. Rejects with a KafkaError.
 */
export async function isLedger(engine: Engine, topic: string): Promise<boolean> {
  const at = { topic, partition: 0 }
  const options = { totalTimeoutMs: READ_TIMEOUT_MS }
  const [end] = await new Offsets(engine).list(at, 'end', { ...options, isolation: 'committed' })
  const range = { ...at, from: 0, to: end!.offset }
  let count = 0
  try {
    for await (const records of committedRecords(engine, range, options, { batchLimits: SMALL_BATCH_LIMITS })) {
      if (records.some(({ key }) => LEDGER_KEY.test(String(key)))) return true
      count += records.length
      if (count >= SAMPLE_RECORDS) break
    }
  } catch (error) {
    // A redrive could not read such a batch either.
    if (!(error instanceof KafkaError) || error.code !== 'CORRUPT_MESSAGE') throw error
  }
  return false
}
