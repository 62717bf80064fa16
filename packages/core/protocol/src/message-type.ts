/** The interface of each generated message type, and functions to read and write a whole message. */

import { assert } from '@ottla/base'
import { ProtocolError } from './bytes/protocol-error.ts'
import { Reader } from './bytes/reader.ts'
import type { UnknownTag } from './bytes/unknown-tags.ts'
import { Writer } from './bytes/writer.ts'
import type { MessageKind } from './table/schema.ts'

export interface MessageType<T> {
  readonly name: string
  readonly kind: MessageKind
  /** The API key of requests and responses, the record key of records, else -1. */
  readonly key: number
  readonly minVersion: number
  readonly maxVersion: number
  /** The first flexible version. `Infinity` if there is none. */
  readonly flexibleSince: number
  /** True if the last version is only available when unstable versions are enabled. */
  readonly latestUnstable: boolean
  create(init?: Partial<T>): T
  /** Reads one message at the reader's position. Bytes after it are not read. The version must be in range. */
  read(reader: Reader, version: number): T
  write(writer: Writer, message: T, version: number): void
}

/** A request with the type of its response. */
export interface RequestType<Q, R> extends MessageType<Q> {
  readonly response: MessageType<R>
}

export type AnyMessageType = MessageType<object>

/** Ignores extra bytes after the message, like Kafka. Throws ProtocolError. */
export function decodeMessage<T>(type: MessageType<T>, bytes: Buffer, version: number): T {
  checkVersion(type, version)
  return type.read(new Reader(bytes), version)
}

/** Writes a message without header or frame. Throws ProtocolError if the version does not support a value. */
export function encodeMessage<T>(type: MessageType<T>, message: T, version: number): Buffer {
  checkVersion(type, version)
  const writer = new Writer()
  type.write(writer, message, version)
  return writer.toBuffer()
}

export type Versioned = Pick<AnyMessageType, 'name' | 'minVersion' | 'maxVersion'>

export function isVersionOf(type: Versioned, version: number): boolean {
  return Number.isInteger(version) && version >= type.minVersion && version <= type.maxVersion
}

export function checkVersion(type: Versioned, version: number): void {
  if (!isVersionOf(type, version)) {
    throw new ProtocolError(`${type.name} supports versions ${type.minVersion}-${type.maxVersion}, not ${version}`)
  }
}

/** For generated code: writes the tagged fields of a struct that has no known ones. */
export function writeUnknownTags(writer: Writer, tags: readonly UnknownTag[] | null): void {
  if (tags === null) {
    writer.uvarint(0)
    return
  }
  writer.uvarint(tags.length)
  const written = writer.unknownTags(tags, 0, Number.POSITIVE_INFINITY)
  assert(written === tags.length, 'every unknown tag is written')
}

/** For generated code: reads the tagged fields of a struct that has no known ones in this version. */
export function readUnknownTags(reader: Reader): UnknownTag[] | null {
  let tags: UnknownTag[] | null = null
  for (let left = reader.tagCount(); left > 0; left--) {
    const tag = reader.uvarint()
    tags = reader.unknownTag(tags, tag, reader.tagEnd())
  }
  return tags
}

/** For generated code: throws if there are tagged fields but the version does not support them. */
export function refuseTags(tags: readonly UnknownTag[] | null, struct: string, version: number): void {
  if (tags !== null && tags.length > 0) {
    throw new ProtocolError(`${struct} has tagged fields, which version ${version} does not support`)
  }
}
