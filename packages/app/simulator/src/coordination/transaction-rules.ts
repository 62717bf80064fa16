/**
 * Checks the committed records of the transaction coordinators against the committed batches of the partitions. All
 * producers of the simulator use transaction version 2, so each transaction has its own epoch, and its markers have the
 * next one (KIP-890).
 */
import type { Transaction } from '@ottla/coordinator/simulation'
import type { LogConfig, PartitionLog } from '@ottla/log'
import type { Batch, Marker } from './committed-batches.ts'
import type { CoordinationRules } from './coordination-rules.ts'

/** The last epoch that a producer can get. */
export const LAST_EPOCH = 32_766
const RETIRED_EPOCH = LAST_EPOCH + 1

export type TransactionState = Pick<Transaction, 'status' | 'producerId' | 'producerEpoch' | 'partitions'>
type LogOffsets = Pick<PartitionLog, 'lastStableOffset' | 'highWatermark' | 'endOffset'> & {
  readonly config: Pick<LogConfig, 'cleanupCompact'>
}
type ProducerBatch = Pick<Batch, 'baseOffset' | 'producerId' | 'producerEpoch' | 'marker'>

interface Decision {
  readonly step: TransactionState
  /** The partitions that have the marker. */
  readonly partitionsWithMarker: Set<string>
}

/** A producer in one partition. */
interface ProducerState {
  epoch: number
  coordinatorEpoch: number
}

interface Partition {
  readonly writers: Map<number, ProducerState>
  /** The first batch of each open transaction, by producer id. The oldest comes first. */
  readonly open: Map<number, ProducerBatch>
}

export class TransactionRules {
  readonly #rules: CoordinationRules
  readonly #states = new Map<string, TransactionState>()
  /** The transactional id of each producer id. */
  readonly #owners = new Map<number, string>()
  /** By producer id and epoch of the markers. */
  readonly #decisions = new Map<string, Decision>()
  readonly #partitions = new Map<string, Partition>()
  /** The transactional ids whose last record precedes a declared loss of state. */
  readonly #stale = new Set<string>()
  /** The epoch of each transaction that such a loss has aborted, by producer id. */
  readonly #abortedEpochs = new Map<number, number>()

  constructor(rules: CoordinationRules) {
    this.#rules = rules
  }

