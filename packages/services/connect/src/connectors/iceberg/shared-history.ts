/** After a restore or a failover, a table may already have the first records of a log under another log's identity. */
import type { SinkContext, SinkRecord } from '../../connector.ts'
import { logKey, type Positions, partitionKey, partitionKeyOfLog } from './positions.ts'

export interface SharedHistory {
  /** The table has the records below this offset from another log. */
  readonly endOffset: number
  /** A log that may share further records, although it is impossible to tell which ones. */
  readonly uncertain: { readonly log: string; readonly endOffset: number } | null
}

/**
 * Compares the log of `record`, from that record on, with the other logs of its partition in the table. Two logs share
 * at most a prefix, so an equal record vouches for all earlier ones, and a different record rules out all later ones.
 */
export async function findSharedHistory(
  record: SinkRecord,
  positions: Positions,
  fingerprintAt: SinkContext<never>['fingerprintAt'],
): Promise<SharedHistory> {
  const { originalTopic: topic = record.topic, partition } = record
  const read = async (offset: number): Promise<string | null> =>
    (offset === record.offset ? record.fingerprint : await fingerprintAt?.({ topic, partition, offset })) ?? null
  let endOffset = 0
  let uncertain: SharedHistory['uncertain'] = null
  for (const [log, { offset, timestamp, fingerprint, first }] of positions) {
    if (log === logKey(record) || partitionKeyOfLog(log) !== partitionKey(record)) continue
    if (record.offset >= offset || record.timestamp > timestamp) continue
    const ownFirst = first === undefined ? null : await read(first.offset)
    if (ownFirst !== null && ownFirst !== first?.fingerprint) continue
    if ((await read(offset - 1)) === fingerprint) endOffset = Math.max(endOffset, offset)
    else uncertain = { log, endOffset: offset }
  }
  // If this log, or one that it continues, has written to the table, any doubt was settled then.
  const isSettled = endOffset > 0 || positions.has(logKey(record))
  return { endOffset, uncertain: isSettled ? null : uncertain }
}
