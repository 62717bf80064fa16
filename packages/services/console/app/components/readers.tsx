import type { VNode } from 'preact'
import type { TopicReaders } from '../../src/record-types.ts'
import { useValidation } from './editor/validation.ts'

/** Lists the groups that would receive a dead letter again if it were written to its original topic. */
export function ReadersWarning({ topic }: { readonly topic: string }): VNode {
  const path = topic === '' ? null : `/api/topics/${encodeURIComponent(topic)}/readers`
  const { result, failure, isCurrent } = useValidation<TopicReaders>(path, null)
  const names = result === null ? `unknown. ${failure}` : result.groups.join(', ') || 'none visible to you'
  return (
    <span class="warn-text" role="status">
      {topic !== '' &&
        `Every group that consumes ${topic} receives it again, including those that did not fail: ${isCurrent ? names : '…'}`}
    </span>
  )
}
