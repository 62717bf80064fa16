import { isRedriveHelper } from '@ottla/base/system-topics'
import {
  failureOf,
  isDeadLetterTopic,
  originalPartitionOf,
  withoutFailureHeaders,
} from '@ottla/client/dead-letter-headers'
import type { WholeRecord } from '../../../src/record-types.ts'
import { bytesOf } from '../../bytes.ts'
import { displayText } from './payload.tsx'

export interface DeadLetterCopy {
  /** The headers that the record had before it failed. */
  readonly headers: WholeRecord['headers']
  /** The original topic. Empty if no header names it. */
  readonly origin: string
  readonly originalPartition: number | null
  readonly position: Pick<WholeRecord, 'partition' | 'offset'> & { readonly topic: string }
}

/** Prepares a dead letter for resending. Returns null unless the topic's name or the headers identify it as one. */
export function copyDeadLetter(topic: string, { headers, partition, offset }: WholeRecord): DeadLetterCopy | null {
  const texts = headers.map((header) => ({
    key: header.name,
    value: header.value && displayText(header.value),
    header,
  }))
  const { origin } = failureOf(texts)
  // A record in a retry topic has the same headers, but its consumer has not given up on it yet.
  if (!isDeadLetterTopic(topic) && (origin === null || origin === topic || isRedriveHelper(topic))) return null
  return {
    headers: withoutFailureHeaders(texts).map(({ header }) => header),
    origin: origin ?? '',
    originalPartition: originalPartitionOf(
      headers.map(({ name, value }) => ({ key: name, value: value && bytesOf(value) })),
    ),
    position: { topic, partition, offset },
  }
}
