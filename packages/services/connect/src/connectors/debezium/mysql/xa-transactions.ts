/**
 * Holds back the changes of XA transactions in table mode. The server logs them when they are prepared, and their
 * outcome later, while other sessions cannot change their rows.
 */
import type { CapturedTable } from '../envelope.ts'
import type { RowsEvent } from './binlog/events.ts'

/** Bounds memory, for all prepared transactions together. */
const MAX_HELD_CHANGES = 100_000

export interface HeldChange {
  readonly table: CapturedTable
  readonly kind: RowsEvent['kind']
  readonly change: RowsEvent['changes'][number]
}

export class XaTransactions {
  /** By XID, as the server prints it. */
  readonly #prepared = new Map<string, readonly HeldChange[]>()
  #preparedCount = 0
  /** The changes of the transaction that is being logged. null once they exceed the limit, or some were undone. */
  #current: HeldChange[] | null = null
  #currentXid = ''
  #isOpen = false

  /** Whether the rows that are being logged belong to an XA transaction. */
  get isOpen(): boolean {
    return this.#isOpen
  }

  /** Call at the start of every transaction, because the log can end within the previous one. */
  begin(isXa: boolean): void {
    this.#isOpen = isXa
    this.#current = isXa ? [] : null
  }

  hold(change: HeldChange): void {
    if (this.#preparedCount + (this.#current?.push(change) ?? 0) > MAX_HELD_CHANGES) this.discard()
  }

  discard(): void {
    this.#current = null
  }

  /** `XA END` is the only statement that names the transaction in both servers' logs. */
  end(xid: string): void {
    this.#isOpen = false
    this.#currentXid = xid
    if (this.#current === null) return
    this.#prepared.set(xid, this.#current)
    this.#preparedCount += this.#current.length
    this.#current = null
  }

  /** Forgets a transaction, by default the last one. null if its changes are unknown, as after a restart. */
  finish(xid: string = this.#currentXid): readonly HeldChange[] | null {
    const changes = this.#prepared.get(xid) ?? null
    this.#prepared.delete(xid)
    this.#preparedCount -= changes?.length ?? 0
    return changes
  }
}
