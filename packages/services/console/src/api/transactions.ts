/** Routes for open transactions (KIP-664). */
import { TRANSACTION_TOPIC } from '@ottla/base/system-topics'
import { KafkaError, partial, type TopicPartition, type TransactionDescription } from '@ottla/client'
import { isOpenTransaction, partitionName } from '@ottla/client/internal'
import { ApiError, type Call, type Route } from '../http/route.ts'
import type { TransactionList, TransactionPage, TransactionPartition, TransactionRow } from '../transaction-types.ts'
import { type ClusterSnapshot, deadBrokers, POLL_OPTIONS, unfencedBrokers } from '../watch/snapshot.ts'

const MAX_LISTED_TRANSACTIONS = 5000
/** A slow coordinator must not block the shared connection. */
const REQUEST_OPTIONS = { ...POLL_OPTIONS, lane: 'console-transactions' } as const

export const transactionRoutes: readonly Route[] = [
  {
    method: 'GET',
    path: '/api/transactions',
    permission: 'read',
    summary: `The oldest ${MAX_LISTED_TRANSACTIONS} open transactions that the user is authorized to describe`,
    responseType: 'TransactionList',
    run: listTransactions,
  },
  {
    method: 'GET',
    path: '/api/transaction',
    permission: 'read',
    summary: 'One transaction, and the records that it blocks in each partition',
    // A path segment could not hold ids such as "..".
    query: { id: 'The transactional id' },
    responseType: 'TransactionPage',
    run: describeTransaction,
  },
]

async function listTransactions({ kafka, watcher, clock, signal }: Call): Promise<TransactionList> {
  const snapshot = await watcher.latest()
  const failures = Array.from(snapshot.unresponsiveBrokers.keys(), (broker) => ({ broker, reason: 'not responding' }))
  // Other brokers normally take over from a fenced coordinator, but not without an in-sync replica of its log.
  if (!hasAllCoordinators(snapshot)) {
    for (const broker of deadBrokers(snapshot)) failures.push({ broker, reason: 'down' })
  }
  // While a coordinator moves, two brokers can report the same id.
  const rows = new Map<string, TransactionRow>()
  await Promise.all(
    responsiveBrokers(snapshot).map(async (broker) => {
      try {
        const open = await kafka.admin().transactions.describeOpen(broker, { ...REQUEST_OPTIONS, signal })
        const now = clock.now()
        for (const transaction of open) rows.set(transaction.transactionalId, transactionRow(transaction, now))
      } catch (error) {
        if (!(error instanceof KafkaError)) throw error
        failures.push({ broker, reason: error.code === 'UNSUPPORTED_VERSION' ? 'older than Kafka 3.0' : error.code })
      }
    }),
  )
  return {
    transactions: [...rows.values()].sort((a, b) => (b.ageMs ?? 0) - (a.ageMs ?? 0)).slice(0, MAX_LISTED_TRANSACTIONS),
    total: rows.size,
    failures: failures.sort((a, b) => a.broker - b.broker),
  }
}

/** Also false if the user cannot describe the transaction log. */
function hasAllCoordinators(snapshot: ClusterSnapshot): boolean {
  const brokers = unfencedBrokers(snapshot.cluster)
  const log = snapshot.topics.get(TRANSACTION_TOPIC)
  return log?.info.partitions.every(({ leader }) => leader !== null && brokers.includes(leader)) ?? false
}

async function describeTransaction(call: Call): Promise<TransactionPage> {
  const { kafka, clock, query, signal } = call
  const id = query.get('id') ?? ''
  if (id === '') throw new ApiError(400, 'INVALID_REQUEST', '`id` must be a transactional id')
  const described = await kafka.admin().transactions.describe(id, { ...REQUEST_OPTIONS, signal })
  return { transaction: transactionRow(described, clock.now()), partitions: await blockedPartitions(call, described) }
}

function transactionRow(transaction: TransactionDescription, now: number): TransactionRow {
  const { transactionalId, state, producerId, producerEpoch, startedAt, timeoutMs, partitions } = transaction
  return {
    id: transactionalId,
    state,
    producerId: String(producerId),
    producerEpoch,
    // Coordinators keep the start time after a transaction completes.
    ageMs: startedAt !== null && isOpenTransaction(transaction) ? Math.max(0, now - startedAt) : null,
    timeoutMs,
    topics: [...new Set(partitions.map(({ topic }) => topic))].sort(),
    partitionCount: partitions.length,
  }
}

async function blockedPartitions(
  { kafka, watcher, signal }: Call,
  { producerId, partitions }: TransactionDescription,
): Promise<TransactionPartition[]> {
  const snapshot = await watcher.latest()
  const brokers = responsiveBrokers(snapshot)
  const isReachable = ({ topic, partition }: TopicPartition): boolean => {
    const info = snapshot.topics.get(topic)?.info.partitions[partition]
    // The partition may be newer than the snapshot.
    return info === undefined || brokers.includes(info.leader ?? -1)
  }
  const reachable = partitions.filter(isReachable)
  const options = { ...REQUEST_OPTIONS, signal }
  const [producers, ends] = await Promise.all([
    partial(kafka.admin().transactions.producers(reachable, options)),
    partial(kafka.admin().offsets.list(reachable, 'end', options)),
  ])
  const ownStates = producers.succeeded.filter((state) => state.producerId === producerId)
  const firstOffsets = new Map(ownStates.map((state) => [partitionName(state), state.openSince]))
  const highWatermarks = new Map(ends.succeeded.map((end) => [partitionName(end), end.offset]))
  const rows = partitions.map((partition) => {
    const name = partitionName(partition)
    const first = firstOffsets.get(name) ?? null
    const end = highWatermarks.get(name)
    const error = producers.failed.get(name) ?? ends.failed.get(name)
    return {
      ...partition,
      firstOffset: first === null ? null : String(first),
      blockedRecords: first === null || end === undefined ? null : String(Math.max(0, end - first)),
      groups: groupsConsuming(partition.topic, snapshot),
      problem: isReachable(partition) ? describeError(error) : 'leader unavailable',
    }
  })
  return rows.sort((a, b) => a.topic.localeCompare(b.topic) || a.partition - b.partition)
}

function describeError(error: KafkaError | undefined): string | null {
  return error?.code === 'TOPIC_AUTHORIZATION_FAILED' ? 'requires READ' : (error?.code ?? null)
}

function groupsConsuming(topic: string, { groups }: ClusterSnapshot): string[] {
  return [...groups.values()].filter(({ topics }) => topics.includes(topic)).map(({ groupId }) => groupId)
}

function responsiveBrokers({ cluster, unresponsiveBrokers }: ClusterSnapshot): number[] {
  return unfencedBrokers(cluster).filter((id) => !unresponsiveBrokers.has(id))
}
