/** Finds the transactions that are open in a partition although no coordinator will end them (KIP-664). */
import {
  decodeTransactionReport,
  ListTransactionsRequestType,
  type LongTransaction,
  type OpenTransaction,
  TRANSACTION_REPORT_TAG,
  type TransactionReport,
} from '@ottla/protocol'
import { broker } from '../engine/destination.ts'
import type { Engine } from '../engine/engine.ts'
import { KafkaError } from '../errors.ts'
import type { AdminCallOptions } from './partial.ts'

interface HangingSearch {
  readonly hanging: OpenTransaction[]
  /** The transactions that have long blocked consumers, whether they hang or not. */
  readonly long: readonly LongTransaction[]
  /** False if a broker sent no report or a coordinator was unavailable, so that more transactions may hang. */
  readonly isComplete: boolean
  /** The coordinators' epochs for the requested producers, regardless of ACLs. Present if any transaction hangs. */
  readonly producers?: TransactionReport['producers']
}

/** Finds nothing unless all partitions of `__transaction_state` are served by Ottla brokers. */
export async function findHangingTransactions(
  engine: Engine,
  brokerIds: readonly number[],
  options: AdminCallOptions,
  producerIds: readonly number[] = [],
): Promise<HangingSearch> {
  let isComplete = brokerIds.length > 0
  const fetchAll = async (): Promise<TransactionReport[]> => {
    const reports = await Promise.all(brokerIds.map((id) => fetchReport(engine, id, producerIds, options)))
    if (reports.includes(null)) isComplete = false
    return reports.filter((report) => report !== null)
  }
  // A transaction hangs only if it is open both before and after the moment at which no coordinator tracks it.
  const initial = await fetchAll()
  const open = initial.flatMap((report) => report.open)
  const long = initial.flatMap((report) => report.long)
  if (open.length === 0) return { hanging: [], long, isComplete }
  const reports = await fetchAll()
  const loaded = new Set(reports.flatMap((report) => report.statePartitions))
  if (reports.length === 0 || reports.some((report) => loaded.size < report.statePartitionCount)) {
    return { hanging: [], long, isComplete: false }
  }
  const tracked = new Set(reports.flatMap((report) => report.tracked).map(transactionKey))
  const untracked = open.filter((transaction) => !tracked.has(transactionKey(transaction)))
  if (untracked.length === 0) return { hanging: [], long, isComplete }
  const stillOpen = (await fetchAll()).flatMap((report) => report.open)
  const firstOffsets = new Map(stillOpen.map((transaction) => [transactionKey(transaction), transaction.firstOffset]))
  const hanging = untracked.filter(
    (transaction) => firstOffsets.get(transactionKey(transaction)) === transaction.firstOffset,
  )
  return { hanging, long, isComplete, producers: reports.flatMap((report) => report.producers) }
}

async function fetchReport(
  engine: Engine,
  brokerId: number,
  producerIds: readonly number[],
  options: AdminCallOptions,
): Promise<TransactionReport | null> {
  const type = ListTransactionsRequestType
  const unknownTags = [{ tag: TRANSACTION_REPORT_TAG, data: Buffer.alloc(0) }]
  // No transaction is listed in this state, which keeps the response of other brokers small.
  const request = type.create({
    stateFilters: ['Dead'],
    producerIdFilters: [...producerIds],
    durationFilter: -1,
    unknownTags,
  })
  try {
    return decodeTransactionReport((await engine.call(type, request, broker(brokerId), options)).unknownTags)
  } catch (error) {
    if (error instanceof KafkaError) return null
    throw error
  }
}

export function transactionKey({ producerId, topic, partition }: TransactionReport['tracked'][number]): string {
  return `${producerId} ${topic}-${partition}`
}
