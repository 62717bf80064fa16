/** The headers of requests and responses, and frames with their length. */

import type { Reader } from './bytes/reader.ts'
import type { Writer } from './bytes/writer.ts'
import { ApiKey, flexibleSince } from './generated/api-keys.ts'
import { type RequestHeader, RequestHeaderType } from './generated/headers/request-header.ts'
import { type ResponseHeader, ResponseHeaderType } from './generated/headers/response-header.ts'
import { checkVersion, type MessageType } from './message-type.ts'

/** 2 if this version of the API is flexible, else 1. Also works for unknown keys and versions. */
export function requestHeaderVersion(apiKey: number, apiVersion: number): number {
  return isFlexibleVersion(apiKey, apiVersion) ? 2 : 1
}

/**
 * 1 if this version of the API is flexible, else 0. Always 0 for ApiVersions (KIP-511), because every client must be
 * able to read it.
 */
export function responseHeaderVersion(apiKey: number, apiVersion: number): number {
  if (apiKey === ApiKey.ApiVersions) return 0
  return isFlexibleVersion(apiKey, apiVersion) ? 1 : 0
}

function isFlexibleVersion(apiKey: number, apiVersion: number): boolean {
  return apiVersion >= (flexibleSince[apiKey] ?? Number.POSITIVE_INFINITY)
}

/** The first fields of a request. They are the same in all versions and tell how to read the rest. */
export interface RequestPrelude {
  readonly apiKey: number
  readonly apiVersion: number
  readonly correlationId: number
}

/** Does not move the reader. Throws ProtocolError if there are fewer than 8 bytes. */
export function peekRequest(reader: Reader): RequestPrelude {
  const start = reader.position
  const prelude = { apiKey: reader.int16(), apiVersion: reader.int16(), correlationId: reader.int32() }
  reader.position = start
  return prelude
}

/**
 * Reads the header, whose format depends on the API key and version, and leaves the reader at the body. Unknown keys
 * use the non-flexible format.
 */
export function readRequestHeader(reader: Reader): RequestHeader {
  const { apiKey, apiVersion } = peekRequest(reader)
  return RequestHeaderType.read(reader, requestHeaderVersion(apiKey, apiVersion))
}

export function readResponseHeader(reader: Reader, apiKey: number, apiVersion: number): ResponseHeader {
  return ResponseHeaderType.read(reader, responseHeaderVersion(apiKey, apiVersion))
}

/** Writes the header of a response without tagged fields. */
export function writeResponseHeader(writer: Writer, apiKey: number, apiVersion: number, correlationId: number): void {
  writer.int32(correlationId)
  if (responseHeaderVersion(apiKey, apiVersion) === 1) writer.uvarint(0)
}

/** Writes the header of a request without tagged fields. */
export function writeRequestHeader(
  writer: Writer,
  apiKey: number,
  apiVersion: number,
  correlationId: number,
  clientId: string | null,
): void {
  writer.int16(apiKey)
  writer.int16(apiVersion)
  writer.int32(correlationId)
  writer.nullableString(clientId)
  if (requestHeaderVersion(apiKey, apiVersion) === 2) writer.uvarint(0)
}

/** Writes length, header and body. `type` is the type of the request. Large payloads are linked (`writer.chunks()`). */
export function writeRequestFrame<T>(
  writer: Writer,
  type: MessageType<T>,
  body: T,
  header: { readonly apiVersion: number; readonly correlationId: number; readonly clientId: string | null },
): void {
  checkVersion(type, header.apiVersion)
  writer.beginFrame()
  writeRequestHeader(writer, type.key, header.apiVersion, header.correlationId, header.clientId)
  type.write(writer, body, header.apiVersion)
  writer.endFrame()
}

/** Writes length, header and body. An ApiVersions response may have version 0 for any requested version (KIP-511). */
export function writeResponseFrame<T>(
  writer: Writer,
  type: MessageType<T>,
  body: T,
  apiVersion: number,
  correlationId: number,
): void {
  checkVersion(type, apiVersion)
  writer.beginFrame()
  writeResponseHeader(writer, type.key, apiVersion, correlationId)
  type.write(writer, body, apiVersion)
  writer.endFrame()
}
