/** Records of `__transaction_state`, in Apache Kafka's format. */
import {
  createTransactionLogValue,
  createTransactionLogValuePartitionsSchema,
  decodeTransactionRecord,
  encodeTransactionRecord,
  type TransactionLogValue,
} from '@ottla/protocol'
import type { RecordCodec } from '../coordinator.ts'
import { TRANSACTION_STATUSES, type Transaction } from './transaction.ts'

/** An int16 that Apache Kafka skips. Its own field for this value (KAFKA-20357) is not part of Kafka 4.4. */
const LAST_PRODUCER_EPOCH_TAG = 20_350

/** A null value deletes the transactional id. */
export interface TransactionStateRecord {
  readonly transactionalId: string
  readonly value: Transaction | null
}

/**
 * Declares that the log may lack records before this one. No producer can have an empty id, so Apache Kafka reads it as
 * a tombstone without effect.
 */
export const STATE_LOSS_RECORD: TransactionStateRecord = { transactionalId: '', value: null }

/**
 * `transactionVersion` is the finalized level of `transaction.version`. With level 0, older brokers must be able to
 * read the records.
 */
export function transactionRecordCodec(transactionVersion: () => number): RecordCodec<TransactionStateRecord> {
  return {
    describe: ({ transactionalId }) => `transactional id ${transactionalId}`,
    encode: ({ transactionalId, value }) => {
      const version = transactionVersion() > 0 ? 1 : 0
      return encodeTransactionRecord({
        type: 'TransactionLog',
        key: { transactionalId },
        version,
        value: value === null ? null : toLogValue(value, version),
      })
    },
    decode: (key, value) => {
      const record = key === null ? null : decodeTransactionRecord(key, value)
      if (record === null) return null
      const { transactionalId } = record.key
      return { transactionalId, value: record.value === null ? null : fromLogValue(record.value) }
    },
  }
}

function toLogValue(transaction: Transaction, version: number): TransactionLogValue {
  const { status, partitions } = transaction
  return createTransactionLogValue({
    producerId: transaction.producerId,
    producerEpoch: transaction.producerEpoch,
    transactionTimeoutMs: transaction.timeoutMs,
    transactionStatus: TRANSACTION_STATUSES.indexOf(status),
    transactionPartitions:
      status === 'Empty'
        ? null
        : Array.from(partitions, ([topic, partitionIds]) =>
            createTransactionLogValuePartitionsSchema({ topic, partitionIds: [...partitionIds] }),
          ),
    transactionLastUpdateTimestampMs: transaction.lastUpdateMs,
    transactionStartTimestampMs: transaction.startMs,
    ...(version === 0
      ? {}
      : {
          previousProducerId: transaction.previousProducerId,
          nextProducerId: transaction.nextProducerId,
          clientTransactionVersion: transaction.clientVersion,
          unknownTags: lastProducerEpochTags(transaction),
        }),
  })
}

function lastProducerEpochTags({ lastProducerEpoch }: Transaction): TransactionLogValue['unknownTags'] {
  if (lastProducerEpoch < 0) return null
  const data = Buffer.alloc(2)
  data.writeInt16BE(lastProducerEpoch)
  return [{ tag: LAST_PRODUCER_EPOCH_TAG, data }]
}

function fromLogValue(value: TransactionLogValue): Transaction {
  const status = TRANSACTION_STATUSES[value.transactionStatus]
  if (status === undefined) {
    throw new Error(`cannot load the transaction log: unknown transaction status ${value.transactionStatus}`)
  }
  return {
    status,
    producerId: value.producerId,
    producerEpoch: value.producerEpoch,
    previousProducerId: value.previousProducerId,
    nextProducerId: value.nextProducerId,
    lastProducerEpoch: value.unknownTags?.find(({ tag }) => tag === LAST_PRODUCER_EPOCH_TAG)?.data.readInt16BE() ?? -1,
    timeoutMs: value.transactionTimeoutMs,
    partitions: new Map(value.transactionPartitions?.map(({ topic, partitionIds }) => [topic, partitionIds])),
    startMs: value.transactionStartTimestampMs,
    lastUpdateMs: value.transactionLastUpdateTimestampMs,
    clientVersion: value.clientTransactionVersion,
  }
}
