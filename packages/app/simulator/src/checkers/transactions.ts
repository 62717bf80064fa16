/** Transactions are atomic, and end as their client has decided. Each consumer with `read_committed` sees the same. */
import type { History, Op } from '../history.ts'
import { type LedgerOp, type TransactionOp, transactionName } from '../transaction-ops.ts'
import type { Checker } from './checker.ts'

type FindViolations = (transactions: readonly Op<TransactionOp>[], ledger: Op<LedgerOp>) => string[]

function defineChecker(name: string, find: FindViolations): Checker {
  return {
    name,
    check: (history: History) => history.of('ledger').flatMap((ledger) => find(history.of('transaction'), ledger)),
  }
}

/** The partitions in which the transaction can be read. */
function visiblePartitions(transaction: Op<TransactionOp>, { read }: LedgerOp): number[] {
  const name = transactionName(transaction)
  return transaction.partitions.filter((partition) => read[partition]!.includes(name))
}

const endsAsDecided = defineChecker('T2', (transactions, ledger) =>
  transactions.flatMap((transaction) => {
    const { partitions, commits, outcome } = transaction
    const visible = visiblePartitions(transaction, ledger)
    const name = transactionName(transaction)
    if (!commits && visible.length > 0) return [`${ledger.client} read ${name}, which was never committed`]
    const isLost = commits && outcome === 'ok' && visible.length < partitions.length && ledger.stuck.length === 0
    return isLost ? [`${ledger.client} does not read ${name}, which was committed`] : []
  }),
)

const transactionsAreAtomic = defineChecker('T3', (transactions, ledger) =>
  transactions.flatMap((transaction) => {
    const visible = visiblePartitions(transaction, ledger)
    if (visible.length === 0 || visible.length === transaction.partitions.length || ledger.stuck.length > 0) return []
    return [`${ledger.client} reads ${transactionName(transaction)} only in the partitions ${visible.join()}`]
  }),
)

const eventuallyEnds = defineChecker('T10', (_, { client, stuck }) =>
  stuck.map((partition) => `${client} cannot read partition ${partition} to its end: a transaction stays open`),
)

const commitsAreDelivered = defineChecker('T6', (_, { undelivered }) =>
  undelivered.map((teller) => `the last decision about a transaction of ${teller} does not reach all partitions`),
)

const deliveredOnceInOrder = defineChecker('T11', (transactions, { client, read }) =>
  read.flatMap((names, partition) => {
    const expected = transactions.map(transactionName).filter((name) => names.includes(name))
    const tellers = new Set(transactions.map((transaction) => transaction.client))
    return [...tellers].flatMap((teller) => {
      const isOwn = (name: string): boolean => name.startsWith(`${teller} `)
      const [visible, sent] = [names.filter(isOwn).join(), expected.filter(isOwn).join()]
      return visible === sent ? [] : [`${client} reads ${visible} in partition ${partition}, and ${sent} was sent`]
    })
  }),
)

const offsetsCommitAtomically = defineChecker('T13', (transactions, ledger) =>
  [...ledger.offsets].flatMap(([teller, offset]) => {
    const own = transactions.filter(({ client, partitions }) => client === teller && partitions.length > 0)
    const last = own.findLast((transaction) => visiblePartitions(transaction, ledger).length > 0)?.number ?? -1
    // Nobody can see whether a transaction without records was committed.
    const isSilent = transactions.some(
      ({ client, partitions, number, commits }) =>
        client === teller && partitions.length === 0 && number === offset && number > last && commits,
    )
    if (offset === last || isSilent || ledger.stuck.length > 0) return []
    return [`the group of ${teller} has the offset ${offset}, but its last committed transaction is ${last}`]
  }),
)

const recordsMoveExactlyOnce: Checker = {
  name: 'moved-exactly-once',
  check: (history) =>
    history.of('moves').flatMap(({ sent, attempted, moved }) => {
      const missing = [...sent].filter((record) => !moved.includes(record))
      const doubled = moved.filter((record, index) => moved.indexOf(record) !== index)
      const invented = moved.filter((record) => !attempted.has(record))
      return [
        ...missing.map((record) => `record ${record} was not moved`),
        ...doubled.map((record) => `record ${record} was moved twice`),
        ...invented.map((record) => `record ${record} was moved, but was never sent`),
      ]
    }),
}

export const TRANSACTION_CHECKERS: readonly Checker[] = [
  endsAsDecided,
  transactionsAreAtomic,
  eventuallyEnds,
  commitsAreDelivered,
  deliveredOnceInOrder,
  offsetsCommitAtomically,
  recordsMoveExactlyOnce,
]
