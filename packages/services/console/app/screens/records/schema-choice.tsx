import { type Signal, useSignal } from '@preact/signals'
import type { VNode } from 'preact'
import { useEffect } from 'preact/hooks'
import type { TopicSchema } from '../../../src/record-types.ts'
import { HighlightedCode } from '../../components/highlighted.tsx'
import { callApi, errorCodeOf } from '../../state/api.ts'

interface ChosenSchema {
  /** The id of the schema for the value. null writes the text as it is. */
  readonly id: Signal<number | null>
  /** The Protobuf message that the user has chosen, or an empty string. */
  readonly message: Signal<string>
  /** The last response about the schema of the topic. */
  readonly found: TopicSchema | null
  readonly isLoading: boolean
  readonly choose: (isSelected: boolean) => Promise<void>
}

/** `first` is the initial selection. New records use `newest`, because consumers may require a schema. */
export function useSchema(topic: string, first: number | null | 'newest'): ChosenSchema {
  const id = useSignal(first === 'newest' ? null : first)
  const message = useSignal('')
  const found = useSignal<TopicSchema | null>(null)
  const isLoading = useSignal(first === 'newest')
  const choose = async (isSelected: boolean): Promise<void> => {
    if (!isSelected) {
      id.value = null
      return
    }
    isLoading.value = true
    found.value = await callApi<TopicSchema>(`/api/topics/${encodeURIComponent(topic)}/schema`).catch(
      (error: Error) => {
        // A write to a missing topic fails anyway.
        const isUnknown = errorCodeOf(error) !== 'UNKNOWN_TOPIC_OR_PARTITION'
        return { id: null, text: '', problem: error.message, isUnknown }
      },
    )
    id.value = found.value.id
    isLoading.value = false
  }
  useEffect(() => {
    if (first === 'newest') void choose(true)
  }, [])
  return { id, message, found: found.value, isLoading: isLoading.value, choose }
}

export function SchemaChoice({ id, found, isLoading, choose }: ChosenSchema): VNode {
  return (
    <div>
      <label class="check">
        <input
          type="checkbox"
          checked={id.value !== null}
          disabled={isLoading}
          onInput={({ currentTarget }) => void choose(currentTarget.checked)}
        />
        Encode the JSON with {id.value === null ? 'the latest schema' : `schema ${id.value}`}
      </label>
      <div class="schema-state" role="status">
        {isLoading ? (
          <p class="soft">Looking for a schema …</p>
        ) : (
          <SchemaLookupResult found={found} isUsed={id.value !== null} />
        )}
      </div>
    </div>
  )
}

/** Appears only for a Protobuf schema that defines several messages. */
export function MessageChoice({ id, message, found }: ChosenSchema): VNode | null {
  const names = Array.from(found?.text.matchAll(/\bmessage\s+(\w+)\s*\{/g) ?? [], ([, name]) => name!)
  if (id.value === null || names.length < 2) return null
  return (
    <div class="bar fields">
      <label class="line">
        Protobuf message
        <select value={message.value} onChange={({ currentTarget }) => (message.value = currentTarget.value)}>
          <option value="">First in the schema</option>
          {[...new Set(names)].map((name) => (
            <option key={name}>{name}</option>
          ))}
        </select>
      </label>
    </div>
  )
}

function SchemaLookupResult({
  found,
  isUsed,
}: Pick<ChosenSchema, 'found'> & { readonly isUsed: boolean }): VNode | null {
  if (found === null) return null
  if (found.isUnknown && !isUsed) {
    return (
      <>
        <p class="warn-text">Could not determine the topic's schema: {found.problem}</p>
        <label class="check">
          <input type="checkbox" required />
          Write without a schema, although consumers may fail and no field is encrypted
        </label>
      </>
    )
  }
  if (found.id === null) return isUsed ? null : <p class="soft">Writing without a schema: {found.problem}</p>
  if (!isUsed) return <p class="warn-text">The topic has a schema. Consumers may fail on values written without it.</p>
  return (
    <details>
      <summary>View schema</summary>
      <pre class="data schema">
        <HighlightedCode text={found.text} />
      </pre>
    </details>
  )
}
