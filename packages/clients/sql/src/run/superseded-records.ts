import { type ConsumerRecord, partitionOfKey } from '@ottla/client'
import type { Source } from '../catalog/source.ts'
import type { ProblemListener } from '../errors.ts'
import { windowSuffixBytes } from '../formats/writer.ts'
import { isNewer } from '../plan/moved-keys.ts'
import type { RecordOrigin } from '../plan/row.ts'

const MAX_BYTES = 16 * 1024 * 1024
const ENTRY_OVERHEAD_BYTES = 128

/**
 * Applies the rule of moved-keys.ts to a table of a transient query. A scan must not need memory for every key, so
 * those beyond a limit rely on the merge by timestamp, which fails where a partition is itself out of order.
 */
export class SupersededRecords {
  /** The estimated memory use. */
  bytes = 0
  readonly #source: Source
  #partitionCount: number
  readonly #onProblem: ProblemListener
  readonly #newestByKey = new Map<string, RecordOrigin>()
  #newestUntracked: RecordOrigin = [-Infinity, 0]
  #hasUnorderedRecord = false
  #hasMisplacedKey = false

  constructor(source: Source, partitionCount: number, onProblem: ProblemListener) {
    this.#source = source
    this.#partitionCount = partitionCount
    this.#onProblem = onProblem
  }

  /** Records an update, or returns false if another partition has a newer record of its key. */
  accept(
    { key, timestamp, partition }: Pick<ConsumerRecord, 'key' | 'timestamp' | 'partition'>,
    rowId: string | null = null,
  ): boolean {
    // A topic can grow while a push query runs.
    this.#partitionCount = Math.max(this.#partitionCount, partition + 1)
    if (key === null || this.#partitionCount === 1) return true
    const id = rowId ?? key.toString('latin1')
    const origin: RecordOrigin = [timestamp, partition]
    const known = this.#newestByKey.get(id)
    if (known !== undefined && !isNewer(origin, known)) return known[1] === partition
    if (known === undefined && this.bytes >= MAX_BYTES) {
      this.#checkUntracked(key, origin)
      return true
    }
    if (known === undefined) this.bytes += id.length + ENTRY_OVERHEAD_BYTES
    this.#newestByKey.set(id, origin)
    return true
  }

  /** Either the older or the newer record of a moved key can be the one outside the default partition. */
  #checkUntracked(key: Buffer, origin: RecordOrigin): void {
    if (this.#hasUnorderedRecord && this.#hasMisplacedKey) return
    if (isNewer(this.#newestUntracked, origin)) this.#hasUnorderedRecord = true
    else this.#newestUntracked = origin
    const partitionKey = key.subarray(0, key.length - windowSuffixBytes(this.#source))
    this.#hasMisplacedKey ||= partitionOfKey(partitionKey, this.#partitionCount) !== origin[1]
    if (!this.#hasUnorderedRecord || !this.#hasMisplacedKey) return
    this.#onProblem(
      `${this.#source.name} has too many keys to track, and is not in timestamp order. If a key has changed partition, it may show an older row. A persistent query has no such limit`,
    )
  }
}
