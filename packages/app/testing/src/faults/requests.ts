/** Reads requests before their handlers do. A malformed request is left to the handler, which rejects it. */
import type { RequestFrame } from '@ottla/net'
import { apiInfo, isVersionOf, ProtocolError, Reader, readRequestHeader } from '@ottla/protocol'

export type Message = Record<string, unknown>

type Frame = Pick<RequestFrame<unknown>, 'bytes' | 'apiKey' | 'apiVersion'>

export function clientIdOf({ bytes }: Frame): string {
  return unlessMalformed(() => readRequestHeader(new Reader(bytes)).clientId) ?? ''
}

export function decodeRequest({ bytes, apiKey, apiVersion }: Frame): Message | null {
  const type = apiInfo(apiKey)?.request
  if (type == null || !isVersionOf(type, apiVersion)) return null
  return unlessMalformed(() => {
    const reader = Reader.ofRequest(bytes, Infinity)
    readRequestHeader(reader)
    return type.read(reader, apiVersion) as Message
  })
}

/** Newer versions of requests have the id of a topic in place of its name. */
export function mentionsTopic(value: unknown, name: string, id: string | undefined): boolean {
  if (typeof value === 'string') return value === name || value === id
  if (typeof value !== 'object' || value === null) return false
  if (Array.isArray(value)) return value.some((item) => mentionsTopic(item, name, id))
  return Object.entries(value).some(
    ([key, item]) =>
      /topic|^(name|groups|resources|resourceName)$/i.test(key) &&
      !key.startsWith('forgotten') &&
      mentionsTopic(item, name, id),
  )
}

function unlessMalformed<T>(read: () => T): T | null {
  try {
    return read()
  } catch (error) {
    if (error instanceof ProtocolError) return null
    throw error
  }
}
