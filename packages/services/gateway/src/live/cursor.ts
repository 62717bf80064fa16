/**
 * A cursor encodes a listener's position in all its partitions: `orders~Ab3xQ9~2,0,1:12,0,7;users~k0Zp_w~0:3`. Each
 * topic name is followed by a prefix of the topic id, and by the leader epoch and the next offset of each partition. A
 * leading `!` means that the snapshot of a compacted topic is still incomplete.
 */
import type { TopicInfo } from '@ottla/client'
import { GatewayError } from '../errors.ts'

const TOPIC_CURSOR_PATTERN = /^([\w.-]{1,249})~([\w-]{6})(?:~(-?\d{1,9}(?:,-?\d{1,9})*))?:(\d{1,15}(?:,\d{1,15})*)$/
/** The limit for all headers of a request is 16 KiB. */
export const MAX_CURSOR_LENGTH = 12_000

export interface TopicCursor {
  readonly name: string
  readonly id: string
  readonly offsets: number[]
  /** A leader epoch in which each offset was valid, to detect a truncation. -1 if unknown. */
  readonly epochs: number[]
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
  return (
    (isInSnapshot ? '!' : '') +
    topics.map(({ name, id, epochs, offsets }) => `${name}~${id}~${epochs.join()}:${offsets.join()}`).join(';')
  )
}

/** Throws GatewayError 400. */
export function parseCursor(text: string): Cursor {
  const isInSnapshot = text.startsWith('!')
  const topics = text
    .slice(isInSnapshot ? 1 : 0)
    .split(';')
    .map((part) => {
      const match = text.length > MAX_CURSOR_LENGTH ? null : TOPIC_CURSOR_PATTERN.exec(part)
      if (match === null) throw new GatewayError(400, 'The cursor is not a valid event id. Reconnect without it')
      const epochs = match[3]?.split(',').map(Number) ?? []
      const offsets = match[4]!.split(',').map(Number)
      return { name: match[1]!, id: match[2]!, offsets, epochs: offsets.map((_, partition) => epochs[partition] ?? -1) }
    })
  return { isInSnapshot, topics }
}

export function advance(cursor: TopicCursor, partition: number, offset: number, leaderEpoch = -1): void {
  cursor.offsets[partition] = offset
  cursor.epochs[partition] = leaderEpoch
}
