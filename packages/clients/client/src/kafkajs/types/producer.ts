/** The types for producers and their records. They are the same as in KafkaJS 2.2.4. */
import type { CompressionTypes } from '../constants.ts'
import type {
  ConnectEvent,
  DisconnectEvent,
  Listening,
  RequestEvent,
  RequestQueueSizeEvent,
  RequestTimeoutEvent,
  RetryOptions,
} from './client.ts'
import type { Offsets } from './offsets.ts'

export interface ProducerConfig {
  createPartitioner?: ICustomPartitioner
  retry?: RetryOptions
  /** In ms. Default 300 000. */
  metadataMaxAge?: number
  /** Default true. */
  allowAutoTopicCreation?: boolean
  /** Default false. */
  idempotent?: boolean
  transactionalId?: string
  /** In ms. Default 60 000. */
  transactionTimeout?: number
  /** Has no effect. This client sends up to five requests at a time to each broker, and keeps the order of records. */
  maxInFlightRequests?: number
}

export interface Message {
  key?: Buffer | string | null
  /** null deletes the key from a compacted topic (a tombstone). */
  value: Buffer | string | null
  partition?: number
  headers?: IHeaders
  /** In ms since the epoch, as a string of digits. */
  timestamp?: string
}
export interface IHeaders {
  [key: string]: Buffer | string | (Buffer | string)[] | undefined
}

export type ICustomPartitioner = () => (args: PartitionerArgs) => number
export type DefaultPartitioner = ICustomPartitioner
export type LegacyPartitioner = ICustomPartitioner
export interface PartitionerArgs {
  topic: string
  partitionMetadata: PartitionMetadata[]
  message: Message
}
export interface PartitionMetadata {
  partitionErrorCode: number
  partitionId: number
  /** -1 if there is no leader. */
  leader: number
  replicas: number[]
  isr: number[]
  offlineReplicas?: number[]
}

export interface TopicMessages {
  topic: string
  messages: Message[]
}
interface SendOptions {
  /**
   * The replicas that must store the messages before the response. -1 (default): all in-sync replicas. 1: the leader.
   * 0: there is no response.
   */
  acks?: number
  /** In ms, for this call. */
  timeout?: number
  compression?: CompressionTypes
}
export interface ProducerRecord extends SendOptions, TopicMessages {}
export interface ProducerBatch extends SendOptions {
  topicMessages?: TopicMessages[]
}

/** The result for each partition that got messages. Numbers with 64 bits are strings. */
export interface RecordMetadata {
  topicName: string
  partition: number
  errorCode: number
  offset?: string
  timestamp?: string
  baseOffset?: string
  logAppendTime?: string
  logStartOffset?: string
}

export interface Sender {
  send(record: ProducerRecord): Promise<RecordMetadata[]>
  sendBatch(batch: ProducerBatch): Promise<RecordMetadata[]>
}

export interface ProducerEvents {
  CONNECT: 'producer.connect'
  DISCONNECT: 'producer.disconnect'
  REQUEST: 'producer.network.request'
  REQUEST_TIMEOUT: 'producer.network.request_timeout'
  REQUEST_QUEUE_SIZE: 'producer.network.request_queue_size'
}
interface ProducerPayloads {
  'producer.connect': ConnectEvent
  'producer.disconnect': DisconnectEvent
  'producer.network.request': RequestEvent
  'producer.network.request_timeout': RequestTimeoutEvent
  'producer.network.request_queue_size': RequestQueueSizeEvent
}

export interface Producer extends Sender, Listening<ProducerEvents, ProducerPayloads> {
  connect(): Promise<void>
  disconnect(): Promise<void>
  isIdempotent(): boolean
  transaction(): Promise<Transaction>
}

export interface Transaction extends Sender {
  sendOffsets(offsets: Offsets & { consumerGroupId: string }): Promise<void>
  commit(): Promise<void>
  abort(): Promise<void>
  isActive(): boolean
}
