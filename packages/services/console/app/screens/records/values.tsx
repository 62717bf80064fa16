/** The value editors of the produce form: a single value, one value per line, or generated samples. */
import { type Signal, useSignal } from '@preact/signals'
import type { VNode } from 'preact'
import { useEffect } from 'preact/hooks'
import type { SampleValue } from '../../../src/record-types.ts'
import { textOf } from '../../bytes.ts'
import { FailureNotice } from '../../components/notice.tsx'
import { formatBytes } from '../../format.ts'
import { callApi } from '../../state/api.ts'

/** Requests are limited to 8 MB, and JSON escaping adds to the size. */
const MAX_FILE_BYTES = 5_000_000

interface ValueProps {
  readonly topic: string
  readonly text: Signal<string>
  /** The id of the schema for the value. */
  readonly schemaId: Signal<number | null>
  /** The Protobuf message. Empty for the first of the schema. */
  readonly message: string
}

interface Example {
  readonly generate: () => Promise<void>
  readonly problem: string | null
}

function useExample({ topic, text, schemaId, message }: ValueProps): Example {
  const problem = useSignal<string | null>(null)
  const generate = async (): Promise<void> => {
    try {
      const query = message === '' ? '' : `?message=${encodeURIComponent(message)}`
      const value = await callApi<SampleValue>(`/api/topics/${encodeURIComponent(topic)}/made-up-value${query}`)
      text.value = value.text
      schemaId.value = value.schemaId
      problem.value = null
    } catch (failure) {
      problem.value = (failure as Error).message
    }
  }
  return { generate, problem: problem.value }
}

interface TextProps {
  readonly label: string
  readonly text: Signal<string>
  readonly isDisabled?: boolean
  readonly isReadOnly?: boolean
}

export function ValueText({ label, text, isDisabled = false, isReadOnly = false }: TextProps): VNode {
  return (
    <label class="line">
      {label}
      <textarea
        class="field data"
        rows={10}
        spellcheck={false}
        disabled={isDisabled}
        readOnly={isReadOnly}
        value={text.value}
        onInput={({ currentTarget }) => {
          text.value = currentTarget.value
        }}
      />
    </label>
  )
}

export function OneValue(props: ValueProps & { readonly isDisabled: boolean }): VNode {
  const { generate, problem } = useExample(props)
  return (
    <div class="line">
      <ValueText label="Value" text={props.text} isDisabled={props.isDisabled} />
      <div class="bar">
        <button class="button small" type="button" disabled={props.isDisabled} onClick={() => void generate()}>
          Generate a value
        </button>
        <span class="soft">Replaces the text with a sample that matches the topic's schema.</span>
      </div>
      {problem !== null && <FailureNotice text={problem} />}
    </div>
  )
}

export function SampleValues({ topic, schemaId, message }: Omit<ValueProps, 'text'>): VNode {
  const text = useSignal('')
  const { generate, problem } = useExample({ topic, text, schemaId, message })
  useEffect(() => void generate(), [message])
  return (
    <div class="line">
      {problem === null ? (
        <ValueText label="Example" text={text} isReadOnly />
      ) : (
        <FailureNotice text={problem}>
          <a class="button small" href={`/topics/${encodeURIComponent(topic)}/schema`}>
            Schema
          </a>
        </FailureNotice>
      )}
      <div class="bar">
        <button class="button small" type="button" onClick={() => void generate()}>
          {problem === null ? 'Another example' : 'Try again'}
        </button>
        <span class="soft">Each record gets a new value that matches the topic's schema.</span>
      </div>
    </div>
  )
}

export function ValueLines({ text }: Pick<ValueProps, 'text'>): VNode {
  const problem = useSignal<string | null>(null)
  const read = async (file: File): Promise<void> => {
    try {
      text.value = await textOfFile(file)
      problem.value = null
    } catch (failure) {
      problem.value = (failure as Error).message
    }
  }
  const choose = (input: HTMLInputElement): void => {
    if (input.files?.[0] !== undefined) void read(input.files[0])
    // The user can now choose the same file again.
    input.value = ''
  }
  const drop = (event: DragEvent): void => {
    const file = event.dataTransfer?.files[0]
    if (file === undefined) return
    event.preventDefault()
    void read(file)
  }
  return (
    <div class="line" onDrop={drop}>
      <ValueText label="Values, one per line, for example NDJSON" text={text} />
      <div class="bar">
        <label class="button small file">
          Choose a file
          <input class="hidden" type="file" onChange={({ currentTarget }) => choose(currentTarget)} />
        </label>
        <span class="soft">Or drop it on the field. Empty lines are skipped.</span>
      </div>
      {problem.value !== null && <FailureNotice text={problem.value} />}
    </div>
  )
}

async function textOfFile(file: File): Promise<string> {
  if (file.size > MAX_FILE_BYTES) {
    throw new Error(`${file.name} is larger than ${formatBytes(MAX_FILE_BYTES)}. Write it with “ottla produce”.`)
  }
  const text = textOf(new Uint8Array(await file.arrayBuffer()))
  if (text === null) throw new Error(`${file.name} is not UTF-8 text.`)
  // Some applications begin a file with a byte order mark.
  return text.replace(/^\uFEFF/, '')
}
