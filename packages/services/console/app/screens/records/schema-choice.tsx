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
  readonly choose: (isSelected: boolean) => void
}

const DEBOUNCE_MS = 200

function fetchSchema(topic: string): Promise<TopicSchema> {
  return callApi<TopicSchema>(`/api/topics/${encodeURIComponent(topic)}/schema`).catch((error: Error) => {
    // A write to a missing topic fails anyway.
    const isUnknown = errorCodeOf(error) !== 'UNKNOWN_TOPIC_OR_PARTITION'
    return { id: null, text: '', problem: error.message, isUnknown }
  })
}

/**
 * Selects the latest schema of `topic`, because its consumers may require it. `own` is the schema of a copied value,
 * which stays selected if `keepsOwn` is true or the topic's schema is unknown.
 */
export function useSchema(topic: string, own: number | null, keepsOwn: boolean): ChosenSchema {
  const id = useSignal(own)
  const message = useSignal('')
  const found = useSignal<TopicSchema | null>(null)
  /** The topic that `id` was selected for. */
  const settled = useSignal(keepsOwn ? topic : null)
  /** Counts how often the user has selected the schema by hand. */
  const requests = useSignal(0)
  useEffect(() => {
    if (settled.value === topic) return undefined
    const isExplicit = settled.value === null && requests.value > 0
    let isSuperseded = false
    const lookUp = async (): Promise<void> => {
      const schema = keepsOwn && !isExplicit ? null : await fetchSchema(topic)
      if (isSuperseded) return
      found.value = schema
      id.value = schema?.id ?? (schema === null || schema.isUnknown || isExplicit ? own : null)
      message.value = ''
      settled.value = topic
    }
    const timer = setTimeout(() => void lookUp(), settled.value === null ? 0 : DEBOUNCE_MS)
    return () => {
      isSuperseded = true
      clearTimeout(timer)
    }
  }, [topic, requests.value])
  const choose = (isSelected: boolean): void => {
    id.value = null
    if (!isSelected) return
    settled.value = null
    requests.value++
  }
  return { id, message, found: found.value, isLoading: settled.value !== topic, choose }
}

export function SchemaChoice({ id, found, isLoading, choose }: ChosenSchema): VNode {
  return (
    <div>
      <label class="check">
        <input
          type="checkbox"
          checked={id.value !== null}
          disabled={isLoading}
          onInput={({ currentTarget }) => choose(currentTarget.checked)}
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
