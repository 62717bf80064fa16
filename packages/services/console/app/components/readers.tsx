import { useSignal } from '@preact/signals'
import type { VNode } from 'preact'
import { useEffect } from 'preact/hooks'
import type { TopicReaders } from '../../src/record-types.ts'
import { callApi } from '../state/api.ts'

const DEBOUNCE_MS = 200

/** Lists the groups that would receive a dead letter again if it were written to its original topic. */
export function ReadersWarning({ topic }: { readonly topic: string }): VNode {
  const names = useSignal('…')
  useEffect(() => {
    const stop = new AbortController()
    const { signal } = stop
    const load = async (): Promise<void> => {
      const text = await callApi<TopicReaders>(`/api/topics/${encodeURIComponent(topic)}/readers`, { signal }).then(
        ({ groups }) => groups.join(', ') || 'none visible to you',
        ({ message }: Error) => `unknown. ${message}`,
      )
      if (!signal.aborted) names.value = text
    }
    names.value = '…'
    const timer = topic === '' ? undefined : setTimeout(() => void load(), DEBOUNCE_MS)
    return () => {
      clearTimeout(timer)
      stop.abort()
    }
  }, [topic])
  return (
    <span class="warn-text" role="status">
      {topic !== '' &&
        `Every group that consumes ${topic} receives it again, including those that did not fail: ${names.value}`}
    </span>
  )
}