  /** Checks the last stable offset of a replica whose high watermark covers every committed batch seen so far. */
  checkLastStableOffset(name: string, { lastStableOffset, highWatermark, endOffset, config }: LogOffsets): void {
    const open = [...(this.#partitions.get(name)?.open.values() ?? [])]
    const expected = open[0]?.baseOffset ?? highWatermark
    // After a restart, a marker above the high watermark counts at once, as in Kafka. Its decision is stored, so this
    // does no harm. That replica may then compact the transaction's records away before a follower has copied them.
    const oldestKept = config.cleanupCompact ? open.find((batch) => !this.#isDecided(batch)) : open[0]
    const highest = highWatermark < endOffset ? highWatermark : (oldestKept?.baseOffset ?? highWatermark)
    const isRight = lastStableOffset >= expected && lastStableOffset <= highest
    this.#rules.must('T1', isRight, () => `${name} has ${lastStableOffset} instead of ${expected}`)
  }

  /** A leader has declared that the log of these transactional ids may lack records. */
  onStateLost(ids: Iterable<string>): void {
    for (const id of ids) {
      const before = this.#states.get(id)!
      const next = stateAfterLoss(before)
      this.#stale.add(id)
      this.#states.set(id, next)
      if (before.status !== 'Ongoing') continue
      this.#abortedEpochs.set(before.producerId, before.producerEpoch)
      this.#decisions.set(identityOf(next), { step: next, partitionsWithMarker: new Set() })
    }
  }

  onStateCommitted(id: string, next: TransactionState | null): void {
    const before = this.#states.get(id)
    const text = (): string => `${id} goes from ${formatState(before)} to ${formatState(next)}`
    const isStale = this.#stale.delete(id)
    const isRetired = next?.status === 'Empty' && next.producerEpoch === RETIRED_EPOCH
    if (isStale && isPrepared(before!)) {
      this.#checkMarkers(before!, text)
      this.#rules.must('T8', isRetired, text)
    } else if (!(isStale && isRetired)) {
      if (before !== undefined) this.#checkStatus(before, next, text)
      if (next !== null) this.#checkEpoch(before, next, text)
    }
    if (next === null) return void this.#states.delete(id)
    this.#states.set(id, next)
    this.#owners.set(next.producerId, id)
    if (isPrepared(next)) this.#decisions.set(identityOf(next), { step: next, partitionsWithMarker: new Set() })
  }

  onBatchCommitted(name: string, batch: ProducerBatch): void {
    const { producerId, producerEpoch, marker } = batch
    const partition: Partition = this.#partitions.get(name) ?? { writers: new Map(), open: new Map() }
    this.#partitions.set(name, partition)
    const writer: ProducerState = partition.writers.get(producerId) ?? { epoch: -1, coordinatorEpoch: -1 }
    partition.writers.set(producerId, writer)
    const text = (): string =>
      `${name} has ${marker === null ? 'records' : 'a marker'} of ${identityOf(batch)} at ${batch.baseOffset}`
    this.#rules.must('T5', producerEpoch >= writer.epoch, () => `${text()}, after epoch ${writer.epoch}`)
    writer.epoch = producerEpoch
    const first: ProducerBatch | undefined = partition.open.get(producerId)
    if (marker === null) {
      this.#checkRecords(name, batch, text)
      if (first === undefined) partition.open.set(producerId, batch)
      return
    }
    const isOwn = first === undefined || first.producerEpoch === this.#epochEndedBy(batch)
    this.#rules.must('T5', isOwn, () => `${text()}, which ends a transaction of ${identityOf(first!)}`)
    partition.open.delete(producerId)
    const isCurrent = marker.coordinatorEpoch >= writer.coordinatorEpoch
    this.#rules.must(
      'T12',
      isCurrent,
      () => `${text()} from coordinator ${marker.coordinatorEpoch}, after one from ${writer.coordinatorEpoch}`,
    )
    writer.coordinatorEpoch = marker.coordinatorEpoch
    this.#checkMarker(name, batch, marker, text)
  }

  #checkStatus(before: TransactionState, next: TransactionState | null, text: () => string): void {
    const rules = this.#rules
    if (isPrepared(before)) {
      rules.must('T7', next?.status !== 'Ongoing', text)
      rules.must('T3', next?.status === before.status.replace('Prepare', 'Complete'), text)
      this.#checkMarkers(before, text)
      return
    }
    rules.must('T3', next?.status.startsWith('Complete') !== true, text)
    if (before.status === 'Ongoing') {
      const kept = next === null ? [] : partitionNames(next)
      rules.must(
        'T4',
        partitionNames(before).every((name) => kept.includes(name)),
        text,
      )
    } else if (next !== null && isPrepared(next)) {
      rules.must('T15', next.status === 'PrepareAbort' && next.partitions.size === 0, text)
    }
  }

  #checkMarkers(prepared: TransactionState, text: () => string): void {
    const { partitionsWithMarker } = this.#decisions.get(identityOf(prepared))!
    const missing = partitionNames(prepared).filter((name) => !partitionsWithMarker.has(name))
    this.#rules.must('T6', missing.length === 0, () => `${text()} without a marker in ${missing.join()}`)
  }

