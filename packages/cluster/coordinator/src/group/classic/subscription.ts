/**
 * Reads the subscribed topics from the metadata of a consumer. The coordinator reads nothing else in it. All later
 * versions begin like version 0, so they need no extra code.
 */

export const CONSUMER_PROTOCOL_TYPE = 'consumer'

/**
 * The topics of a subscription: int16 version, then an array of strings with int16 lengths. null if the bytes are
 * something else.
 */
export function subscribedTopics(metadata: Buffer): string[] | null {
  if (metadata.length < 6 || metadata.readInt16BE(0) < 0) return null
  const count = metadata.readInt32BE(2)
  // Each name has at least its length. Refuse an impossible count before allocating memory.
  if (count < 0 || count * 2 > metadata.length - 6) return null
  const topics: string[] = []
  let position = 6
  for (let i = 0; i < count; i++) {
    if (position + 2 > metadata.length) return null
    const length = metadata.readInt16BE(position)
    position += 2
    if (length < 0 || position + length > metadata.length) return null
    topics.push(metadata.toString('utf8', position, position + length))
    position += length
  }
  return topics
}
