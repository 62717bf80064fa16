/** The types for a custom assigner. They are the same as in KafkaJS 2.2.4. */
import type { Logger } from './client.ts'
import type { PartitionMetadata } from './producer.ts'

export type PartitionAssigner = (config: { cluster: Cluster; groupId: string; logger: Logger }) => Assigner

export interface Assigner {
  /** The name of the assigner. All members of a group need an assigner with the same name. */
  name: string
  version: number
  assign(group: { members: GroupMember[]; topics: string[] }): Promise<GroupMemberAssignment[]>
  protocol(subscription: { topics: string[] }): GroupState
}
export interface GroupMember {
  memberId: string
  memberMetadata: Buffer
}
export interface GroupMemberAssignment {
  memberId: string
  memberAssignment: Buffer
}
export interface GroupState {
  name: string
  metadata: Buffer
}

export interface Assignment {
  [topic: string]: number[]
}
export interface MemberMetadata {
  version: number
  topics: string[]
  userData: Buffer
}
export interface MemberAssignment {
  version: number
  assignment: Assignment
  userData: Buffer
}
export interface ISerializer<T> {
  encode(value: T): Buffer
  decode(buffer: Buffer): T | null
}

/** Information about the cluster. In KafkaJS, this object can also send requests to single brokers. Here it cannot. */
export interface Cluster {
  getNodeIds(): number[]
  metadata(): Promise<BrokerMetadata>
  isConnected(): boolean
  refreshMetadata(): Promise<void>
  refreshMetadataIfNecessary(): Promise<void>
  addTargetTopic(topic: string): Promise<void>
  addMultipleTargetTopics(topics: string[]): Promise<void>
  /** Returns an empty list for an unknown topic. Call `addTargetTopic` first. */
  findTopicPartitionMetadata(topic: string): PartitionMetadata[]
  /** Groups partitions by the id of their leader. */
  findLeaderForPartitions(topic: string, partitions: number[]): { [leader: string]: number[] }
}
export interface BrokerMetadata {
  brokers: { nodeId: number; host: string; port: number; rack?: string }[]
  topicMetadata: { topicErrorCode: number; topic: string; partitionMetadata: PartitionMetadata[] }[]
}
