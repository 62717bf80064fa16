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
const ENTRY_BYTES = 200
const MAX_DETAILS = 2000
/** Detail fields that name something other than the resource. */
const NAMING = ['topic', 'principal', 'principalFilter']

/** One sender's entries with one result type, oldest first. */
interface Share {
  readonly entries: Map<string, OwnEntry>
  bytes: number
}

interface Pool {
  /** By sender, least recently active first. */
  readonly shares: Map<string, Share>
  bytes: number
}

export class RecentAudit {
  readonly #pools = new Map<AuditResult, Pool>()
  #lastId = 0

  /** If the list is full, the sender with the most bytes loses its oldest entry. */
  add(event: AuditEvent, sender: string): void {
    const { time, principal, host, api, errors } = event
    const result = resultOf(event)
    const text = typeof event.details === 'string' ? event.details : JSON.stringify(event.details)
    // A slice would keep the whole text in memory.
    const details = text.length > MAX_DETAILS ? `${structuredClone(text.slice(0, MAX_DETAILS))}…` : text
    const id = ++this.#lastId
    const pool = this.#pools.get(result) ?? { shares: new Map<string, Share>(), bytes: 0 }
    const share = pool.shares.get(sender) ?? { entries: new Map<string, OwnEntry>(), bytes: 0 }
    // Retries of a failed request merge into one entry. Changes do not, except for Streams purging its repartition
    // topics, which happens twice a minute and would fill the list.
    const names = namesOf(event)
    const isCleanup = api === 'DeleteRecords' && topicPolicy(names[0] ?? '').isPurged
    const same = JSON.stringify([principal, host, api, errors, names, isCleanup ? '' : details])
    const key = (result === 'done' && !isCleanup) || result === 'export' ? String(id) : same
    const first = remove(pool, share, key) ?? { id, firstTime: time, count: 0, names }
    const entry = { ...first, count: first.count + event.count, time, principal, host, api, errors, result, details }
    share.entries.set(key, entry)
    share.bytes += bytesOf(entry)
    pool.bytes += bytesOf(entry)
    pool.shares.delete(sender)
    this.#pools.set(result, pool)
    pool.shares.set(sender, share)
    while (pool.bytes > MAX_BYTES) {
      const [name, largest] = [...pool.shares].reduce((a, b) => (b[1].bytes > a[1].bytes ? b : a))
      remove(pool, largest, largest.entries.keys().next().value!)
      if (largest.entries.size === 0) pool.shares.delete(name)
    }
  }

  entries(): OwnEntry[] {
    return [...this.#pools.values()].flatMap(({ shares }) =>
      [...shares.values()].flatMap((one) => [...one.entries.values()]),
    )
  }
}

function remove(pool: Pool, share: Share, key: string): OwnEntry | undefined {
  const entry = share.entries.get(key)
  if (entry === undefined) return undefined
  share.entries.delete(key)
  share.bytes -= bytesOf(entry)
  pool.bytes -= bytesOf(entry)
  return entry
}

function bytesOf({ principal, api, names, details }: OwnEntry): number {
  return [principal, api, details, ...names].reduce((sum, one) => sum + Buffer.byteLength(one), ENTRY_BYTES)
}

function resultOf({ event, errors, details }: AuditEvent): AuditResult {
  if (errors.length > 0 && (event === 'change' || event === 'export')) return 'failed'
  if (event !== 'change') return event
  return (details as { readonly validateOnly?: boolean }).validateOnly === true ? 'checked' : 'done'
}

function namesOf({ resource, details }: AuditEvent): string[] {
  const names = [resource?.name, ...NAMING.map((field) => (details as Readonly<Record<string, unknown>>)[field])]
  return [...new Set(names.filter((name) => typeof name === 'string' && name !== '') as string[])]
}
