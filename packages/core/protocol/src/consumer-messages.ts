/**
 * Subscriptions and assignments, which consumers with the classic protocol send inside JoinGroup and SyncGroup. They
 * begin with an int16 version. Later versions only add fields at the end, so a reader can use the newest version that
 * it knows.
 */
import { ProtocolError } from './bytes/protocol-error.ts'
import { Reader } from './bytes/reader.ts'
import { Writer } from './bytes/writer.ts'
import type { MessageType } from './message-type.ts'

/** `version` is capped at the highest supported version. */
export function encodeConsumerMessage<T>(type: MessageType<T>, message: T, version: number): Buffer {
  const writer = new Writer(128)
  const known = Math.min(version, type.maxVersion)
  writer.int16(known)
  type.write(writer, message, known)
  return writer.toBuffer()
}

/** Throws ProtocolError. */
export function decodeConsumerMessage<T>(type: MessageType<T>, bytes: Buffer): T {
  const reader = new Reader(bytes)
  const version = reader.int16()
  if (version < 0) throw new ProtocolError(`${type.name} has unsupported version ${version}`)
  return type.read(reader, Math.min(version, type.maxVersion))
}
