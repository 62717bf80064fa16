/** The key of the produce form. */
import type { Signal } from '@preact/signals'
import type { VNode } from 'preact'
import type { KeyFormat } from '../../../src/record-types.ts'
import { useLive } from '../../state/live.ts'

const KEY_ENCODINGS = [
  ['topic', "The topic's default"],
  ['text', 'Plain text'],
  ['base64', 'Bytes in base64'],
] as const

export type KeyEncoding = (typeof KEY_ENCODINGS)[number][0]

interface KeyFieldProps {
  readonly topic: string
  readonly text: Signal<string>
  readonly encoding: Signal<KeyEncoding>
}

export function KeyField({ topic, text, encoding }: KeyFieldProps): VNode {
  // This is only a hint. The write itself reports a failure.
  const format = useLive<KeyFormat>(`/api/topics/${encodeURIComponent(topic)}/key-format`, 'never').data
  return (
    <div class="line">
      <div class="key-fields">
        <label class="line">
          Key
          <input
            class="field data"
            name="key"
            autocomplete="off"
            spellcheck={false}
            value={text.value}
            onInput={({ currentTarget }) => (text.value = currentTarget.value)}
          />
        </label>
        <label class="line">
          Encoding
          <select
            value={encoding.value}
            onChange={({ currentTarget }) => (encoding.value = currentTarget.value as KeyEncoding)}
          >
            {KEY_ENCODINGS.map(([id, label]) => (
              <option key={id} value={id}>
                {label}
              </option>
            ))}
          </select>
        </label>
      </div>
      <KeyHint format={format} encoding={encoding.value} />
    </div>
  )
}

function KeyHint({ format, encoding }: { readonly format: KeyFormat | null; readonly encoding: KeyEncoding }): VNode {
  if (format === null || encoding === 'base64' || (format.schemaId === null && format.problem === null)) {
    return <span class="soft">Records with the same key stay in order. Without a key, they go to any partition.</span>
  }
  if (encoding === 'text') {
    return <span class="warn-text">The keys of this topic are not plain text. Consumers may fail on this one.</span>
  }
  if (format.problem !== null) return <span class="warn-text">{format.problem}.</span>
  return (
    <span class="soft">Enter the key as the record list shows it. It is encoded with schema {format.schemaId}.</span>
  )
}
