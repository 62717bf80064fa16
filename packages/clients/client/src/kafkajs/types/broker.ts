/**
 * KafkaJS declares these types for its own connections to single brokers. No function of this client returns such an
 * object, but programs can name the types.
 */
import type { CompressionTypes } from '../constants.ts'
import type { ListPartitionReassignmentsResponse, PartitionReassignment } from './admin.ts'
import type { BrokerMetadata } from './assigner.ts'
import type { TopicOffsets, TopicPartitions } from './offsets.ts'
import type { Message } from './producer.ts'

// biome-ignore lint/suspicious/noExplicitAny: KafkaJS gives these responses no type
type Response = Promise<any>
type ByTopic<P> = { topic: string; partitions: (P & { partition: number })[] }[]

export type ApiVersions = Record<number, { minVersion: number; maxVersion: number }>

export interface CoordinatorMetadata {
  errorCode: number
  coordinator: { nodeId: number; host: string; port: number }
}

export interface ConsumerGroup {
  groupId: string
  generationId: number
  memberId: string
  coordinator: Broker
}

interface FetchRequest
  extends Partial<Record<'replicaId' | 'isolationLevel' | 'maxWaitTime' | 'minBytes' | 'maxBytes', number>> {
  topics: ByTopic<{ fetchOffset: string; maxBytes: number }>
  rackId?: string
}

interface ProduceRequest extends Partial<Record<'producerId' | 'producerEpoch' | 'acks' | 'timeout', number>> {
  topicData: ByTopic<{ firstSequence?: number; messages: Message[] }>
  transactionalId?: string
  compression?: CompressionTypes
}

interface OffsetsRequest {
  groupId: string
  topics: TopicOffsets[]
}

export interface Broker {
  connect(): Promise<void>
  disconnect(): Promise<void>
  isConnected(): boolean
  apiVersions(): Promise<ApiVersions>
  metadata(topics: string[]): Promise<BrokerMetadata>
  produce(request: ProduceRequest): Response
  fetch(request: FetchRequest): Response
  describeGroups(request: { groupIds: string[] }): Response
  offsetCommit(
    request: OffsetsRequest & { groupGenerationId: number; memberId: string; retentionTime?: number },
  ): Response
  offsetFetch(request: OffsetsRequest): Promise<{ responses: TopicOffsets[] }>
  alterPartitionReassignments(request: { topics: PartitionReassignment[]; timeout?: number }): Response
  listPartitionReassignments(request: {
    topics?: TopicPartitions[]
    timeout?: number
  }): Promise<ListPartitionReassignmentsResponse>
}
