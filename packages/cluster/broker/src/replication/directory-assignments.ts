/**
 * A broker with several log directories chooses the directory of each new replica and reports it to the controller
 * (KIP-858). If a directory fails later, the controller knows which partitions are affected.
 */
import type { Uuid } from '@ottla/base'
import type { LogDir } from '@ottla/log'
import type { LocalPartition, MetadataDelta, MetadataImage, MetadataPublisher } from '@ottla/metadata'
import {
  AssignReplicasToDirsRequestType,
  type AssignReplicasToDirsResponse,
  createAssignReplicasToDirsRequest,
  createAssignReplicasToDirsRequestDirectoryData,
  createAssignReplicasToDirsRequestPartitionData,
  createAssignReplicasToDirsRequestTopicData,
} from '@ottla/protocol'
import type { Broker } from '../broker.ts'
import { ControllerReport, type Reporter } from './controller-report.ts'

/** 3.7-IV2: partition records contain directories. */
const DIRECTORY_ASSIGNMENTS = 17

type Uses = Reporter & Pick<Broker, 'id' | 'controller' | 'metadata' | 'replicas'>

export class DirectoryAssignments implements MetadataPublisher {
  readonly name = 'directory-assignments'
  readonly #broker: Uses
  readonly #idOf: (dir: LogDir) => Uuid
  readonly #report: ControllerReport

  constructor(broker: Uses, idOf: (dir: LogDir) => Uuid) {
    this.#broker = broker
    this.#idOf = idOf
    this.#report = new ControllerReport({
      broker,
      subject: 'the directories of replicas',
      send: (partitions) => this.#send(partitions),
    })
  }

  onMetadataUpdate(delta: MetadataDelta, image: MetadataImage): void {
    if (delta.topics === null || (image.features.metadataVersion ?? 0) < DIRECTORY_ASSIGNMENTS) return
    const { leaders, followers } = delta.topics.localChanges(this.#broker.id)
    void this.#report.tell([...leaders, ...followers])
  }

  /** Call it when a partition has moved to another directory. */
  moved({ topic: name, partition }: { readonly topic: string; readonly partition: number }): void {
    const topic = this.#broker.metadata.newest.topics.topic(name)
    const registration = topic?.partitions.get(partition)
    if (topic === undefined || registration === undefined) return
    void this.#report.tell([{ topic: name, topicId: topic.id, partition, registration }])
  }

  close(): void {
    this.#report.close()
  }

  #send(partitions: readonly LocalPartition[]): Promise<AssignReplicasToDirsResponse> | null {
    const byDirectory = new Map<Uuid, LocalPartition[]>()
    for (const local of partitions) {
      const directory = this.#misplaced(local)
      if (directory === null) continue
      const list = byDirectory.get(directory) ?? []
      byDirectory.set(directory, list)
      list.push(local)
    }
    return byDirectory.size === 0
      ? null
      : this.#broker.controller.send(AssignReplicasToDirsRequestType, this.#request(byDirectory))
  }

  /** Returns the directory to report, or null if the controller already knows it or the replica has no log. */
  #misplaced({ topic, partition, registration }: LocalPartition): Uuid | null {
    const dir = this.#broker.replicas.logs.dirOf(topic, partition)
    if (dir === null || !dir.online) return null
    const actual = this.#idOf(dir)
    return registration.directories[registration.replicas.indexOf(this.#broker.id)] === actual ? null : actual
  }

  #request(
    byDirectory: ReadonlyMap<Uuid, readonly LocalPartition[]>,
  ): ReturnType<typeof createAssignReplicasToDirsRequest> {
    const { id: brokerId, brokerEpoch } = this.#broker
    const directories = [...byDirectory].map(([id, partitions]) => {
      const byTopic = Map.groupBy(partitions, ({ topicId }) => topicId)
      const topics = [...byTopic].map(([topicId, list]) =>
        createAssignReplicasToDirsRequestTopicData({
          topicId,
          partitions: list.map(({ partition: partitionIndex }) =>
            createAssignReplicasToDirsRequestPartitionData({ partitionIndex }),
          ),
        }),
      )
      return createAssignReplicasToDirsRequestDirectoryData({ id, topics })
    })
    return createAssignReplicasToDirsRequest({ brokerId, brokerEpoch, directories })
  }
}
