/**
 * Random work on a log that is compacted again and again, with power cuts and kills in the middle. A slow and obvious
 * model remembers every record. The log must always lead to the same last value of each key, and everything that it
 * still has must be unchanged.
 */
import { MetricRegistry, silentLogger } from '@ottla/base'
import { SimClock, SimDisk, SimRandom } from '@ottla/io-sim'
import {
  BatchBuilder,
  batchProducerId,
  batchRecordCount,
  CompressionCodec,
  isControlBatch,
  readRecords,
} from '@ottla/protocol'
import { PartitionLog } from '../partition-log.ts'
import { config, readBatches, turn } from '../testkit.test-support.ts'
import type { AppendOrigin, LogConfig, LogWorld } from '../types.ts'
import { Throttler } from './throttler.ts'

const DIR = '/logs/t-0'
const CODECS = [CompressionCodec.NONE, CompressionCodec.NONE, CompressionCodec.GZIP]

interface ModelRecord {
  readonly offset: number
  readonly key: string
  readonly value: string | null
  readonly timestamp: number
  /** Records of an open or aborted transaction do not count. */
  isCommitted: boolean
}

export interface CompactionTally {
  compactions: number
  interrupted: number
  crashes: number
  removedRecords: number
  removedMarkers: number
}

class CompactionFailure extends Error {
  override name = 'CompactionFailure'
}

function check(condition: boolean, message: string): asserts condition {
  if (!condition) throw new CompactionFailure(message)
}

export async function compactionCampaign(seed: number, cases: number): Promise<CompactionTally> {
  const tally: CompactionTally = {
    compactions: 0,
    interrupted: 0,
    crashes: 0,
    removedRecords: 0,
    removedMarkers: 0,
  }
  for (let n = 0; n < cases; n++) await new Case(seed + n, tally).run()
  return tally
}

class Case {
  readonly #name: string
  readonly #tally: CompactionTally
  readonly #clock = new SimClock({ barrier: turn })
  readonly #random: SimRandom
  readonly #sim: SimDisk
  readonly #settings: Partial<LogConfig>
  readonly #records: ModelRecord[] = []
  readonly #markers: number[] = []
  /** First records of open transactions in `#records`, by producer. */
  readonly #open = new Map<number, ModelRecord[]>()
  readonly #producers = new Set<number>()
  readonly #sequences = new Map<number, number>()
  /** Records from here on were never part of a compaction. */
  #untouchedOffset = 0
  /** The content of the checkpoints. */
  #checkpoints = { recoveryPoint: 0, highWatermark: 0, cleanedOffset: 0 }
  #log!: PartitionLog

