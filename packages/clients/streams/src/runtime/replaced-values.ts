import type { Stored } from '../state/store.ts'

const ENTRY_OVERHEAD_BYTES = 150

/** A value that was current from `timestamp` until `replacedAt`. The bytes are `latin1`, which pins no buffer. */
interface Version {
  readonly value: string
  readonly timestamp: number
  readonly replacedAt: number
  readonly isDeleted: boolean
}

/** The earlier values of rows, and the times for which some are unknown. */
export class ReplacedValues {
  bytes = 0
  /** The number of deletions that this covers, whether or not it still has their values. */
  deletions = 0
  /** By key, in time order. */
  readonly #versions = new Map<string, Version[]>()
  /** By key, the time before which its values are unknown. */
  readonly #gaps = new Map<string, number>()
  #lostUntil = -1
  #deletionsLostUntil = -1

  add(key: string, { value, timestamp }: Stored, replacedAt: number, isDeleted: boolean): void {
    const versions = this.#versions.get(key) ?? []
    if (replacedAt <= timestamp || timestamp < (versions.at(-1)?.replacedAt ?? -Infinity)) return
    const version = { value: value.toString('latin1'), timestamp, replacedAt, isDeleted }
    versions.push(version)
    this.#versions.set(key, versions)
    this.bytes += sizeOf(key, version)
  }

  /** Notes that a row had unknown values before a time. */
  addGap(key: string, until: number): void {
    this.#gaps.set(key, Math.max(until, this.#gaps.get(key) ?? -1))
  }

  /** Notes that any row may have had unknown values before a time. */
  addLoss(until: number, includesDeletions: boolean): void {
    this.#lostUntil = Math.max(this.#lostUntil, until)
    if (includesDeletions) this.#deletionsLostUntil = Math.max(this.#deletionsLostUntil, until)
  }

  has(key: string): boolean {
    return this.#versions.has(key)
  }

  find(key: string, time: number): Stored | undefined {
    const versions = this.#versions.get(key) ?? []
    let low = 0
    for (let high = versions.length; low < high;) {
      const middle = (low + high) >>> 1
      if (versions[middle]!.replacedAt <= time) low = middle + 1
      else high = middle
    }
    const version = versions[low]
    if (version === undefined || version.timestamp > time) return undefined
    return { value: Buffer.from(version.value, 'latin1'), timestamp: version.timestamp }
  }

  /** True if the row may have had a value at this time that `find` lacks. */
  mayHaveLost(key: string, time: number, hasRow: boolean): boolean {
    return time < Math.max(this.#gaps.get(key) ?? -1, hasRow ? this.#lostUntil : this.#deletionsLostUntil)
  }

  /** A stream that keeps up with its table needs only the newer half. */
  dropOlderHalf(): void {
    const times = Float64Array.from([...this.#versions.values()].flat(), ({ replacedAt }) => replacedAt).sort()
    const median = times[times.length >>> 1]!
    for (const [key, versions] of this.#versions) {
      const count = versions.findLastIndex(({ replacedAt }) => replacedAt <= median) + 1
      for (const version of versions.splice(0, count)) {
        this.bytes -= sizeOf(key, version)
        this.addLoss(version.replacedAt, version.isDeleted)
      }
      if (versions.length === 0) this.#versions.delete(key)
    }
  }
}

function sizeOf(key: string, { value }: Version): number {
  return key.length + value.length + ENTRY_OVERHEAD_BYTES
}
