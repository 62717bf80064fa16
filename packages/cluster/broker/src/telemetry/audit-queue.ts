/** Buffers events for the audit topic, with a byte limit per sender. */
import { type AuditEvent, senderOf } from '@ottla/dispatch'

const SENDER_QUOTA_BYTES = 8 * 1024 * 1024
/** Above this total, each sender is limited to `REDUCED_QUOTA_BYTES`. */
const QUEUE_BYTES = 32 * 1024 * 1024
const REDUCED_QUOTA_BYTES = 64 * 1024

export interface QueuedEvent {
  readonly time: number
  readonly sender: string
  readonly value: Buffer
}

export class AuditQueue {
  readonly #waiting: QueuedEvent[] = []
  readonly #bytes = new Map<string, number>()
  /** For each sender over its limit, the event that reports the dropped events. */
  readonly #dropped = new Map<string, AuditEvent>()
  #allBytes = 0

  get isEmpty(): boolean {
    return this.#waiting.length === 0
  }

  add(event: AuditEvent): void {
    const sender = senderOf(event)
    const limit = this.#allBytes < QUEUE_BYTES ? SENDER_QUOTA_BYTES : REDUCED_QUOTA_BYTES
    if ((this.#bytes.get(sender) ?? 0) < limit) return this.#push(sender, event)
    const principal = sender === event.principal ? sender : ''
    const count = (this.#dropped.get(sender)?.count ?? 0) + event.count
    const rest = { api: '', resource: null, errors: [], details: { from: 'the audit topic' } }
    this.#dropped.set(sender, { time: event.time, event: 'dropped', principal, host: event.host, ...rest, count })
  }

  /** Dequeues the oldest events until their size reaches `maxBytes`. */
  take(maxBytes: number): QueuedEvent[] {
    let [count, bytes] = [0, 0]
    while (count < this.#waiting.length && bytes < maxBytes) bytes += this.#waiting[count++]!.value.length
    const taken = this.#waiting.splice(0, count)
    for (const { sender, value } of taken) this.#count(sender, -value.length)
    for (const [sender, event] of this.#dropped) this.#push(sender, event)
    this.#dropped.clear()
    return taken
  }

  #push(sender: string, event: AuditEvent): void {
    const value = Buffer.from(JSON.stringify(event))
    this.#waiting.push({ time: event.time, sender, value })
    this.#count(sender, value.length)
  }

  #count(sender: string, bytes: number): void {
    const own = (this.#bytes.get(sender) ?? 0) + bytes
    if (own === 0) this.#bytes.delete(sender)
    else this.#bytes.set(sender, own)
    this.#allBytes += bytes
  }
}
