/** Decodes a topic with `.proto` files from the user's disk. The browser remembers them for each topic. */
import { useSignal } from '@preact/signals'
import type { VNode } from 'preact'
import { useEffect, useMemo } from 'preact/hooks'
import type { ProtoFile, ProtoUpload } from '../../../src/record-types.ts'
import { Action } from '../../components/action.tsx'
import { callApi } from '../../state/api.ts'
import { persistedClusterSignal } from '../../state/saved.ts'

interface ProtoChoice {
  readonly files: readonly ProtoFile[]
  /** Empty if that part is not Protobuf. */
  readonly keyMessage: string
  readonly valueMessage: string
}

export interface ProtoDecoding {
  readonly choice: ProtoChoice | null
  readonly choose: (choice: ProtoChoice | null) => void
  /** The parameters for the API. null while the files are being uploaded. */
  readonly parameters: readonly (readonly [string, string])[] | null
  readonly error: string | null
}

function upload(files: readonly ProtoFile[]): Promise<ProtoUpload> {
  return callApi<ProtoUpload>('/api/proto-files', { method: 'POST', body: { files } })
}

/** The server may have forgotten the files, so every change of `attempt` uploads them again. */
export function useProtoDecoding(topic: string, attempt: number): ProtoDecoding {
  const stored = useMemo(() => persistedClusterSignal(`proto ${topic}`), [topic])
  const choice = useMemo(() => (stored.value === '' ? null : (JSON.parse(stored.value) as ProtoChoice)), [stored.value])
  const result = useSignal<{ choice: ProtoChoice; attempt: number; id?: string; error?: string } | null>(null)
  useEffect(() => {
    if (choice === null) return
    upload(choice.files).then(
      ({ id }) => (result.value = { choice, attempt, id }),
      ({ message }: Error) => (result.value = { choice, attempt, error: message }),
    )
  }, [choice, attempt])
  const choose = (next: ProtoChoice | null): void => void (stored.value = next === null ? '' : JSON.stringify(next))
  if (choice === null) return { choice, choose, parameters: [], error: null }
  if (result.value?.choice !== choice || result.value.attempt !== attempt) {
    return { choice, choose, parameters: null, error: null }
  }
  const { id, error = null } = result.value
  const { keyMessage, valueMessage } = choice
  const parameters = id === undefined ? [] : Object.entries({ proto: id, keyMessage, valueMessage })
  return { choice, choose, parameters: parameters.filter(([, value]) => value !== ''), error }
}

export function ProtoAction({ decoding }: { readonly decoding: ProtoDecoding }): VNode {
  const selected = useSignal<{ readonly files: readonly ProtoFile[]; readonly messages: readonly string[] } | null>(
    null,
  )
  const error = useSignal<string | null>(null)
  const select = async (list: FileList): Promise<void> => {
    selected.value = error.value = null
    try {
      const files = await Promise.all(Array.from(list, async (file) => ({ name: file.name, text: await file.text() })))
      selected.value = { files, messages: (await upload(files)).messages }
    } catch (failure) {
      error.value = (failure as Error).message
    }
  }
  const run = async (fields: FormData): Promise<void> => {
    const messages = { keyMessage: fields.get('key') as string, valueMessage: fields.get('value') as string }
    if (selected.value === null || messages.keyMessage + messages.valueMessage === '') {
      throw new Error('Select the files, and a message for the keys or the values.')
    }
    decoding.choose({ files: selected.value.files, ...messages })
  }
  const messageField = (name: string, label: string, messages: readonly string[], first?: string): VNode => (
    <label class="line">
      {label}
      <select name={name}>
        <option value="">Not Protobuf</option>
        {messages.map((message) => (
          <option key={message} selected={message === first}>
            {message}
          </option>
        ))}
      </select>
    </label>
  )
  return (
    <Action
      label="Use .proto files"
      kind="quiet small"
      permission="read"
      title="Decode records with .proto files"
      run={run}
    >
      <p>Select the file and everything that it imports. This browser remembers them, and nothing is registered.</p>
      <label class="line">
        Files
        <input
          type="file"
          accept=".proto"
          multiple
          onChange={({ currentTarget }) => void select(currentTarget.files!)}
        />
      </label>
      {error.value !== null && (
        <p class="bad-text" role="alert">
          {error.value}
        </p>
      )}
      {selected.value !== null && (
        <>
          {messageField('value', 'Values', selected.value.messages, selected.value.messages[0])}
          {messageField('key', 'Keys', selected.value.messages)}
        </>
      )}
    </Action>
  )
}

export function ProtoNotice({
  decoding: { choice, choose, error },
}: {
  readonly decoding: ProtoDecoding
}): VNode | null {
  if (choice === null) return null
  const { keyMessage, valueMessage } = choice
  const parts = [keyMessage && `keys as ${keyMessage}`, valueMessage && `values as ${valueMessage}`].filter(Boolean)
  return (
    <p class="bar gap" role="status">
      <span class={error === null ? 'soft' : 'bad-text'}>{error ?? `Decoding ${parts.join(' and ')}.`}</span>
      <button class="button small" type="button" onClick={() => choose(null)}>
        Stop decoding
      </button>
    </p>
  )
}
