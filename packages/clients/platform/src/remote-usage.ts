/** The remote storage usage of tiered topics. No API exposes it, so this replays `__remote_log_metadata`. */

import type { Uuid } from '@ottla/base'
import { REMOTE_LOG_METADATA_TOPIC } from '@ottla/base/system-topics'
import { type AdminCallOptions, type Kafka, KafkaError } from '@ottla/client'
import { TopicReader } from '@ottla/client/internal'
import { decodeRemoteLogRecord, type RemoteLogRecord } from '@ottla/protocol'

const COPY_SEGMENT_STARTED = 0
const COPY_SEGMENT_FINISHED = 1

export interface RemotePartition {
  readonly remoteBytes: number
  /** How many offsets are not in the store. This includes the active segment, which is uploaded when it is closed. */
  readonly uploadLag: number
  /** When the leader began trying to upload the next segment, in ms since the epoch. null if idle. */
  readonly uploadingSinceMs: number | null
}

interface Segment {
  readonly size: number
  readonly nextOffset: number
  isFinished: boolean
}

interface Uploads {
  readonly segments: Map<Uuid, Segment>
  /** The first upload attempt since the last successful one. */
  attempt: { readonly atMs: number; readonly nextOffset: number } | null
}

export class RemoteUsage {
  readonly #reader: TopicReader
  readonly #partitions = new Map<string, Uploads>()

  constructor(kafka: Kafka) {
    this.#reader = new TopicReader(kafka.engine, {
      topic: REMOTE_LOG_METADATA_TOPIC,
      apply: ({ value }) => this.#replay(decodeRemoteLogRecord(value!)),
      reset: () => this.#partitions.clear(),
    })
  }

  /** Replays new metadata records. Resolves to false if the user may not read the topic. Throws KafkaError. */
  async refresh(options: AdminCallOptions = {}): Promise<boolean> {
    try {
      await this.#reader.catchUpIfExists(options)
      return true
    } catch (error) {
      if (error instanceof KafkaError && error.code === 'TOPIC_AUTHORIZATION_FAILED') return false
      throw error
    }
  }

  /** `start` and `end` are the offsets of the partition. */
  of(topicId: Uuid, partition: number, start: number, end: number): RemotePartition {
    const { segments, attempt } = this.#partitions.get(`${topicId}/${partition}`) ?? {}
    let remoteBytes = 0
    let uploaded = start
    for (const { size, nextOffset, isFinished } of segments?.values() ?? []) {
      if (!isFinished) continue
      remoteBytes += size
      uploaded = Math.max(uploaded, nextOffset)
    }
    const uploadingSinceMs = attempt != null && attempt.nextOffset > uploaded ? attempt.atMs : null
    return { remoteBytes, uploadLag: Math.max(0, end - uploaded), uploadingSinceMs }
  }

  #replay({ type, record }: RemoteLogRecord): void {
    if (type !== 'RemoteLogSegmentMetadataRecord' && type !== 'RemoteLogSegmentMetadataUpdateRecord') return
    const { id, topicIdPartition } = record.remoteLogSegmentId
    const key = `${topicIdPartition.id}/${topicIdPartition.partition}`
    const uploads = this.#partitions.get(key) ?? { segments: new Map<Uuid, Segment>(), attempt: null }
    this.#partitions.set(key, uploads)
    if (type === 'RemoteLogSegmentMetadataRecord' && record.remoteLogSegmentState === COPY_SEGMENT_STARTED) {
      const nextOffset = Number(record.endOffset) + 1
      if (!uploads.segments.has(id)) {
        uploads.segments.set(id, { size: record.segmentSizeInBytes, nextOffset, isFinished: false })
      }
      uploads.attempt = { atMs: uploads.attempt?.atMs ?? Number(record.eventTimestampMs), nextOffset }
    } else if (record.remoteLogSegmentState === COPY_SEGMENT_FINISHED && uploads.segments.has(id)) {
      uploads.segments.get(id)!.isFinished = true
      uploads.attempt = null
    } else {
      uploads.segments.delete(id)
    }
  }
}
