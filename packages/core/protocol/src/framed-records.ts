/** Records that contain their own type and version: the values in __cluster_metadata and __remote_log_metadata. */

import { ProtocolError } from './bytes/protocol-error.ts'
import { Reader } from './bytes/reader.ts'
import { Writer } from './bytes/writer.ts'
import {
  type MetadataRecord,
  type MetadataRecordName,
  type MetadataRecords,
  metadataRecordTypes,
  metadataRecordTypesByKey,
} from './generated/metadata-records.ts'
import {
  type RemoteLogRecord,
  type RemoteLogRecordName,
  type RemoteLogRecords,
  remoteLogRecordTypes,
  remoteLogRecordTypesByKey,
} from './generated/remote-log-records.ts'
import { type AnyMessageType, checkVersion, type MessageType } from './message-type.ts'

/** The version of the frame around a record. Kafka has only this one. */
const FRAME_VERSION = 1
const MAX_RECORD_VERSION = 32767

/** Throws ProtocolError if the version does not support a value. */
export function encodeMetadataRecord(record: MetadataRecord): Buffer {
  const type: AnyMessageType = metadataRecordTypes[record.type]
  return encodeFramed(type, record.record, record.version)
}

/** Throws ProtocolError, also for unknown keys and versions. */
export function decodeMetadataRecord(value: Buffer): MetadataRecord {
  const { key, version, reader } = readFrame(value)
  const name = metadataRecordTypesByKey.get(key)
  if (name === undefined) throw new ProtocolError(`unknown metadata record type ${key}`)
  return metadataRecord(name, version, read(metadataRecordTypes[name], reader, version))
}

/** Combines a record with its name and version. */
export function metadataRecord<N extends MetadataRecordName>(
  type: N,
  version: number,
  record: MetadataRecords[N],
): MetadataRecord {
  // The compiler does not see that `type` and `record` match. The types of the parameters guarantee it.
  return { type, version, record } as unknown as MetadataRecord
}

export function encodeRemoteLogRecord(record: RemoteLogRecord): Buffer {
  const type: AnyMessageType = remoteLogRecordTypes[record.type]
  return encodeFramed(type, record.record, record.version)
}

export function decodeRemoteLogRecord(value: Buffer): RemoteLogRecord {
  const { key, version, reader } = readFrame(value)
  const name = remoteLogRecordTypesByKey.get(key)
  if (name === undefined) throw new ProtocolError(`unknown remote log record type ${key}`)
  const type: AnyMessageType = remoteLogRecordTypes[name]
  return remoteLogRecord(name, version, read(type, reader, version) as RemoteLogRecords[RemoteLogRecordName])
}

export function remoteLogRecord<N extends RemoteLogRecordName>(
  type: N,
  version: number,
  record: RemoteLogRecords[N],
): RemoteLogRecord {
  return { type, version, record } as unknown as RemoteLogRecord
}

function encodeFramed(type: AnyMessageType, record: object, version: number): Buffer {
  checkVersion(type, version)
  const writer = new Writer(256)
  writer.uvarint(FRAME_VERSION)
  writer.uvarint(type.key)
  writer.uvarint(version)
  type.write(writer, record, version)
  return writer.toBuffer()
}

function readFrame(value: Buffer): { key: number; version: number; reader: Reader } {
  const reader = new Reader(value)
  const frameVersion = reader.uvarint()
  if (frameVersion !== FRAME_VERSION) throw new ProtocolError(`unsupported record frame version ${frameVersion}`)
  const key = reader.uvarint()
  const version = reader.uvarint()
  if (version > MAX_RECORD_VERSION) throw new ProtocolError(`unsupported record version ${version}`)
  return { key, version, reader }
}

/** Like Kafka, reject extra bytes after the record: they would be lost when a snapshot is written. */
function read<T>(type: MessageType<T>, reader: Reader, version: number): T {
  checkVersion(type, version)
  const record = type.read(reader, version)
  if (reader.remaining > 0) throw new ProtocolError(`${reader.remaining} extra bytes after a ${type.name}`)
  return record
}
