/**
 * After an unclean election, a partition is marked as recovering until its leader reports that its log is valid
 * (KIP-704). Here the log is always valid when the broker becomes leader, because opening it has already checked all
 * unflushed data.
 */
import { TRANSACTION_TOPIC } from '@ottla/base/system-topics'
import type { LocalPartition, MetadataDelta, MetadataPublisher } from '@ottla/metadata'
import {
  AlterPartitionRequestType,
  type AlterPartitionResponse,
  createAlterPartitionRequest,
  createAlterPartitionRequestBrokerState,
  createAlterPartitionRequestPartitionData,
  createAlterPartitionRequestTopicData,
  ErrorCode,
} from '@ottla/protocol'
import type { Broker } from '../broker.ts'
import { ControllerReport, type Reporter } from './controller-report.ts'

const RECOVERED = 0
const RECOVERING = 1

type Dependencies = Reporter & Pick<Broker, 'id' | 'controller' | 'replicas' | 'stateLossGuard'>

export class RecoveredPartitions implements MetadataPublisher {
  readonly name = 'recovered-partitions'
  readonly #broker: Dependencies
  readonly #report: ControllerReport

  constructor(broker: Dependencies) {
    this.#broker = broker
    this.#report = new ControllerReport({
      broker,
      subject: 'recovered partitions',
      send: (partitions) => this.#send(partitions),
    })
  }

  onMetadataUpdate(delta: MetadataDelta): void {
    if (delta.topics === null) return
    const { leaders } = delta.topics.localChanges(this.#broker.id)
    const recovering = leaders.filter(({ registration }) => registration.leaderRecoveryState === RECOVERING)
    void this.#report.report(recovering.filter(({ topic }) => topic !== TRANSACTION_TOPIC))
    for (const local of recovering) {
      if (local.topic === TRANSACTION_TOPIC) void this.#reportTransactionState(local)
    }
  }

  close(): void {
    this.#report.close()
  }

  /** Until the log records the loss, the recovering state is the only evidence that would survive a crash. */
  async #reportTransactionState(local: LocalPartition): Promise<void> {
    await this.#broker.whenIdle()
    const replica = this.#broker.replicas.get(local.topicId, local.partition)
    if (replica !== undefined) await this.#broker.stateLossGuard.whenRecorded(replica)
    await this.#report.report([local])
  }

  /** Omits partitions that have a new leader epoch, because that change starts its own report. */
  #send(partitions: readonly LocalPartition[]): Promise<AlterPartitionResponse> | null {
    const { replicas, controller } = this.#broker
    const stillLed = partitions.filter(({ topicId, partition, registration }) => {
      const local = replicas.get(topicId, partition)
      if (local?.leaderEpoch !== registration.leaderEpoch) return false
      return local.checkLeader(-1) === ErrorCode.NONE || local.awaitsRemoteLog
    })
    if (stillLed.length === 0) return null
    return controller.send(AlterPartitionRequestType, this.#request(stillLed))
  }

  #request(partitions: readonly LocalPartition[]): ReturnType<typeof createAlterPartitionRequest> {
    const { id: brokerId, brokerEpoch } = this.#broker
    const byTopic = new Map<string, ReturnType<typeof createAlterPartitionRequestPartitionData>[]>()
    for (const { topicId, partition: partitionIndex, registration } of partitions) {
      const list = byTopic.get(topicId) ?? []
      byTopic.set(topicId, list)
      list.push(
        createAlterPartitionRequestPartitionData({
          partitionIndex,
          leaderEpoch: registration.leaderEpoch,
          partitionEpoch: registration.partitionEpoch,
          newIsrWithEpochs: [createAlterPartitionRequestBrokerState({ brokerId, brokerEpoch })],
          leaderRecoveryState: RECOVERED,
        }),
      )
    }
    const topics = [...byTopic].map(([topicId, data]) =>
      createAlterPartitionRequestTopicData({ topicId, partitions: data }),
    )
    return createAlterPartitionRequest({ brokerId, brokerEpoch, topics })
  }
}
