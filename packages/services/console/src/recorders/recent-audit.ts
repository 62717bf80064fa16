/** The newest events of a broker's audit log, in memory. */

import { topicPolicy } from '@ottla/base/system-topics'
import type { AuditEntry, AuditResult } from '../operation-types.ts'

/** An event as the audit topic has it. */
interface AuditEvent extends Pick<AuditEntry, 'time' | 'principal' | 'host' | 'api' | 'errors' | 'count'> {
  readonly event: 'change' | Exclude<AuditResult, 'done' | 'checked' | 'failed'>
  readonly resource: { readonly type: string; readonly name: string } | null
  readonly details: unknown
}

export type OwnEntry = Omit<AuditEntry, 'broker'>

/** For each result. So somebody who guesses passwords cannot push the changes out of the list. */
const MAX_BYTES = 256 * 1024
/** What an entry counts besides its strings. */
const ENTRY_BYTES = 200
const MAX_DETAILS = 2000
/** Fields of the details that name something else than the resource. */
const NAMING = ['topic', 'principal', 'principalFilter']

/** The entries of one sender with one result. The newest is the last. */
interface Share {
  readonly entries: Map<string, OwnEntry>
  bytes: number
}

interface Pool {
  /** By sender. The one with the newest entry is the last. */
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
    // Clients repeat a request that fails. That is one entry. Each change has its own, except when a streams
    // application cleans its repartition topics. It does that twice a minute, which would soon fill the list.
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
