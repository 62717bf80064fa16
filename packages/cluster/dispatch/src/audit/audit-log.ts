/**
 * The audit log of logins, changes and denied requests. A successful change or export is always recorded. Any client
 * can trigger the other events at will, so each sender has a byte quota per event type.
 */
import { abridged, abridgedString, type Clock, type Logger, LruCache, type Timer } from '@ottla/base'
import { ApiKey } from '@ottla/protocol'
import { ANONYMOUS } from '../authentication.ts'
import { isCommit, type TopicNameLookup } from './changes.ts'
import { type AuditEvent, type AuditEventInit, isSuccessfulChange, senderOf } from './event.ts'
import { type AuditedRequest, changeOutcomes, refusalOutcomes, withoutSecrets } from './requests.ts'
import { TransferAggregator } from './transfers.ts'

/** At the end of each window, repeated and dropped events are reported and the quotas reset. */
const WINDOW_MS = 60_000
const SENDER_QUOTA_BYTES = 256 * 1024
/** Above this total per window, each sender gets only the reduced quota. */
const WINDOW_SOFT_LIMIT_BYTES = 16 * 1024 * 1024
const REDUCED_QUOTA_BYTES = 4096
const MAX_NAME_LENGTH = 1000
/** Beyond this many pairs of user and topic, the oldest is evicted, and its next access is logged again. */
const MAX_TRACKED_ACCESSES = 100_000

const MESSAGES: Readonly<Record<AuditEvent['event'], readonly ['info' | 'warn', string]>> = {
  change: ['info', 'a client tried to change the cluster'],
  refused: ['warn', 'a request was refused'],
  login: ['info', 'a client has logged in'],
  'login failed': ['warn', 'a login failed'],
  access: ['info', 'a user has used a topic for the first time'],
  produced: ['info', 'a client has produced records'],
  consumed: ['info', 'a client has consumed records'],
  export: ['info', 'a user has exported records'],
  dropped: ['warn', 'dropped audit events from a client that exceeded the rate limit'],
}

export interface AuditOptions {
  readonly clock: Clock
  readonly logger: Logger
  /** Receives every logged event. */
  readonly publish?: (event: AuditEvent) => void
  readonly topicName?: TopicNameLookup
  /** Tests whether a topic exists. If set, each user's first read and write of each topic is audited. */
  readonly watchedTopic?: ((name: string) => boolean) | undefined
  /** The interval for aggregated read and write events. 0 or absent disables them. */
  readonly intervalMs?: number
  /** The topic that `publish` writes to. Aggregated events go there instead of to the logger. */
  readonly topic?: string | undefined
}

interface SenderQuota {
  readonly first: Pick<AuditEventInit, 'event' | 'principal' | 'host'>
  bytes: number
  dropped: number
}

interface Repeats {
  last: AuditEvent
  /** The repeats that are not reported yet. */
  count: number
}

export class AuditLog {
  /** null if reads and writes are not audited. */
  readonly transfers: TransferAggregator | null
  readonly topic: string | undefined
  readonly #options: AuditOptions
  readonly #quotas = new Map<string, SenderQuota>()
  readonly #repeats = new Map<string, Repeats>()
  readonly #accesses = new LruCache<string, true>({ maxSize: MAX_TRACKED_ACCESSES })
  #windowBytes = 0
  #timer: Timer | null = null

  constructor(options: AuditOptions) {
    this.#options = options
    const { clock, intervalMs = 0, topic, publish } = options
    const emit = (event: AuditEvent): void => {
      if (topic === undefined) this.#emit(event)
      else publish!(event)
    }
    this.transfers = intervalMs === 0 ? null : new TransferAggregator(clock, intervalMs, emit)
    this.topic = topic
  }

