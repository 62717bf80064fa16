/** The newest events of a broker's audit log, in memory. */
import type { AuditEntry, AuditResult } from '../operation-types.ts'

/** An event as the audit topic has it. */
interface AuditEvent extends Pick<AuditEntry, 'time' | 'principal' | 'host' | 'api' | 'errors'> {
  readonly event: 'change' | 'refused' | 'login failed'
  readonly details: unknown
}

export type OwnEntry = Omit<AuditEntry, 'broker'>

/** For each result. So somebody who guesses passwords cannot push the changes out of the list. */
const MAX_ENTRIES = 500
const MAX_DETAILS = 2000
const MAX_NAMES = 10
const MAX_NAME_LENGTH = 255
/** Fields of requests that name what they are about. */
const NAMING =
  /^(?:names?|topic|topicNames|resourceName(?:Filter)?|principal(?:Filter)?|entityName|groupId|groupsNames)$/

export class RecentAudit {
  /** In each map, the newest entry is the last. */
  readonly #entries = new Map<AuditResult, Map<string, OwnEntry>>()
  #lastId = 0

  add(event: AuditEvent): void {
    const { time, principal, host, api, errors } = event
    const result = resultOf(event)
    const text = typeof event.details === 'string' ? event.details : JSON.stringify(event.details)
    // A slice would keep the whole text in memory.
    const details = text.length > MAX_DETAILS ? `${structuredClone(text.slice(0, MAX_DETAILS))}…` : text
    const id = ++this.#lastId
    const entries = this.#entries.get(result) ?? new Map<string, OwnEntry>()
    this.#entries.set(result, entries)
    // Clients repeat a request that fails. That is one entry. Each change has its own, except when a streams
    // application cleans its repartition topics. It does that twice a minute, which would soon fill the list.
    const names = namesIn(event.details, api)
    const isCleanup =
      api === 'DeleteRecords' && names.length > 0 && names.every((name) => name.endsWith('-repartition'))
    const same = JSON.stringify([principal, host, api, errors, isCleanup ? names : details])
    const key = result === 'done' && !isCleanup ? String(id) : same
    const before = entries.get(key)
    const first = before ?? { id, firstTime: time, count: 0, names }
    entries.delete(key)
    entries.set(key, { ...first, count: first.count + 1, time, principal, host, api, errors, result, details })
    if (entries.size > MAX_ENTRIES) entries.delete(entries.keys().next().value!)
  }

  entries(): OwnEntry[] {
    return [...this.#entries.values()].flatMap((entries) => [...entries.values()])
  }
}

function resultOf({ event, errors, details }: AuditEvent): AuditResult {
  if (event !== 'change') return event
  if (errors.length > 0) return 'failed'
  return (details as { readonly validateOnly?: boolean }).validateOnly === true ? 'checked' : 'done'
}

function namesIn(details: unknown, api: string): string[] {
  const names = new Set<string>()
  const visit = (value: unknown, field: string): void => {
    // The settings of a new topic are only details.
    if (names.size === MAX_NAMES || (field === 'configs' && api === 'CreateTopics')) return
    if (Array.isArray(value)) for (const one of value) visit(one, field)
    else if (typeof value === 'object' && value !== null)
      for (const [key, one] of Object.entries(value)) visit(one, key)
    else if (typeof value === 'string' && value !== '' && value.length <= MAX_NAME_LENGTH && NAMING.test(field))
      names.add(value)
  }
  visit(details, '')
  return [...names]
}
