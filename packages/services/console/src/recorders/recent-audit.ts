/** The newest events of a broker's audit log, in memory. */

import { topicPolicy } from '@ottla/base/system-topics'
import type { AuditEntry, AuditResult } from '../operation-types.ts'

/** An event as stored in the audit topic. */
interface AuditEvent extends Pick<AuditEntry, 'time' | 'principal' | 'host' | 'api' | 'errors' | 'count'> {
  readonly event: 'change' | Exclude<AuditResult, 'done' | 'checked' | 'failed'>
  readonly resource: { readonly type: string; readonly name: string } | null
  readonly details: unknown
}

export type OwnEntry = Omit<AuditEntry, 'broker'>

/** Per result type, so that password guessing cannot evict the entries for changes. */
const MAX_BYTES = 256 * 1024
/** The estimated overhead of an entry, excluding its strings. */
const ENTRY_OVERHEAD_BYTES = 200
const MAX_DETAILS = 2000
/** Detail fields that name something other than the resource. */
const NAME_FIELDS = ['topic', 'principal', 'principalFilter']

/** One sender's entries with one result type, oldest first. */
interface SenderLog {
  readonly entries: Map<string, OwnEntry>
  bytes: number
}

interface ResultLog {
  /** By sender, least recently active first. */
  readonly bySender: Map<string, SenderLog>
  bytes: number
}

export class RecentAudit {
  readonly #byResult = new Map<AuditResult, ResultLog>()
  #lastId = 0

  /** If the list is full, the sender with the most bytes loses its oldest entry. */
  add(event: AuditEvent, sender: string): void {
    const { time, principal, host, api, errors } = event
    const result = resultOf(event)
    const text = typeof event.details === 'string' ? event.details : JSON.stringify(event.details)
    // A slice would keep the whole text in memory.
    const details = text.length > MAX_DETAILS ? `${structuredClone(text.slice(0, MAX_DETAILS))}…` : text
    const id = ++this.#lastId
    const resultLog = this.#byResult.get(result) ?? { bySender: new Map<string, SenderLog>(), bytes: 0 }
    const senderLog = resultLog.bySender.get(sender) ?? { entries: new Map<string, OwnEntry>(), bytes: 0 }
    // Retries of a failed request merge into one entry. Changes do not, except for Streams purging its repartition
    // topics, which happens twice a minute and would fill the list.
    const names = namesOf(event)
    const isCleanup = api === 'DeleteRecords' && topicPolicy(names[0] ?? '').isPurged
    const same = JSON.stringify([principal, host, api, errors, names, isCleanup ? '' : details])
    const key = (result === 'done' && !isCleanup) || result === 'export' ? String(id) : same
    const first = remove(resultLog, senderLog, key) ?? { id, firstTime: time, count: 0, names }
    const entry = { ...first, count: first.count + event.count, time, principal, host, api, errors, result, details }
    senderLog.entries.set(key, entry)
    senderLog.bytes += estimateBytes(entry)
    resultLog.bytes += estimateBytes(entry)
    resultLog.bySender.delete(sender)
    this.#byResult.set(result, resultLog)
    resultLog.bySender.set(sender, senderLog)
    while (resultLog.bytes > MAX_BYTES) {
      const [name, largest] = [...resultLog.bySender].reduce((a, b) => (b[1].bytes > a[1].bytes ? b : a))
      remove(resultLog, largest, largest.entries.keys().next().value!)
      if (largest.entries.size === 0) resultLog.bySender.delete(name)
    }
  }

  entries(): OwnEntry[] {
    return [...this.#byResult.values()].flatMap(({ bySender }) =>
      [...bySender.values()].flatMap((sender) => [...sender.entries.values()]),
    )
  }
}

function remove(resultLog: ResultLog, senderLog: SenderLog, key: string): OwnEntry | undefined {
  const entry = senderLog.entries.get(key)
  if (entry === undefined) return undefined
  senderLog.entries.delete(key)
  senderLog.bytes -= estimateBytes(entry)
  resultLog.bytes -= estimateBytes(entry)
  return entry
}

function estimateBytes({ principal, api, names, details }: OwnEntry): number {
  return [principal, api, details, ...names].reduce((sum, text) => sum + Buffer.byteLength(text), ENTRY_OVERHEAD_BYTES)
}

function resultOf({ event, errors, details }: AuditEvent): AuditResult {
  if (errors.length > 0 && (event === 'change' || event === 'export')) return 'failed'
  if (event !== 'change') return event
  return (details as { readonly validateOnly?: boolean }).validateOnly === true ? 'checked' : 'done'
}

function namesOf({ resource, details }: AuditEvent): string[] {
  const names = [resource?.name, ...NAME_FIELDS.map((field) => (details as Readonly<Record<string, unknown>>)[field])]
  return [...new Set(names.filter((name) => typeof name === 'string' && name !== '') as string[])]
}
