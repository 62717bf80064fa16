/** What the three produce APIs share. */
import { GatewayError } from '../errors.ts'
import { fingerprintOf, type OutgoingRecord, type WriteResult, write } from '../records/write.ts'
import type { Exchange } from './exchange.ts'

const MAX_IDEMPOTENCY_KEY_LENGTH = 255

/** Writes to the topic in the path. */
export async function produceRecords(
  exchange: Exchange,
  records: readonly OutgoingRecord[],
  fingerprint: Buffer | null = idempotencyFingerprint(exchange, exchange.body, 0),
): Promise<WriteResult[]> {
  const { caller, grant, topic, shared, clock, memory } = exchange
  const results = await write(caller, topic, records, fingerprint, (newProducers) => {
    if (grant !== null) shared.tokenProducers.take(grant, newProducers, clock.now())
  })
  memory.mustRespond = true
  shared.meters.written.mark(results.filter((result) => !(result instanceof GatewayError)).length)
  return results
}

/** null without `Idempotency-Key`. `index` is the position of `body` in a streamed request. */
export function idempotencyFingerprint(exchange: Exchange, body: Buffer, index: number): Buffer | null {
  const { incoming, query, caller, params } = exchange
  const key = incoming.headers['idempotency-key'] as string | undefined
  if (key === undefined) return null
  if (key === '' || key.length > MAX_IDEMPOTENCY_KEY_LENGTH) {
    throw new GatewayError(400, `Idempotency-Key must have 1 to ${MAX_IDEMPOTENCY_KEY_LENGTH} characters`)
  }
  // In another format, the same body yields different records.
  const embeddedFormat = /vnd\.kafka\.\w+/.exec(incoming.headers['content-type'] ?? '')?.[0]
  const formats = [query.get('keyFormat'), query.get('valueFormat'), embeddedFormat]
  return fingerprintOf(caller, key, JSON.stringify([params, index, formats]), body)
}
