/**
 * Writes redriven records and their ledger entry in one transaction. All redrives of a topic have the same
 * transactional id, so only one of them can commit, and a new one aborts what a killed one has left (KIP-98).
 */

import { sleep } from '@ottla/base'
import { type OffsetRange, Offsets } from '../admin/offsets.ts'
import type { AdminCallOptions } from '../admin/partial.ts'
import type { Engine } from '../engine/engine.ts'
import { KafkaError } from '../errors.ts'
import { Producer } from '../producer/producer.ts'
import type { AddressedRecord, ProducerRecord, RecordOptions } from '../producer/record.ts'
import type { Transaction } from '../producer/transaction.ts'
import { HEADER } from './headers.ts'
import type { Ledger, OffsetSpan } from './ledger.ts'
import { writeParked } from './parking.ts'

/** A dead letter to redrive. */
export interface Move {
  readonly partition: number
  readonly offset: number
  /** Includes adjacent offsets without records, such as transaction markers, so they do not count as waiting. */
  readonly span: OffsetSpan
  /** null only marks the dead letter as redriven. */
  readonly to: AddressedRecord | null
}

/** Consumers with `read_committed` wait this long behind the open transaction of a killed redrive. */
const TRANSACTION_TIMEOUT_MS = 20_000
/** Another redrive counts as finished when it has written nothing for this time, or up to twice as long. */
const QUIET_PERIOD_MS = 1200
const MAX_ATTEMPTS = 8
const FENCED_ERRORS = new Set([
  'PRODUCER_FENCED',
  'INVALID_PRODUCER_EPOCH',
  'INVALID_TXN_STATE',
  'TRANSACTION_ABORTABLE',
])

export class RedriveWriter {
  readonly #engine: Engine
  readonly #ledger: Ledger
  readonly #logRanges: readonly OffsetRange[]
  readonly #options: AdminCallOptions
  #producer: Producer | null = null
  /** The offset after the last entry of this writer. */
  #writtenEndOffset = 0

  constructor(engine: Engine, ledger: Ledger, logRanges: readonly OffsetRange[], options: AdminCallOptions) {
    this.#engine = engine
    this.#ledger = ledger
    this.#logRanges = logRanges
    this.#options = options
  }

  /** Commits the ordered moves of one partition. Resolves to those that no concurrent redrive committed first. */
  commit(moves: readonly Move[]): Promise<readonly Move[]> {
    // The limit of an original topic is the user's, so only those of retry topics are raised.
    const parked = moves.flatMap(({ to }) => (to?.record.headers?.[HEADER.redrivenFrom] === undefined ? [] : to))
    return writeParked(this.#engine, parked, (compression) => this.#commit(moves, { compression }))
  }

  async #commit(moves: readonly Move[], options: RecordOptions): Promise<readonly Move[]> {
    for (let attempt = 1; ; attempt++) {
      try {
        return await this.#attempt(moves, options)
      } catch (error) {
        await this.#closeProducer()
        if (!(error instanceof KafkaError) || !FENCED_ERRORS.has(error.code) || attempt >= MAX_ATTEMPTS) throw error
        await this.#untilQuiet()
      }
    }
  }

  /** Waits until the commits are visible to ledger readers, since transaction markers follow the response. */
  async [Symbol.asyncDispose](): Promise<void> {
    if (this.#producer === null) return
    await this.#closeProducer()
    if (this.#options.signal?.aborted !== true) await this.#ledger.readTo(this.#writtenEndOffset)
  }

  async #attempt(moves: readonly Move[], options: RecordOptions): Promise<readonly Move[]> {
    const ledger = this.#ledger
    const isFirst = this.#producer === null
    if (isFirst) await ledger.create()
    this.#producer ??= new Producer(this.#engine, {
      transactionalId: ledger.name,
      transactionTimeoutMs: TRANSACTION_TIMEOUT_MS,
      allowAutoTopicCreation: false,
      // A redriven record stays in the trace of its failure.
      traced: 'none',
    })
    const { left, end } = await this.#producer.transact(async (transaction) => {
      // Earlier writers are fenced now, so the ledger is complete. It stays so until this one is fenced.
      if (isFirst) await this.#catchUp()
      return await this.#write(transaction, moves, isFirst ? ledger.tombstones(this.#logRanges) : [], options)
    })
    this.#writtenEndOffset = Math.max(this.#writtenEndOffset, end)
    return left
  }

  async #write(
    transaction: Transaction,
    moves: readonly Move[],
    tombstones: readonly ProducerRecord[],
    options: RecordOptions,
  ): Promise<{ readonly left: readonly Move[]; readonly end: number }> {
    const ledger = this.#ledger
    const left = moves.filter((move) => !ledger.has(move))
    if (left.length === 0) return { left, end: 0 }
    const spans = left.map(({ span }) => span)
    const entries = transaction.sendBatch(ledger.name, [...tombstones, ledger.entryOf(left[0]!, spans)])
    const records = left.flatMap(({ to }) => (to === null ? [] : transaction.send(to.topic, to.record, options)))
    const [written] = await Promise.all([entries, ...records])
    return { left, end: Number(written.at(-1)!.offset) + 1 }
  }

  async #catchUp(): Promise<void> {
    await this.#ledger.readTo(await this.#ledgerEndOffset())
  }

  /** Waits for a concurrent redrive to finish. Otherwise the two would fence each other indefinitely. */
  async #untilQuiet(): Promise<void> {
    const { clock, random } = this.#engine.world
    for (let before = -1, end = await this.#ledgerEndOffset(); end !== before; end = await this.#ledgerEndOffset()) {
      before = end
      await sleep(clock, QUIET_PERIOD_MS + random.below(QUIET_PERIOD_MS))
    }
  }

  async #ledgerEndOffset(): Promise<number> {
    const [end] = await new Offsets(this.#engine).list({ topic: this.#ledger.name, partition: 0 }, 'end', this.#options)
    return end!.offset
  }

  async #closeProducer(): Promise<void> {
    const producer = this.#producer
    this.#producer = null
    // A fenced producer cannot abort, but its successor has already aborted the transaction.
    await producer?.close().catch(() => {})
  }
}
