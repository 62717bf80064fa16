/**
 * Records of `__consumer_offsets`. A key begins with an int16 type, and a value with the int16 version of its schema.
 * Offsets (types 0 and 1) and classic groups (type 2) have their own form here. All other types belong to consumer,
 * share and streams groups.
 */

import {
  createGroupMetadataKey,
  createGroupMetadataValue,
  createGroupMetadataValueMemberMetadata,
  createOffsetCommitKey,
  createOffsetCommitValue,
  decodeGroupRecord,
  decodeMessage,
  encodeGroupRecord,
  encodeMessage,
  GroupMetadataKeyType,
  type GroupMetadataValue,
  GroupMetadataValueType,
  OffsetCommitKeyType,
  type OffsetCommitValue,
  OffsetCommitValueType,
} from '@ottla/protocol'
import { type RecordCodec } from '../coordinator.ts'
import type { ClassicGroup } from './classic/group.ts'
import { EMPTY_BYTES } from './classic/member.ts'
import type { ConsumerRecord } from './consumer/consumer-records.ts'
import type { ShareGroupRecord as ShareRecord } from './share/share-records.ts'
import type { StreamsRecord } from './streams/streams-records.ts'

export type GroupRecord =
  OffsetRecord | ClassicGroupRecord | ConsumerGroupRecord | ShareGroupRecord | StreamsGroupRecord

/** A committed offset. A null value deletes it. */
export interface OffsetRecord {
  readonly kind: 'offset'
  readonly group: string
  readonly topic: string
  readonly partition: number
  readonly value: OffsetCommitValue | null
}

/** A generation of a classic group. A null value deletes the group. */
export interface ClassicGroupRecord {
  readonly kind: 'classic'
  readonly group: string
  readonly value: GroupMetadataValue | null
}

/** A record of a consumer group (KIP-848). */
export interface ConsumerGroupRecord {
  readonly kind: 'consumer'
  readonly group: string
  readonly record: ConsumerRecord
}

/** A record of a share group (KIP-932). */
export interface ShareGroupRecord {
  readonly kind: 'share'
  readonly group: string
  readonly record: ShareRecord
}

/** A record of a streams group (KIP-1071). */
export interface StreamsGroupRecord {
  readonly kind: 'streams'
  readonly group: string
  readonly record: StreamsRecord
}

const LEGACY_OFFSET_COMMIT = 0
const OFFSET_COMMIT = 1
const GROUP_METADATA = 2

/** All broker versions can read this version of the group metadata. */
const GROUP_METADATA_VALUE_VERSION = 3
const OFFSET_COMMIT_VALUE_VERSION = 4
/** The only version with an expiry time. For old clients that send a retention. */
const OFFSET_COMMIT_VALUE_VERSION_WITH_EXPIRY = 1

/** The `expireTimestamp` of an offset that uses the broker's retention. */
export const NO_EXPIRY = -1

/** Converts the records of a shard to key and value, and back. */
export const groupRecordCodec: RecordCodec<GroupRecord> = { encode, decode, describe: ({ group }) => `group ${group}` }

function encode(record: GroupRecord): { readonly key: Buffer; readonly value: Buffer | null } {
  switch (record.kind) {
    case 'offset': {
      const { group, topic, partition, value } = record
      const key = encodeMessage(OffsetCommitKeyType, createOffsetCommitKey({ group, topic, partition }), 0)
      return { key: prefixVersion(OFFSET_COMMIT, key), value: value === null ? null : encodeOffset(value) }
    }
    case 'classic': {
      const key = encodeMessage(GroupMetadataKeyType, createGroupMetadataKey({ group: record.group }), 0)
      const value =
        record.value === null ? null : encodeMessage(GroupMetadataValueType, record.value, GROUP_METADATA_VALUE_VERSION)
      return {
        key: prefixVersion(GROUP_METADATA, key),
        value: value === null ? null : prefixVersion(GROUP_METADATA_VALUE_VERSION, value),
      }
    }
    case 'consumer':
    case 'share':
    case 'streams':
      return encodeGroupRecord(record.record)
  }
}

function encodeOffset(value: OffsetCommitValue): Buffer {
  const version =
    Number(value.expireTimestamp) === NO_EXPIRY ? OFFSET_COMMIT_VALUE_VERSION : OFFSET_COMMIT_VALUE_VERSION_WITH_EXPIRY
  return prefixVersion(version, encodeMessage(OffsetCommitValueType, value, version))
}

