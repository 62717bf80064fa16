import { type Signal, useSignal } from '@preact/signals'
import type { VNode } from 'preact'
import type { TopicSchema } from '../../../src/record-types.ts'
import { call } from '../../state/api.ts'

interface SchemaChoiceProps {
  readonly topic: string
  /** The id of the schema for the value. null writes the text as it is. */
  readonly id: Signal<number | null>
}

/** The registry is only asked after a click, because most clusters have none. */
export function SchemaChoice({ topic, id }: SchemaChoiceProps): VNode {
  const found = useSignal<TopicSchema | null>(null)
  const isAsking = useSignal(false)
  const choose = async (isWanted: boolean): Promise<void> => {
    isAsking.value = isWanted
    found.value = isWanted
      ? await call<TopicSchema>(`/api/topics/${encodeURIComponent(topic)}/schema`).catch(({ message }: Error) => ({
          id: null,
          text: '',
          problem: message,
        }))
      : null
    id.value = found.value?.id ?? null
    isAsking.value = false
  }
  const { text = '', problem = null } = found.value ?? {}
  return (
    <div>
      <label class="check">
        <input
          type="checkbox"
          checked={id.value !== null || isAsking.value}
          disabled={isAsking.value}
          onInput={({ currentTarget }) => void choose(currentTarget.checked)}
        />
        {id.value === null
          ? 'Write the JSON with the newest schema of the topic'
          : `Write the JSON with schema ${id.value}`}
      </label>
      {problem !== null && (
        <p class="bad-text" role="alert">
          No schema: {problem}
        </p>
      )}
      {text !== '' && (
        <details>
          <summary>The schema</summary>
          <pre class="data schema">{text}</pre>
        </details>
      )}
    </div>
  )
}
