/** The restrictions on a current or former mirror topic. `@ottla/mirror` replicates the records. */
import {
  MIRROR_TOPIC_PREFIX,
  PRODUCER_ID_FLOOR_CONFIG,
  parseMirrorTopicState,
  parseProducerIdFloor,
} from '@ottla/protocol'

export type TopicMirror =
  /** `refusal` is the error message for clients. `restoreId` identifies a backup restore in progress. */
  | { readonly isReadOnly: true; readonly refusal: string; readonly restoreId?: string }
  | {
      readonly isReadOnly: false
      /** For each partition: the records below this offset are from another cluster. */
      readonly stoppedAt: readonly number[]
      /** Local producers with a lower id may have the same id as a producer of the other cluster. */
      readonly producerIdFloor: number
    }

/** `defaults` are the default configs of all brokers. Returns null for an ordinary topic. */
export function topicMirrorOf(
  topic: string,
  topicId: string | undefined,
  defaults: ReadonlyMap<string, string>,
): TopicMirror | null {
  const key = MIRROR_TOPIC_PREFIX + topic
  const value = defaults.get(key)
  if (value === undefined) return null
  const state = parseMirrorTopicState(value)
  if (state === null) {
    return { isReadOnly: true, refusal: `Topic ${topic} is read-only, because the broker config ${key} is not valid.` }
  }
  if (state.writableTopicId === undefined && state.isRestore === true) {
    const refusal = `Topic ${topic} is read-only until its restore is complete. If that has stopped, run "ottla backup restore" again.`
    return { isReadOnly: true, refusal, restoreId: state.linkId }
  }
  if (state.writableTopicId === undefined) {
    const remedy = `Write to that cluster, or switch over with: ottla mirror promote ${state.mirror}`
    return { isReadOnly: true, refusal: `Topic ${topic} is a read-only mirror of ${state.from}. ${remedy}` }
  }
  if (state.writableTopicId !== topicId) return null
  const producerIdFloor = parseProducerIdFloor(defaults.get(PRODUCER_ID_FLOOR_CONFIG)) || Infinity
  return { isReadOnly: false, stoppedAt: state.stoppedAt ?? [], producerIdFloor }
}
