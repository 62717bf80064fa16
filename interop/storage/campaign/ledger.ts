// Everything that the cluster has acknowledged or served, and the comparison with what it holds now.
import type { LogRecord, Replica } from './client.ts'

export const METADATA = '__cluster_metadata-0'
export const OFFSETS = '__consumer_offsets-0'
export const TRANSACTION_STATE = '__transaction_state-0'
export const TRANSACTIONAL = 'transactional-0'

/** An acknowledged write that is missing. */
export interface Loss {
  readonly partition: string
  /** null for an offset commit or a config change, whose position in the log is unknown to clients. */
  readonly offset: number | null
  readonly acknowledgedMs: number
}

/** The contents of a healthy cluster. */
export interface Contents {
  readonly logs: ReadonlyMap<string, readonly LogRecord[]>
  /** The latest value of each counter, by the internal partition that stores it. */
  readonly counters: ReadonlyMap<string, number>
}

interface Entry extends LogRecord {
  readonly partition: string
  readonly acknowledgedMs: number
}

export function isCompacted(partition: string): boolean {
  return /^(compacted|__)/.test(partition)
}

export class Ledger {
  #acknowledgements = 0
  #entries: Entry[] = []
  #counters: { partition: string; value: number; acknowledgedMs: number }[] = []
  readonly #sent = new Set<string>()
  /** Whether the transaction of a record was committed. */
  readonly #outcomes = new Map<string, { isCommitted: boolean | undefined; knownSinceMs: number }>()

  get acknowledgements(): number {
    return this.#acknowledgements
  }

  noteSent(fingerprint: string): void {
    this.#sent.add(fingerprint)
  }

  acknowledge(partition: string, record: LogRecord): void {
    this.#acknowledgements++
    this.#entries.push({ ...record, partition, acknowledgedMs: Date.now() })
  }

  acknowledgeCounter(partition: string, value: number): void {
    this.#acknowledgements++
    this.#counters.push({ partition, value, acknowledgedMs: Date.now() })
  }

  /** With undefined, either outcome is allowed. */
  expectOutcome(fingerprints: readonly string[], isCommitted: boolean | undefined): void {
    for (const fingerprint of fingerprints) this.#outcomes.set(fingerprint, { isCommitted, knownSinceMs: Date.now() })
  }

  forgetOutcomesSince(timeMs: number): void {
    for (const [fingerprint, { knownSinceMs }] of this.#outcomes) {
      if (knownSinceMs >= timeMs) this.#outcomes.delete(fingerprint)
    }
  }

  losses({ logs, counters }: Contents): Loss[] {
    const losses: Loss[] = this.#counters
      .filter(({ partition, value }) => value > counters.get(partition)!)
      .map(({ partition, acknowledgedMs }) => ({ partition, offset: null, acknowledgedMs }))
    for (const [partition, entries] of Map.groupBy(this.#entries, (entry) => entry.partition)) {
      const records = logs.get(partition) ?? []
      const stored = new Map(records.map(({ offset, fingerprint }) => [offset, fingerprint]))
      const inOrder = [...entries, ...records].sort((a, b) => a.offset - b.offset)
      const latest = new Map(inOrder.map(({ key, offset }) => [key, offset]))
      for (const { offset, key, fingerprint, acknowledgedMs } of entries) {
        const isSuperseded = isCompacted(partition) && !stored.has(offset) && latest.get(key)! > offset
        if (stored.get(offset) !== fingerprint && !isSuperseded) losses.push({ partition, offset, acknowledgedMs })
      }
    }
    return losses
  }

  /** Describes records that are corrupt or duplicated, or that contradict the outcome of their transaction. */
  *anomalies({ logs }: Contents, committedViews: readonly Replica[]): Generator<string> {
    const seen = new Set<string>()
    for (const [partition, records] of logs) {
      for (const { offset, fingerprint } of records) {
        if (!this.#sent.has(fingerprint)) yield `${partition} has a record at ${offset} that was never sent`
        if (seen.has(fingerprint)) yield `${partition} has a duplicate at ${offset}`
        seen.add(fingerprint)
      }
    }
    for (const view of committedViews) {
      const visible = new Set(view.records.map(({ offset }) => offset))
      for (const { offset, fingerprint } of logs.get(TRANSACTIONAL) ?? []) {
        const isCommitted = this.#outcomes.get(fingerprint)?.isCommitted
        if (isCommitted === undefined || isCommitted === visible.has(offset)) continue
        yield `read_committed ${isCommitted ? 'hides a committed' : 'shows an aborted'} record at ${offset}`
      }
    }
  }

  /** Forgets the losses that were judged. From now on, every record that was read must survive too. */
  adopt({ logs, counters }: Contents): void {
    const acknowledgedMs = 0
    this.#entries = [...logs].flatMap(([partition, records]) =>
      records.map((record) => ({ ...record, partition, acknowledgedMs })),
    )
    this.#counters = Array.from(counters, ([partition, value]) => ({ partition, value, acknowledgedMs }))
  }
}