  /** Records a request for which `isChange` is true. Yields after each event. */
  *recordChanges(audited: AuditedRequest): Generator<void> {
    const { apiKey, api, principal, host } = audited
    for (const outcome of changeOutcomes(audited, this.#options.topicName ?? (() => undefined))) {
      const init = { principal, host, api, ...outcome }
      if (isCommit(apiKey) && isSuccessfulChange(init)) this.#recordCommit(this.#createEvent(init))
      else this.record(init)
      yield
    }
  }

  /** Records any other request that was denied a permission. Yields after each event. */
  *recordDenials(audited: AuditedRequest): Generator<void> {
    const { api, principal, host } = audited
    for (const outcome of refusalOutcomes(audited)) {
      this.record({ principal, host, api, ...outcome })
      yield
    }
  }

  /** Records an automatic topic creation like a CreateTopics request. */
  createdAutomatically(name: string, principal: string, host: string): void {
    const resource = { type: 'TOPIC', name }
    const details = { name, automatic: true }
    this.record({ event: 'change', principal, host, api: 'CreateTopics', resource, errors: [], details })
  }

  loggedIn(api: 'SaslAuthenticate' | 'TLS' | 'HTTP', principal: string, host: string): void {
    if (principal === '' || principal === ANONYMOUS) return
    this.record({ event: 'login', principal, host, api, resource: null, errors: [], details: {} })
  }

  /** `user` is null if there is no such user. */
  loginFailed(api: 'SaslAuthenticate' | 'HTTP', user: string | null, host: string, reason: string): void {
    const principal = user === null ? '' : `User:${user}`
    const errors = ['SASL_AUTHENTICATION_FAILED']
    this.record({ event: 'login failed', principal, host, api, resource: null, errors, details: reason })
  }

  /** Returns the name of the API if its permitted requests must be passed to `accessed`, or null. */
  accessApi(apiKey: number, operation: string): string | null {
    if (this.#options.watchedTopic === undefined) return null
    if (operation === 'WRITE') return apiKey === ApiKey.Produce ? 'Produce' : null
    return operation === 'READ' && (apiKey === ApiKey.Fetch || apiKey === ApiKey.ShareFetch) ? 'Fetch' : null
  }

  accessed(api: string, name: string, principal: string, host: string): void {
    const key = `${api} ${name} ${principal}`
    if (this.#accesses.has(key) || !this.#options.watchedTopic!(name)) return
    const resource = { type: 'TOPIC', name }
    if (this.record({ event: 'access', principal, host, api, resource, errors: [], details: {} })) {
      this.#accesses.set(key, true)
    }
  }

  /** Returns false if the event is dropped. */
  record(init: AuditEventInit): boolean {
    if (isSuccessfulChange(init) || (init.event === 'export' && init.errors.length === 0)) {
      return this.#emit(this.#createEvent(init))
    }
    const quota = this.#quotaFor(init)
    // Checked first, so that a request with thousands of names stays cheap.
    if (this.#isQuotaExhausted(quota)) {
      quota.dropped++
      return false
    }
    const event = this.#createEvent(init)
    const key = JSON.stringify({ ...event, time: 0 })
    const repeated = this.#repeats.get(key)
    if (repeated !== undefined) {
      repeated.last = event
      repeated.count++
      return true
    }
    this.#charge(quota, Buffer.byteLength(key))
    // Clients repeat rejected requests many times a second, and some log in for each request.
    if (event.event === 'refused' || event.event === 'login') this.#repeats.set(key, { last: event, count: 0 })
    return this.#emit(event)
  }

  /** Reports the repeats and the dropped events now. Call it last, because it also stops the timer. */
  flush(): void {
    this.#timer?.cancel()
    this.#timer = null
    for (const repeats of this.#repeats.values()) this.#reportRepeats(repeats)
    for (const { first, dropped: count } of this.#quotas.values()) {
      if (count === 0) continue
      const principal = senderOf(first) === first.principal ? first.principal : ''
      const init = { principal, host: first.host, api: '', resource: null, errors: [], details: { of: first.event } }
      this.#emit({ ...this.#createEvent({ event: 'dropped', ...init }), count })
    }
    this.#repeats.clear()
    this.#quotas.clear()
    this.#windowBytes = 0
  }

  /**
   * A consumer with manual assignment commits like an offset reset tool, but continuously. After its first commit in a
   * window, only a rewind is reported immediately.
   */
  #recordCommit(event: AuditEvent): void {
    const key = JSON.stringify({ ...event, time: 0 }, (name, value: unknown) => (OFFSET_FIELDS.has(name) ? 0 : value))
    const repeated = this.#repeats.get(key)
    if (repeated === undefined) {
      const quota = this.#quotaFor(event)
      if (!this.#isQuotaExhausted(quota)) this.#repeats.set(key, { last: event, count: 0 })
      this.#charge(quota, Buffer.byteLength(key))
      this.#emit(event)
      return
    }
    const previousOffsets = offsetsOf(repeated.last)
    // A long partition list is truncated, which could hide a rewind.
    const mayRewind = offsetsOf(event).some((offset, index) => offset === undefined || offset < previousOffsets[index]!)
    if (mayRewind) this.#reportRepeats(repeated)
    repeated.last = event
    repeated.count++
    if (mayRewind) this.#reportRepeats(repeated)
  }

  #reportRepeats(repeats: Repeats): void {
    if (repeats.count > 0) this.#emit({ ...repeats.last, count: repeats.count })
    repeats.count = 0
  }

  #quotaFor({ event, principal, host }: AuditEventInit): SenderQuota {
    const first = { event, principal, host }
    const key = `${event} ${senderOf(first)}`
    if (!this.#quotas.has(key)) this.#quotas.set(key, { first, bytes: 0, dropped: 0 })
    this.#timer ??= this.#options.clock.schedule(WINDOW_MS, () => this.flush())
    return this.#quotas.get(key)!
  }

  #isQuotaExhausted({ bytes }: SenderQuota): boolean {
    return bytes >= (this.#windowBytes < WINDOW_SOFT_LIMIT_BYTES ? SENDER_QUOTA_BYTES : REDUCED_QUOTA_BYTES)
  }

  #charge(quota: SenderQuota, bytes: number): void {
    quota.bytes += bytes
    this.#windowBytes += bytes
  }

  #createEvent({ event, principal, host, api, resource, errors, details }: AuditEventInit): AuditEvent {
    return {
      time: this.#options.clock.now(),
      event,
      principal: abridgedString(principal, MAX_NAME_LENGTH),
      host,
      api: abridgedString(api, MAX_NAME_LENGTH),
      resource:
        resource === null ? null : { type: resource.type, name: abridgedString(resource.name, MAX_NAME_LENGTH) },
      errors,
      details: abridged(withoutSecrets(details)),
      count: 1,
    }
  }

  #emit(event: AuditEvent): true {
    const { principal, host, api, resource, errors, details, count } = event
    const [level, message] = isSuccessfulChange(event)
      ? (['info', 'a client has changed the cluster'] as const)
      : MESSAGES[event.event]
    const resourceField = resource === null ? {} : { resource: `${resource.type}:${resource.name}` }
    const fields = {
      principal,
      host,
      api,
      ...resourceField,
      errors: errors.join(),
      details,
      ...(count > 1 ? { count } : {}),
    }
    this.#options.logger.log(level, message, fields)
    this.#options.publish?.(event)
    return true
  }
}

const OFFSET_FIELDS: ReadonlySet<string> = new Set(['committedOffset', 'committedLeaderEpoch'])

function offsetsOf({ details }: AuditEvent): (number | undefined)[] {
  const { partitions = [] } = details as { readonly partitions?: readonly { readonly committedOffset?: number }[] }
  return partitions.map(({ committedOffset }) => committedOffset)
}
