/** Maps transaction coordinator errors to those that each client version expects. */
import type { ProducerIdentity } from '@ottla/coordinator'
import type { PartitionLog } from '@ottla/log'
import { ErrorCode } from '@ottla/protocol'

/**
 * The error for a write that its transaction's marker has overtaken. After a timeout it must be INVALID_PRODUCER_EPOCH,
 * because INVALID_TXN_STATE is fatal to Kafka Streams (KAFKA-19690).
 */
export function lateWriteError(log: PartitionLog | null, { producerId, producerEpoch }: ProducerIdentity): number {
  return log?.isProducerFenced(producerId, producerEpoch) === true
    ? ErrorCode.INVALID_PRODUCER_EPOCH
    : ErrorCode.INVALID_TXN_STATE
}

/** Old clients do not know PRODUCER_FENCED (KIP-588). */
export function fencedError(errorCode: number, supportsProducerFenced: boolean): number {
  return errorCode === ErrorCode.PRODUCER_FENCED && !supportsProducerFenced
    ? ErrorCode.INVALID_PRODUCER_EPOCH
    : errorCode
}

const PRODUCE_ABORTABLE_SINCE = 11
/**
 * First version of Produce whose clients expect CONCURRENT_TRANSACTIONS, because they do not add partitions themselves.
 */
const PRODUCE_CONCURRENT_SINCE = 12

/** Maps errors that are fatal to old producers to NOT_ENOUGH_REPLICAS, which they retry without a metadata refresh. */
export function produceError(errorCode: number, apiVersion: number): number {
  switch (errorCode) {
    case ErrorCode.PRODUCER_FENCED:
      return ErrorCode.INVALID_PRODUCER_EPOCH
    case ErrorCode.TRANSACTION_ABORTABLE:
      return apiVersion >= PRODUCE_ABORTABLE_SINCE ? errorCode : ErrorCode.INVALID_TXN_STATE
    case ErrorCode.CONCURRENT_TRANSACTIONS:
      return apiVersion >= PRODUCE_CONCURRENT_SINCE ? errorCode : ErrorCode.NOT_ENOUGH_REPLICAS
    case ErrorCode.NETWORK_EXCEPTION:
    case ErrorCode.COORDINATOR_LOAD_IN_PROGRESS:
    case ErrorCode.COORDINATOR_NOT_AVAILABLE:
    case ErrorCode.NOT_COORDINATOR:
      return ErrorCode.NOT_ENOUGH_REPLICAS
    // The coordinator has not learned of a new partition yet.
    case ErrorCode.UNKNOWN_TOPIC_OR_PARTITION:
    case ErrorCode.OPERATION_NOT_ATTEMPTED:
      return ErrorCode.NOT_ENOUGH_REPLICAS
    default:
      return errorCode
  }
}

const OFFSET_COMMIT_ABORTABLE_SINCE = 4

/**
 * For TxnOffsetCommit. COORDINATOR_LOAD_IN_PROGRESS makes a producer repeat the commit without looking for another
 * coordinator.
 */
export function txnOffsetCommitError(errorCode: number, apiVersion: number): number {
  switch (errorCode) {
    case ErrorCode.PRODUCER_FENCED:
      return ErrorCode.INVALID_PRODUCER_EPOCH
    case ErrorCode.TRANSACTION_ABORTABLE:
      return apiVersion >= OFFSET_COMMIT_ABORTABLE_SINCE ? errorCode : ErrorCode.INVALID_TXN_STATE
    case ErrorCode.CONCURRENT_TRANSACTIONS:
    case ErrorCode.NETWORK_EXCEPTION:
    case ErrorCode.COORDINATOR_NOT_AVAILABLE:
    case ErrorCode.NOT_COORDINATOR:
      return ErrorCode.COORDINATOR_LOAD_IN_PROGRESS
    default:
      return errorCode
  }
}
