import { ledgerHandoverRecord, type SwitchRecord, schemaIdGapRecord } from '@ottla/base'
import { SCHEMAS_TOPIC } from '@ottla/base/system-topics'
import { topicOfLedger } from '@ottla/client/internal'
import type { TopicsImage } from '@ottla/metadata'
import type { MirrorLink, MirrorTopicState } from '@ottla/protocol'

/**
 * The record that partition 0 of a stopped topic needs before it accepts writes, if any. A ledger's is `pending` until
 * its dead letter topic has stopped too.
 */
export function switchRecordOf(
  topic: string,
  link: MirrorLink,
  topicStates: ReadonlyMap<string, MirrorTopicState>,
  topics: TopicsImage,
): SwitchRecord | 'pending' | null {
  if (topic === SCHEMAS_TOPIC) return link.isPromoted === true ? null : schemaIdGapRecord(link.id)
  const deadLetterTopic = topicOfLedger(topic)
  if (deadLetterTopic === null) return null
  const state = topicStates.get(deadLetterTopic)
  const to = topics.topic(deadLetterTopic)?.id
  if (state?.linkId !== link.id || to === undefined) return null
  if (state.stoppedAt === undefined) return 'pending'
  return ledgerHandoverRecord(link.id, { from: state.sourceTopicId, to, ends: state.stoppedAt })
}