  constructor(seed: number, tally: CompactionTally) {
    this.#name = `compaction seed ${seed}`
    this.#tally = tally
    const random = new SimRandom(seed)
    this.#random = random
    this.#sim = new SimDisk({ clock: this.#clock, random: random.fork('disk'), latency: () => random.below(3) })
    this.#settings = {
      segmentBytes: random.pick([700, 2000, 5000]),
      indexIntervalBytes: random.pick([0, 200, 4096]),
      retentionMs: -1,
      cleanupCompact: true,
      cleanupDelete: false,
      deleteRetentionMs: random.pick([0, 500, 50_000]),
      durability: 'fsync',
    }
  }

  async run(): Promise<void> {
    const random = this.#random
    await this.#clock.drive(this.#sim.makeDir('/logs'))
    await this.#clock.drive(this.#sim.syncDir('/'))
    await this.#reopen()
    for (let turns = 10 + random.below(30); turns > 0; turns--) {
      for (let n = random.below(6); n > 0; n--) this.#append()
      await this.#settle()
      if (random.chance(0.4)) this.#log.roll()
      await this.#settle()
      if (random.chance(0.5)) await this.#compact()
      if (random.chance(0.3)) await this.#compare()
      if (random.chance(0.1)) await this.#clock.runFor(random.below(1000))
    }
    await this.#finish()
  }

  async #reopen(): Promise<void> {
    const world: LogWorld = {
      clock: this.#clock,
      random: this.#random,
      disk: this.#sim.mount(),
      logger: silentLogger,
      metrics: new MetricRegistry(),
    }
    const options = { dir: DIR, topic: 't', partition: 0, config: config(this.#settings), world, ...this.#checkpoints }
    this.#log = await this.#clock.drive(PartitionLog.open({ ...options, persistLogStart: async () => {} }))
    this.#log.reportAnomalies({ ...options.config, cleanupCompact: true })
    check(this.#log.state === 'online' && this.#log.damage === null, `${this.#name}: ${this.#log.damage}`)
  }

  /** Everything is flushed and acknowledged afterwards. */
  async #settle(): Promise<void> {
    await this.#clock.drive(this.#log.flush())
    await this.#clock.runFor(20)
    this.#log.updateHighWatermark(this.#log.storedOffset)
    this.#checkpoints = {
      recoveryPoint: this.#log.recoveryPoint,
      highWatermark: this.#log.highWatermark,
      cleanedOffset: this.#log.cleanedOffset ?? 0,
    }
  }

  #append(): void {
    const random = this.#random
    const kind = random.pick(['plain', 'idempotent', 'transactional', 'transactional', 'marker'] as const)
    const producerId = kind === 'plain' ? -1 : (kind === 'idempotent' ? 10 : 20) + random.below(2)
    if (kind === 'marker') {
      this.#end(producerId)
      return
    }
    const timestamp = this.#clock.now()
    const baseSequence = producerId < 0 ? -1 : (this.#sequences.get(producerId) ?? 0)
    const builder = new BatchBuilder({
      codec: random.pick(CODECS),
      producerId,
      producerEpoch: producerId < 0 ? -1 : 0,
      baseSequence,
      transactional: kind === 'transactional',
    })
    const added: ModelRecord[] = []
    const base = this.#log.endOffset
    for (let n = random.below(5); n >= 0; n--) {
      const key = `key ${random.below(12)}`
      const value = random.chance(0.25) ? null : `value ${base} ${n} ${'x'.repeat(random.below(60))}`
      builder.append(timestamp + n, Buffer.from(key), value === null ? null : Buffer.from(value), [
        { key: 'h', value: Buffer.from(key) },
      ])
      const offset = base + added.length
      added.push({ offset, key, value, timestamp: timestamp + n, isCommitted: kind !== 'transactional' })
    }
    const origin: AppendOrigin = 'client'
    const result = this.#log.append(builder.build(), { origin, leaderEpoch: 3 })
    check(result.errorCode === 0, `${this.#name}: ${result.errorMessage}`)
    this.#records.push(...added)
    if (producerId >= 0) {
      this.#producers.add(producerId)
      this.#sequences.set(producerId, baseSequence + added.length)
    }
    if (kind === 'transactional') this.#open.set(producerId, [...(this.#open.get(producerId) ?? []), ...added])
  }

  #end(producerId: number): void {
    const committed = this.#random.chance(0.6)
    const marker = { producerId, producerEpoch: 0, committed, coordinatorEpoch: 1, leaderEpoch: 3 }
    const result = this.#log.appendEndTxnMarker(marker)
    check(result.errorCode === 0, `${this.#name}: ${result.errorMessage}`)
    this.#producers.add(producerId)
    this.#markers.push(result.baseOffset)
    if (committed) {
      for (const record of this.#open.get(producerId) ?? []) record.isCommitted = true
    }
    this.#open.delete(producerId)
  }

  /** Resolves to false if there was nothing to do. */
  async #compact(): Promise<boolean> {
    const random = this.#random
    const log = this.#log
    const cleanable = await this.#clock.drive(log.cleanable())
    if (cleanable === null) return false
    this.#untouchedOffset = Math.max(this.#untouchedOffset, cleanable.dirty.at(-1)!.nextOffset)
    const running = log.compact(cleanable, {
      dedupeBytes: random.pick([100, 200, 1 << 20]),
      loadFactor: 0.9,
      bufferBytes: random.pick([100, 1000, 10_000]),
      throttler: new Throttler(this.#clock, () => Infinity),
      isAborted: () => false,
    })
    if (random.chance(0.4)) {
      running.catch(() => {})
      await this.#clock.runFor(random.below(random.pick([60, 400])))
      if (random.chance(0.3)) this.#sim.kill()
      else this.#sim.powerCut()
      this.#tally.crashes++
      await this.#reopen()
      await this.#compare()
      return true
    }
    const result = await this.#clock.drive(running)
    if (result === null) this.#tally.interrupted++
    else this.#tally.compactions++
    check(log.state === 'online', `${this.#name}: state ${log.state} ${log.problem?.message}`)
    this.#checkpoints.cleanedOffset = log.cleanedOffset ?? 0
    return true
  }

  /** What the log has must be a part of what was written, and lead to the same values. */
  async #compare(): Promise<Set<number>> {
    const name = `${this.#name} at ${this.#clock.now()} ms`
    const log = this.#log
    const known = new Map(this.#records.map((record) => [record.offset, record]))
    const aborted = log.abortedTransactions(log.logStartOffset, log.endOffset)
    const values = new Map<string, string>()
    const found = new Set<number>()
    const batches = await this.#clock.drive(readBatches(log, this.#random.pick([200, 1 << 20])))
    for (const batch of batches) {
      const { error, records } = readRecords(batch, 0)
      const producerId = batchProducerId(batch, 0)
      check(error === null, `${name}: ${error}`)
      for (const { offset, key, value, timestamp, headers } of records) {
        found.add(offset)
        if (isControlBatch(batch, 0)) continue
        const original = known.get(offset)
        check(original !== undefined, `${name}: nothing was written at ${offset}`)
        const same =
          original.key === key?.toString() &&
          original.value === (value?.toString() ?? null) &&
          original.timestamp === timestamp &&
          headers[0]?.value?.toString() === original.key
        check(same, `${name}: the record at ${offset} changed`)
        const isAborted = aborted.some(
          (txn) => txn.producerId === producerId && txn.firstOffset <= offset && offset <= txn.lastOffset,
        )
        const isOpen = this.#open.get(producerId)?.includes(original) === true
        check(
          isAborted === !(original.isCommitted || isOpen),
          `${name}: readers and the model disagree whether the record at ${offset} is aborted`,
        )
        if (!original.isCommitted) continue
        if (original.value === null) values.delete(original.key)
        else values.set(original.key, original.value)
      }
    }
    const expected = new Map<string, string>()
    for (const { key, value, isCommitted } of this.#records) {
      if (!isCommitted) continue
      if (value === null) expected.delete(key)
      else expected.set(key, value)
    }
    const text = (map: Map<string, string>): string =>
      Array.from(map, (entry) => entry.join('='))
        .sort()
        .join('\n')
    check(text(values) === text(expected), `${name}: the values are\n${text(values)}, expected\n${text(expected)}`)
    for (const offset of [...known.keys(), ...this.#markers]) {
      check(offset < this.#untouchedOffset || found.has(offset), `${name}: the record at ${offset} is missing`)
    }
    for (const { producerId, lastSequence } of log.activeProducers()) {
      const next = this.#sequences.get(producerId) ?? 0
      check(lastSequence === next - 1, `${name}: producer ${producerId} is at ${lastSequence}, expected ${next - 1}`)
    }
    check(log.activeProducers().length === this.#producers.size, `${name}: a producer is forgotten`)
    return found
  }

  /** When nothing is written any more, only the last value of each key remains. */
  async #finish(): Promise<void> {
    for (const producerId of this.#open.keys()) this.#end(producerId)
    await this.#settle()
    this.#log.roll()
    await this.#settle()
    // Tombstones and empty batches must go before the markers of their transactions can go.
    for (let n = 0; n < 7; n++) {
      for (let i = 0; i < 100 && (await this.#compact()); i++);
      await this.#clock.runFor(60_000)
      this.#log = await this.#withoutCheckpoint()
    }
    const found = await this.#compare()
    const keys = new Set<string>()
    for (const { offset, key, value, isCommitted } of this.#records) {
      if (!found.has(offset)) continue
      check(isCommitted && value !== null && !keys.has(key), `${this.#name}: the record at ${offset} is still there`)
      keys.add(key)
    }
    /** Producers that have a batch after their last marker. */
    const writing = new Set<number>()
    for (const batch of await this.#clock.drive(readBatches(this.#log))) {
      const producerId = batchProducerId(batch, 0)
      if (!isControlBatch(batch, 0)) {
        writing.add(producerId)
      } else if (batchRecordCount(batch, 0) > 0) {
        check(writing.delete(producerId), `${this.#name}: a marker remains, but its transaction has no records`)
      }
    }
    this.#tally.removedRecords += this.#records.length - keys.size
    this.#tally.removedMarkers += this.#markers.filter((offset) => !found.has(offset)).length
  }

  /** Compaction begins at the first record again. */
  async #withoutCheckpoint(): Promise<PartitionLog> {
    await this.#clock.drive(this.#log.close())
    this.#checkpoints.cleanedOffset = 0
    await this.#reopen()
    return this.#log
  }
}
