/**
 * Builds an error response to any request from the API's schema. Clients expect an error per topic, partition or group,
 * so the response mirrors the request's arrays.
 */
import { ZERO_UUID } from '@ottla/base'
import type { ConnectionContext } from '@ottla/dispatch'
import type { RequestFrame } from '@ottla/net'
import {
  ApiKey,
  apiInfo,
  contains,
  EMPTY_BYTES,
  ErrorCode,
  errorInfo,
  type Field,
  messageSchema,
  type Struct,
  Writer,
  writeResponseFrame,
} from '@ottla/protocol'
import type { TestBroker } from '../test-broker.ts'
import { decodeRequest, type Message } from './requests.ts'

const ERROR_CODE_FIELD = /^(errorCode|partitionErrorCode)$/
/** The fields that identify an element of a response, and their other names in requests. */
const IDENTITY_FIELDS: Readonly<Record<string, string | null>> = {
  name: null,
  topic: null,
  topicName: null,
  topicId: null,
  index: null,
  partitionIndex: 'partition',
  partitionId: null,
  groupId: null,
  memberId: null,
  groupInstanceId: null,
  transactionalId: null,
  key: null,
  resourceType: null,
  resourceName: null,
  entity: null,
  user: 'name',
}
/** The only top-level errors of Fetch and Metadata responses. */
const TOP_LEVEL_ERRORS: ReadonlySet<number> = new Set([
  ErrorCode.FETCH_SESSION_ID_NOT_FOUND,
  ErrorCode.INVALID_FETCH_SESSION_EPOCH,
  ErrorCode.FETCH_SESSION_TOPIC_ID_ERROR,
  ErrorCode.REBOOTSTRAP_REQUIRED,
])

/** The encoded response, or null if the request expects none. */
export function errorFrame(
  frame: RequestFrame<ConnectionContext>,
  errorCode: number,
  { node }: TestBroker,
  running: readonly TestBroker[],
): readonly Uint8Array[] | null {
  const { apiKey, apiVersion, correlationId, connection } = frame
  const request = decodeRequest(frame)!
  if (apiKey === ApiKey.Produce && request['acks'] === 0) return null
  const isMetadata = apiKey === ApiKey.Metadata
  if (isMetadata) request['topics'] ??= node.metadataImage.topics.names().map((name) => ({ name }))
  const response = errorResponse(apiKey, apiVersion, request, errorCode)
  if (isMetadata) {
    const brokers = running.map((broker) => {
      return { nodeId: broker.id, ...broker.node.addresses.get(connection.listenerName), rack: null, unknownTags: null }
    })
    Object.assign(response, { brokers, clusterId: node.clusterId, controllerId: node.nodeId })
  }
  const writer = new Writer()
  writeResponseFrame(writer, apiInfo(apiKey)!.response!, response, apiVersion, correlationId)
  return writer.chunks()
}

export function errorResponse(apiKey: number, version: number, request: Message, errorCode: number): Message {
  const mirror = (struct: Struct, requested: unknown): Message => {
    const fields = struct.fields.filter((field) => contains(field.versions, version))
    const message = defaultsOf(struct)
    for (const { jsonName: name, type, bigint } of fields) {
      if (ERROR_CODE_FIELD.test(name)) {
        message[name] = errorCode
      } else if (name === 'errorMessage') {
        message[name] = errorInfo(errorCode).text
      } else if (/^(baseOffset|highWatermark|committedOffset|nodeId)$/.test(name)) {
        message[name] = bigint ? -1n : -1
      } else if (name in IDENTITY_FIELDS) {
        message[name] = identityOf(name, requested, message[name])
      } else if (type.kind === 'array' && type.element.kind === 'struct' && hasErrorCode(type.element.struct)) {
        const element = type.element.struct
        message[name] = elementsOf(requested).map((item) => mirror(element, item))
      }
    }
    return message
  }
  const { root } = messageSchema(apiInfo(apiKey)!.response!.name)!
  const response = mirror(root, request)
  if (apiKey !== ApiKey.Fetch && apiKey !== ApiKey.Metadata) return response
  const list = apiKey === ApiKey.Fetch ? 'responses' : 'topics'
  return { ...response, ...(TOP_LEVEL_ERRORS.has(errorCode) ? { [list]: [] } : { errorCode: ErrorCode.NONE }) }
}

/** `requested` is an element of the request. If it is a name or a number, it is the identity itself. */
function identityOf(name: string, requested: unknown, otherwise: unknown): unknown {
  if (typeof requested !== 'object') return name === 'topicId' ? otherwise : requested
  const fields = requested as Message
  return fields[name] ?? fields[IDENTITY_FIELDS[name] ?? name] ?? otherwise
}

function elementsOf(requested: unknown): unknown[] {
  if (typeof requested !== 'object' || requested === null) return []
  return Object.entries(requested).flatMap(([name, value]) =>
    Array.isArray(value) && !/^(forgotten|unknownTags)/.test(name) ? (value as unknown[]) : [],
  )
}

function hasErrorCode({ fields }: Struct): boolean {
  return fields.some(
    ({ jsonName, type }) =>
      ERROR_CODE_FIELD.test(jsonName) ||
      (type.kind === 'array' && type.element.kind === 'struct' && hasErrorCode(type.element.struct)),
  )
}

function defaultsOf({ fields }: Struct): Message {
  return { ...Object.fromEntries(fields.map((field) => [field.jsonName, defaultOf(field)])), unknownTags: null }
}

function defaultOf({ type, default: stated, bigint }: Field): unknown {
  if (stated?.kind === 'null') return null
  if (type.kind !== 'primitive') return type.kind === 'array' ? [] : defaultsOf(type.struct)
  if (type.name === 'bool') return stated?.value ?? false
  if (type.name === 'string') return ''
  if (type.name === 'uuid') return ZERO_UUID
  if (type.name === 'bytes' || type.name === 'records') return EMPTY_BYTES
  return bigint ? (stated?.value ?? 0n) : Number(stated?.value ?? 0)
}
