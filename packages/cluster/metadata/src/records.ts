/** The version of each metadata record for each metadata.version. */
import { assert } from '@ottla/base'
import {
  type BrokerRegistrationChangeRecord,
  type MetadataRecord,
  type MetadataRecordName,
  type MetadataRecords,
  type MetadataVersion,
  metadataRecord,
  metadataVersions,
} from '@ottla/protocol'

/** The lowest metadata.version that a log may have: 3.3-IV3, the first release of KRaft for production. */
export const MINIMUM_METADATA_VERSION = 7

/** Looks up a metadata.version by level. Throws if the level is unknown. */
export function requireMetadataVersion(level: number): MetadataVersion {
  const row = metadataVersions.find((version) => version.level === level)
  if (row === undefined) throw new Error(`unknown metadata.version ${level}`)
  return row
}

/** Wraps a record with the record version that this metadata.version requires. */
export function versionedRecord<N extends MetadataRecordName>(
  type: N,
  record: MetadataRecords[N],
  metadataVersion: number,
): MetadataRecord {
  const version = recordVersion(type, record, metadataVersion)
  return metadataRecord(type, version, record)
}

function recordVersion(type: MetadataRecordName, record: object, metadataVersion: number): number {
  const level = requireMetadataVersion(metadataVersion)
  if (type === 'RegisterBrokerRecord') return requireVersion(level.registerBroker)
  if (type === 'PartitionRecord') return requireVersion(level.partition)
  if (type === 'PartitionChangeRecord') return requireVersion(level.partitionChange)
  if (type === 'BrokerRegistrationChangeRecord') return changeVersion(record as BrokerRegistrationChangeRecord)
  return 0
}

/** For records that exist in all metadata versions since the minimum. */
function requireVersion(version: number | null): number {
  assert(version !== null, 'the record exists at every metadata.version')
  return version
}

/** Kafka writes a change of a registration in the lowest record version that has all its fields. */
function changeVersion(record: BrokerRegistrationChangeRecord): number {
  if (record.cordonedLogDirs !== null) return 3
  if (record.logDirs.length > 0) return 2
  return record.inControlledShutdown === 0 ? 0 : 1
}
