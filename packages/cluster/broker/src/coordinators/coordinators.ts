/**
 * The coordinators of this broker. Each one stores its state in an internal topic. When this broker becomes the leader
 * of a partition of that topic, the coordinator gets the partition as a `ReplicatedLog`. The coordinator is also
 * notified when the leadership ends.
 *
 * A new coordinator needs one line here: `register`.
 */

import type { Logger } from '@ottla/base'
import { GROUP_TOPIC, SHARE_STATE_TOPIC, TRANSACTION_TOPIC } from '@ottla/base/system-topics'
import type { Coordinator, GroupCoordinator, ShareCoordinator, TransactionCoordinator } from '@ottla/coordinator'
import type { BrokerConfig, MetadataDelta, MetadataImage } from '@ottla/metadata'
import { type CompressionCodec } from '@ottla/protocol'
import type { Partition } from '../replication/partition.ts'
import type { LeadershipListener } from '../replication/replica-manager.ts'
import { compressionOf } from './configs.ts'
import { CoordinatorLog } from './coordinator-log.ts'
import type { MemberEvictor } from './member-evictor.ts'

interface RegisteredCoordinator {
  readonly coordinator: Pick<Coordinator<never>, 'onResignation' | 'onMetadataUpdate' | 'close'>
  /** Creates the log of a partition and gives it to the coordinator. */
  readonly elect: (partition: Partition) => { close(): void }
}

export class Coordinators implements LeadershipListener {
  readonly groups: GroupCoordinator
  readonly transactions: TransactionCoordinator
  readonly shares: ShareCoordinator
  readonly evictor: MemberEvictor
  readonly #logger: Logger
  readonly #byTopic = new Map<string, RegisteredCoordinator>()
  /** The logs of all partitions of internal topics that this broker leads. */
  readonly #logs = new Map<Partition, { close(): void }>()

  constructor(
    groups: GroupCoordinator,
    transactions: TransactionCoordinator,
    shares: ShareCoordinator,
    evictor: MemberEvictor,
    { logger, config }: { readonly logger: Logger; readonly config: BrokerConfig },
  ) {
    this.evictor = evictor
    this.groups = groups
    this.transactions = transactions
    this.shares = shares
    this.#logger = logger
    this.register(GROUP_TOPIC, groups, compressionOf(config, 'offsets.topic.compression.codec'))
    this.register(TRANSACTION_TOPIC, transactions)
    this.register(SHARE_STATE_TOPIC, shares, compressionOf(config, 'share.coordinator.state.topic.compression.codec'))
  }

  /** Call this before the first image is applied, because past elections are not replayed. */
  register<R>(topic: string, coordinator: Coordinator<R>, compression?: CompressionCodec): void {
    this.#byTopic.set(topic, {
      coordinator,
      elect: (partition) => {
        const log = new CoordinatorLog(partition, coordinator.codec, compression)
        coordinator.onElection(partition.index, log, partition.leaderEpoch).catch((error: unknown) => {
          this.#logger.log('error', 'failed to start a coordinator for its partition', {
            partition: `${topic}-${partition.index}`,
            error,
          })
        })
        return log
      },
    })
  }

  elected(partition: Partition): void {
    const registered = this.#byTopic.get(partition.topic)
    if (registered !== undefined) this.#logs.set(partition, registered.elect(partition))
  }

  resigned(partition: Partition): void {
    const log = this.#logs.get(partition)
    if (log === undefined) return
    this.#logs.delete(partition)
    this.#byTopic.get(partition.topic)!.coordinator.onResignation(partition.index)
    log.close()
  }

  onMetadataUpdate(delta: Pick<MetadataDelta, 'topics'>, image: MetadataImage): void {
    for (const { coordinator } of this.#byTopic.values()) coordinator.onMetadataUpdate(delta, image)
  }

  /** Completes all pending requests. */
  close(): void {
    for (const { coordinator } of this.#byTopic.values()) coordinator.close()
  }
}
