import { hashBytes, hashText, mix32 } from './hash.ts'

/**
 * One hash of everything that happened in a simulated world. Two runs with the same seed must give the same hash. Add
 * only values that are the same on every supported Node version: no error stacks, and no output of a compression
 * library.
 */
export class Trace {
  #low = 0x811c9dc5
  #high = 0x01234567
  #events = 0
  readonly #maxLines: number
  readonly #recentLines: string[] = []

  /**
   * With `keepLines`, that many of the last events are also kept as text, to find the first difference between two
   * runs.
   */
  constructor(options: { readonly keepLines?: number } = {}) {
    this.#maxLines = options.keepLines ?? 0
  }

  event(kind: string, ...values: readonly TraceValue[]): void {
    this.#events++
    // The number of the event goes into the hash, so that two short events differ from one long event.
    this.#high = mix32(this.#high ^ this.#events)
    this.#addText(kind)
    for (const value of values) {
      if (typeof value === 'string') this.#addText(value)
      else if (typeof value === 'number') this.#addText(String(value))
      else this.#addBytes(value)
    }
    if (this.#maxLines > 0) this.#recordLine(kind, values)
  }

  get events(): number {
    return this.#events
  }

  /** 16 hexadecimal digits. */
  hash(): string {
    return mix32(this.#high).toString(16).padStart(8, '0') + mix32(this.#low).toString(16).padStart(8, '0')
  }

  lines(): readonly string[] {
    return this.#recentLines.slice(-this.#maxLines)
  }

  // The second half of the hash also includes the first, so that the two halves are independent.
  #addText(text: string): void {
    this.#low = hashText(text, this.#low ^ text.length)
    this.#high = mix32(this.#high + this.#low)
  }

  #addBytes(bytes: Uint8Array): void {
    this.#low = hashBytes(bytes, this.#low ^ bytes.length)
    this.#high = mix32(this.#high + this.#low)
  }

  #recordLine(kind: string, values: readonly TraceValue[]): void {
    const shown = values.map((value) =>
      value instanceof Uint8Array ? `${value.length}b:${hashBytes(value, 0).toString(16)}` : String(value),
    )
    this.#recentLines.push(`${this.#events} ${kind} ${shown.join(' ')}`)
    if (this.#recentLines.length > 2 * this.#maxLines) this.#recentLines.splice(0, this.#maxLines)
  }
}

export type TraceValue = string | number | Uint8Array
