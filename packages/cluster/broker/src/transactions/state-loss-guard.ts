/**
 * Keeps a transaction coordinator from trusting a log that has lost records. Before the coordinator loads such a log,
 * the leader appends `STATE_LOSS_RECORD`, which tells this coordinator and its successors to fence the producers.
 */
import { type Clock, type Logger, sleep } from '@ottla/base'
import { TRANSACTION_TOPIC } from '@ottla/base/system-topics'
import { STATE_LOSS_RECORD } from '@ottla/coordinator'
import { LEADER_RECOVERING } from '@ottla/metadata'
import { BatchBuilder, ErrorCode } from '@ottla/protocol'
import type { Coordinators } from '../coordinators/coordinators.ts'
import type { DataLossMonitor } from '../replication/data-loss-monitor.ts'
import type { Partition } from '../replication/partition.ts'
import type { ReplicaManager } from '../replication/replica-manager.ts'

const RETRY_BACKOFF_MS = 500
/** After a loss, the leader is the only in-sync replica, and every follower will copy the record. */
const ACKS_LEADER = 1

interface Dependencies {
  readonly clock: Clock
  readonly logger: Logger
  readonly replicas: ReplicaManager
  readonly dataLosses: DataLossMonitor
  readonly coordinators: Coordinators
}

/** Passes elections on to the coordinators. */
export class StateLossGuard {
  readonly #broker: Dependencies
  /** The elections that are held back. */
  readonly #pending = new WeakMap<Partition, Promise<void>>()

  constructor(broker: Dependencies) {
    this.#broker = broker
  }

  elected(partition: Partition): void {
    const { coordinators, logger } = this.#broker
    if (partition.topic !== TRANSACTION_TOPIC || !this.#mayLackRecords(partition)) {
      coordinators.elected(partition)
      return
    }
    const recording = this.#recordLoss(partition).catch((error: unknown) => {
      logger.log('error', 'failed to record a loss of transaction state', { partition: partition.name, error })
    })
    this.#pending.set(partition, recording)
  }

  /** Resolves when the partition's loss, if any, is recorded in its log, or when this leadership has ended. */
  async whenRecorded(partition: Partition): Promise<void> {
    await this.#pending.get(partition)
  }

  #mayLackRecords(partition: Partition): boolean {
    const { dataLosses, replicas } = this.#broker
    const { name, registration } = partition
    // The election can turn a suspected loss into a reported one.
    dataLosses.check(partition)
    const isUnclean = registration.leaderRecoveryState === LEADER_RECOVERING && registration.replicas.length > 1
    return isUnclean || replicas.logs.losses.needsFencing(name)
  }

  async #recordLoss(partition: Partition): Promise<void> {
    const { clock, coordinators, logger, replicas } = this.#broker
    const { leaderEpoch } = partition
    const isCurrent = (): boolean => partition.isLeader && partition.leaderEpoch === leaderEpoch
    while (isCurrent() && !(await this.#appendRecord(partition))) await sleep(clock, RETRY_BACKOFF_MS)
    if (!isCurrent()) return
    this.#pending.delete(partition)
    replicas.logs.losses.markFenced(partition.name)
    logger.log('warn', 'transaction state may have been lost; its producers are fenced and must restart', {
      partition: partition.name,
    })
    coordinators.elected(partition)
  }

  /** Resolves to true once the record is stored. */
  async #appendRecord(partition: Partition): Promise<boolean> {
    const { clock, coordinators, dataLosses } = this.#broker
    // Until the monitor runs, the leadership may be the one from before the restart.
    if (!dataLosses.isRunning || partition.checkLeader(partition.leaderEpoch) !== ErrorCode.NONE) return false
    const { key, value } = coordinators.transactions.codec.encode(STATE_LOSS_RECORD)
    const builder = new BatchBuilder({})
    builder.append(clock.now(), key, value)
    const result = partition.leaderRole!.append(builder.build(), 'coordinator', ACKS_LEADER, null)
    if (typeof result === 'number' || result.errorCode !== ErrorCode.NONE) return false
    return await new Promise((resolve) => {
      partition.whenAcknowledged(result.lastOffset, ACKS_LEADER, (errorCode) => resolve(errorCode === ErrorCode.NONE))
    })
  }
}
