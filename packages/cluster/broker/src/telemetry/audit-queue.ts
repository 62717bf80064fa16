/** Buffers events for the audit topic, with a byte limit per sender. */
import { type AuditEvent, senderOf } from '@ottla/dispatch'

const SENDER_QUOTA_BYTES = 8 * 1024 * 1024
/** Above this total, each sender is limited to `REDUCED_QUOTA_BYTES`. */
const QUEUE_SOFT_LIMIT_BYTES = 32 * 1024 * 1024
const REDUCED_QUOTA_BYTES = 64 * 1024

export interface QueuedEvent {
  readonly time: number
  readonly sender: string
  readonly value: Buffer
}

export class AuditQueue {
  readonly #events: QueuedEvent[] = []
  readonly #bytesBySender = new Map<string, number>()
  /** For each sender over its limit, the event that reports the dropped events. */
  readonly #dropped = new Map<string, AuditEvent>()
  #totalBytes = 0

  get isEmpty(): boolean {
    return this.#events.length === 0
  }

  add(event: AuditEvent): void {
    const sender = senderOf(event)
    const limit = this.#totalBytes < QUEUE_SOFT_LIMIT_BYTES ? SENDER_QUOTA_BYTES : REDUCED_QUOTA_BYTES
    if ((this.#bytesBySender.get(sender) ?? 0) < limit) return this.#push(sender, event)
    const principal = sender === event.principal ? sender : ''
    const count = (this.#dropped.get(sender)?.count ?? 0) + event.count
    const rest = { api: '', resource: null, errors: [], details: { from: 'the audit topic' } }
    this.#dropped.set(sender, { time: event.time, event: 'dropped', principal, host: event.host, ...rest, count })
  }

  /** Dequeues the oldest events until their size reaches `maxBytes`. */
  take(maxBytes: number): QueuedEvent[] {
    let [count, bytes] = [0, 0]
    while (count < this.#events.length && bytes < maxBytes) bytes += this.#events[count++]!.value.length
    const taken = this.#events.splice(0, count)
    for (const { sender, value } of taken) this.#addBytes(sender, -value.length)
    for (const [sender, event] of this.#dropped) this.#push(sender, event)
    this.#dropped.clear()
    return taken
  }

  #push(sender: string, event: AuditEvent): void {
    const value = Buffer.from(JSON.stringify(event))
    this.#events.push({ time: event.time, sender, value })
    this.#addBytes(sender, value.length)
  }

  #addBytes(sender: string, bytes: number): void {
    const senderBytes = (this.#bytesBySender.get(sender) ?? 0) + bytes
    if (senderBytes === 0) this.#bytesBySender.delete(sender)
    else this.#bytesBySender.set(sender, senderBytes)
    this.#totalBytes += bytes
  }
}
