/** `partition.metadata` contains the topic id of the directory. It has two lines, without a newline at the end. */
import { parseUuid, type Uuid } from '@ottla/base'

export function formatPartitionMetadata(topicId: Uuid): string {
  return `version: 0\ntopic_id: ${topicId}`
}

/** null if the text is invalid. */
export function parsePartitionMetadata(text: string): Uuid | null {
  const match = /^version: 0\ntopic_id: (\S+)\n?$/.exec(text)
  return match === null ? null : parseUuid(match[1]!)
}