/**
 * Returns null for unknown record types, which are ignored. The result has no references to the input buffers. Throws
 * ProtocolError if the bytes do not match their type.
 */
function decode(key: Buffer | null, value: Buffer | null): GroupRecord | null {
  if (key === null || key.length < 2 || (value !== null && value.length < 2)) return null
  const type = key.readInt16BE(0)
  if (type === LEGACY_OFFSET_COMMIT || type === OFFSET_COMMIT) {
    const { group, topic, partition } = decodeMessage(OffsetCommitKeyType, key.subarray(2), 0)
    const decoded =
      value === null ? null : decodeMessage(OffsetCommitValueType, value.subarray(2), value.readInt16BE(0))
    return { kind: 'offset', group, topic, partition, value: decoded }
  }
  if (type === GROUP_METADATA) {
    const { group } = decodeMessage(GroupMetadataKeyType, key.subarray(2), 0)
    if (value === null) return { kind: 'classic', group, value: null }
    const copy = Buffer.from(value)
    return {
      kind: 'classic',
      group,
      value: decodeMessage(GroupMetadataValueType, copy.subarray(2), copy.readInt16BE(0)),
    }
  }
  const record = decodeGroupRecord(key, value === null ? null : Buffer.from(value)) as
    | ConsumerRecord
    | ShareRecord
    | StreamsRecord
    | null
  if (record === null) return null
  const kinds = ['consumer', 'share', 'streams'] as const
  const kind = kinds.find((candidate) => record.type.toLowerCase().startsWith(candidate))
  return { kind, group: record.key.groupId, record } as GroupRecord
}

export function consumerRecords(records: readonly ConsumerRecord[]): ConsumerGroupRecord[] {
  return records.map((record) => ({ kind: 'consumer', group: record.key.groupId, record }))
}

export function shareRecords(records: readonly ShareRecord[]): ShareGroupRecord[] {
  return records.map((record) => ({ kind: 'share', group: record.key.groupId, record }))
}

export function streamsRecords(records: readonly StreamsRecord[]): StreamsGroupRecord[] {
  return records.map((record) => ({ kind: 'streams', group: record.key.groupId, record }))
}

function prefixVersion(version: number, message: Buffer): Buffer {
  const bytes = Buffer.allocUnsafe(message.length + 2)
  bytes.writeInt16BE(version, 0)
  message.copy(bytes, 2)
  return bytes
}

export function offsetTombstone(group: string, topic: string, partition: number): OffsetRecord {
  return { kind: 'offset', group, topic, partition, value: null }
}

export function offsetRecord(
  group: string,
  topic: string,
  partition: number,
  value: Partial<OffsetCommitValue>,
): OffsetRecord {
  return { kind: 'offset', group, topic, partition, value: createOffsetCommitValue(value) }
}

export function classicGroupTombstone(group: string): ClassicGroupRecord {
  return { kind: 'classic', group, value: null }
}

/**
 * The record of a group with its current generation. `assignments` are by member id. Members without an assignment get
 * empty bytes. A group without members keeps its protocol type, because it still owns offsets.
 */
export function classicGroupRecord(group: ClassicGroup, assignments: ReadonlyMap<string, Buffer>): ClassicGroupRecord {
  return {
    kind: 'classic',
    group: group.groupId,
    value: createGroupMetadataValue({
      protocolType: group.protocolType ?? '',
      generation: group.generation,
      protocol: group.protocolName,
      leader: group.leaderId,
      currentStateTimestamp: group.stateTimestamp,
      members: [...group.members].map((member) =>
        createGroupMetadataValueMemberMetadata({
          memberId: member.memberId,
          groupInstanceId: member.groupInstanceId,
          clientId: member.clientId,
          clientHost: member.clientHost,
          rebalanceTimeout: member.rebalanceTimeoutMs,
          sessionTimeout: member.sessionTimeoutMs,
          subscription: member.metadataOf(group.protocolName) ?? EMPTY_BYTES,
          assignment: assignments.get(member.memberId) ?? EMPTY_BYTES,
        }),
      ),
    }),
  }
}

/** The record of a new group without a generation. */
export function newClassicGroupRecord(group: ClassicGroup): ClassicGroupRecord {
  return {
    kind: 'classic',
    group: group.groupId,
    value: createGroupMetadataValue({
      protocolType: '',
      generation: 0,
      protocol: null,
      leader: null,
      currentStateTimestamp: group.stateTimestamp,
      members: [],
    }),
  }
}