  #isDecided({ producerId, producerEpoch }: ProducerBatch): boolean {
    const step = this.#states.get(this.#owners.get(producerId) ?? '')
    return step?.producerId === producerId && isPrepared(step) && this.#epochEndedBy(step) === producerEpoch
  }

  /** The epoch of the records that a decision or a marker applies to. */
  #epochEndedBy({ producerId, producerEpoch }: Pick<TransactionState, 'producerId' | 'producerEpoch'>): number {
    const aborted = producerEpoch === RETIRED_EPOCH ? this.#abortedEpochs.get(producerId) : undefined
    return aborted ?? producerEpoch - 1
  }

  #checkEpoch(before: TransactionState | undefined, next: TransactionState, text: () => string): void {
    const rules = this.#rules
    const mayWrite = next.status === 'Empty' || next.status === 'Ongoing'
    rules.must('T8', next.producerEpoch >= 0 && next.producerEpoch <= (mayWrite ? LAST_EPOCH : RETIRED_EPOCH), text)
    if (before?.producerId !== next.producerId) {
      const isDue = before === undefined || (before.producerEpoch >= LAST_EPOCH && next.producerEpoch === 0)
      rules.must('T8', isDue && !this.#owners.has(next.producerId), text)
      return
    }
    const epochBump = next.producerEpoch - before.producerEpoch
    rules.must('T5', epochBump >= 0, text)
    // A retried InitProducerId returns the same epoch.
    const allowed = isPrepared(next) ? [1] : next.status === 'Empty' ? [0, 1] : [0]
    rules.must('T9', allowed.includes(epochBump), text)
  }

  /** Records may arrive after the decision about their transaction, as long as the marker comes after them. */
  #checkRecords(name: string, { producerId, producerEpoch }: ProducerBatch, text: () => string): void {
    const step = this.#states.get(this.#owners.get(producerId) ?? '')
    const message = (): string => `${text()}, but the coordinator has ${formatState(step)}`
    if (step === undefined) return this.#rules.must('T4', false, message)
    const openEpoch = isPrepared(step) ? this.#epochEndedBy(step) : step.producerEpoch
    if (step.producerId !== producerId || producerEpoch < openEpoch) this.#rules.must('T5', false, message)
    else if (producerEpoch > openEpoch && isPrepared(step)) this.#rules.must('T7', false, message)
    else this.#rules.must('T4', producerEpoch === openEpoch && partitionNames(step).includes(name), message)
  }

  #checkMarker(name: string, batch: ProducerBatch, { committed }: Marker, text: () => string): void {
    const decision = this.#decisions.get(identityOf(batch))
    const message = (): string =>
      `${text()} that ${committed ? 'commits' : 'aborts'}, but the decision is ${formatState(decision?.step)}`
    this.#rules.must('T3', decision?.step.status === (committed ? 'PrepareCommit' : 'PrepareAbort'), message)
    if (decision === undefined) return
    this.#rules.must(
      decision.step.partitions.size === 0 ? 'T15' : 'T4',
      partitionNames(decision.step).includes(name),
      message,
    )
    decision.partitionsWithMarker.add(name)
  }
}

function isPrepared({ status }: TransactionState): boolean {
  return status === 'PrepareCommit' || status === 'PrepareAbort'
}

/** A declared loss fences every epoch, and aborts an open transaction. A stored decision is completed first. */
export function stateAfterLoss(state: TransactionState): TransactionState {
  if (isPrepared(state)) return state
  return { ...state, status: state.status === 'Ongoing' ? 'PrepareAbort' : 'Empty', producerEpoch: RETIRED_EPOCH }
}

function identityOf({ producerId, producerEpoch }: Pick<TransactionState, 'producerId' | 'producerEpoch'>): string {
  return `${producerId}/${producerEpoch}`
}

function partitionNames({ partitions }: TransactionState): string[] {
  return [...partitions].flatMap(([topic, indexes]) => indexes.map((index) => `${topic}-${index}`))
}

export function formatState(step: TransactionState | null | undefined): string {
  if (step === null || step === undefined) return 'nothing'
  return `${step.status} ${identityOf(step)} [${partitionNames(step).sort().join()}]`
}
