/**
 * A cursor encodes a listener's position in all its partitions: `orders~Ab3xQ9:12,0,7;users~k0Zp_w:3`. Each topic name
 * is followed by a prefix of the topic id and the next offset of each partition. A leading `!` means that the snapshot
 * of a compacted topic is still incomplete.
 */
import type { TopicInfo } from '@ottla/client'
import { GatewayError } from '../errors.ts'

const TOPIC = /^([\w.-]{1,249})~([\w-]{6}):(\d{1,15}(?:,\d{1,15})*)$/
/** The limit for all headers of a request is 16 KiB. */
export const MAX_CURSOR_LENGTH = 12_000

export interface TopicCursor {
  readonly name: string
  readonly id: string
  readonly offsets: number[]
}

export interface Cursor {
  readonly isInSnapshot: boolean
  readonly topics: readonly TopicCursor[]
}

/** Distinguishes a recreated topic from its predecessor. */
export function shortId({ id }: TopicInfo): string {
  return id.slice(0, 6)
}

export function cursorText({ isInSnapshot, topics }: Cursor): string {
  return (isInSnapshot ? '!' : '') + topics.map(({ name, id, offsets }) => `${name}~${id}:${offsets.join()}`).join(';')
}

/** Throws GatewayError 400. */
export function parseCursor(text: string): Cursor {
  const isInSnapshot = text.startsWith('!')
  const topics = text
    .slice(isInSnapshot ? 1 : 0)
    .split(';')
    .map((part) => {
      const match = text.length > MAX_CURSOR_LENGTH ? null : TOPIC.exec(part)
      if (match === null) throw new GatewayError(400, 'The cursor is not the id of an event. Begin without it')
      return { name: match[1]!, id: match[2]!, offsets: match[3]!.split(',').map(Number) }
    })
  return { isInSnapshot, topics }
}
