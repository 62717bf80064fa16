/**
 * A read from a state store passes no broker. To leave an audit event that names the reader, the server also fetches
 * one batch of the table's topic with the caller's credentials. That works with any broker, and needs no permission for
 * the audit topic.
 */
import { LruCache } from '@ottla/base'
import { readRanges } from '@ottla/client'
import type { Caller } from '@ottla/service-kit'

/** Brokers aggregate reads, so one fetch covers a burst of pull queries. */
const INTERVAL_MS = 1000
const MAX_TOPICS = 100

const fetches = new WeakMap<Caller, LruCache<string, Promise<boolean>>>()

/** Resolves to false if the topic has no record to fetch, in which case the store must not be read. */
export function auditRead(caller: Caller, topic: string): Promise<boolean> {
  const { clock } = caller
  if (!fetches.has(caller)) fetches.set(caller, new LruCache({ maxSize: MAX_TOPICS, ttl: { ms: INTERVAL_MS, clock } }))
  return fetches.get(caller)!.getOrCompute(topic, () => fetchOneRecord(caller, topic))
}

async function fetchOneRecord({ kafka }: Caller, topic: string): Promise<boolean> {
  const { offsets } = kafka.admin()
  const [starts, ends] = await Promise.all([offsets.list([topic], 'start'), offsets.list([topic], 'end')])
  const last = ends.find(({ offset }, index) => offset > starts[index]!.offset)
  if (last === undefined) return false
  const range = { topic, partition: last.partition, from: last.offset - 1, to: last.offset }
  await readRanges(kafka, [range], () => Promise.resolve(null), { isolationLevel: 'read_uncommitted' })
  return true
}
