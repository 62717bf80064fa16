import { failureOf, isDeadLetterTopic, withoutFailureHeaders } from '@ottla/client/dead-letter-headers'
import type { WholeRecord } from '../../../src/record-types.ts'
import { displayText } from './payload.tsx'

export interface DeadLetterCopy {
  /** The headers that the record had before it failed. */
  readonly headers: WholeRecord['headers']
  /** The original topic. Empty if no header names it. */
  readonly origin: string
  readonly position: Pick<WholeRecord, 'partition' | 'offset'> & { readonly topic: string }
}

/** Prepares a dead letter for resending. Returns null unless the topic is a dead letter topic. */
export function copyDeadLetter(topic: string, { headers, partition, offset }: WholeRecord): DeadLetterCopy | null {
  if (!isDeadLetterTopic(topic)) return null
  const texts = headers.map((header) => ({
    key: header.name,
    value: header.value && displayText(header.value),
    header,
  }))
  return {
    headers: withoutFailureHeaders(texts).map(({ header }) => header),
    origin: failureOf(texts).origin ?? '',
    position: { topic, partition, offset },
  }
}
