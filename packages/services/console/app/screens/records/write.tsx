/** Produces one or many records, optionally starting from a copy of an existing record. */

import { type Signal, useSignal } from '@preact/signals'
import type { VNode } from 'preact'
import { useEffect, useRef } from 'preact/hooks'
import type { Payload, WholeRecord, WrittenRecords } from '../../../src/record-types.ts'
import { bytesOf, schemaIdOf, textOf } from '../../bytes.ts'
import { ChoiceLinks } from '../../components/choice.tsx'
import { Loading } from '../../components/loading.tsx'
import { MaskNotice, unmaskParameter } from '../../components/masked.tsx'
import { FailureNotice } from '../../components/notice.tsx'
import { ReadersWarning } from '../../components/readers.tsx'
import { Title } from '../../components/title.tsx'
import { formatCount, formatDuration } from '../../format.ts'
import { callApi, errorCodeOf } from '../../state/api.ts'
import { type Submission, useSubmit } from '../../state/change.ts'
import { useLive } from '../../state/live.ts'
import { queryParam } from '../../state/route.ts'
import { copyDeadLetter, type DeadLetterCopy } from './failed-copy.ts'
import { type KeyEncoding, KeyField } from './key-field.tsx'
import { MessageChoice, SchemaChoice, useSchema } from './schema-choice.tsx'
import { OneValue, SampleValues, ValueLines, ValueText } from './values.tsx'

interface Header {
  readonly name: string
  /** null only in a copy, until the user edits the value. */
  readonly value: string | null
}

interface Draft {
  readonly key: string
  /** The key of the copied record, which an unedited copy keeps exactly. null if it has none. */
  readonly storedKey: { readonly base64: string; readonly partition: number; readonly schemaId: number | null } | null
  readonly keyEncoding: KeyEncoding
  readonly value: string
  readonly hasValue: boolean
  readonly headers: readonly Header[]
  /** Binary fields, which the form shows in base64. */
  readonly base64: readonly ('value' | 'headers')[]
  /** For a copy whose value the form shows as JSON: its schema, and its bytes in base64. */
  readonly decoded: { readonly id: number; readonly base64: string } | null
  /** For the copy of a record in a dead letter topic. */
  readonly failed: DeadLetterCopy | null
}

const EMPTY_DRAFT: Draft = {
  key: '',
  storedKey: null,
  keyEncoding: 'topic',
  value: '',
  hasValue: true,
  headers: [],
  base64: [],
  decoded: null,
  failed: null,
}

const VALUE_SOURCES = [
  { id: '', label: 'One value' },
  { id: 'lines', label: 'Multiple lines' },
  { id: 'made-up', label: 'Generated values' },
] as const

type Source = (typeof VALUE_SOURCES)[number]['id']

export function WriteRecord({ name }: { readonly name: string }): VNode {
  const path = recordsPath(name)
  const from = queryParam('from')
  const isTombstone = queryParam('tombstone') !== ''
  const url = from === '' ? null : `${path}/${from.replace(':', '/')}?whole=1${unmaskParameter('&')}`
  const { data: record, error } = useLive<WholeRecord>(url, 'never')
  const source = record && isTombstone ? asTombstone(record) : record
  const isMasked = source !== null && [source.key, source.value].some((part) => part?.isMasked)
  const copy = source && !isMasked ? draftOf(source, isTombstone ? null : copyDeadLetter(name, source)) : null
  const draft = from === '' ? EMPTY_DRAFT : copy
  return (
    <>
      <div class="head">
        <Title text={from === '' ? `Write to ${name}` : isTombstone ? 'Write a tombstone' : 'Edit and resend'} />
      </div>
      {from !== '' && (
        <p class="facts">
          {isTombstone
            ? `For the key of record ${from} of ${name}. Compaction then deletes the records with this key.`
            : `A copy of record ${from} of ${name}. The original is unchanged.`}
        </p>
      )}
      <MaskNotice isMasked={isMasked} text="This record has masked fields. Unmask them to copy it." />
      {error !== null && <FailureNotice text={error} />}
      {draft === null && !isMasked && <Loading error={error} />}
      {draft !== null && <WriteForm topic={name} initial={draft} isCopy={from !== ''} />}
    </>
  )
}

function recordsPath(topic: string): string {
  return `/api/topics/${encodeURIComponent(topic)}/records`
}

/** Keeps only the header that consumers need to decode the key. */
function asTombstone(record: WholeRecord): WholeRecord {
  return { ...record, value: null, headers: record.headers.filter(({ name }) => name === '__key_schema_id') }
}

function keyDraftOf({ key, partition }: WholeRecord): Pick<Draft, 'key' | 'storedKey' | 'keyEncoding'> {
  if (key === null) return { key: '', storedKey: null, keyEncoding: 'topic' }
  const text = key.decoded?.text ?? textOf(bytesOf(key))
  const storedKey = { base64: key.base64, partition, schemaId: key.decoded && schemaIdOf(bytesOf(key)) }
  return { key: text ?? key.base64, storedKey, keyEncoding: text === null ? 'base64' : 'topic' }
}

function draftOf(record: WholeRecord, failed: DeadLetterCopy | null): Draft {
  const { value } = record
  const { headers } = failed ?? record
  const all = headers.map((header) => header.value)
  const isBytes = (payloads: readonly (Payload | null)[]): boolean =>
    payloads.some((payload) => payload !== null && textOf(bytesOf(payload)) === null)
  const decoded = decodedValueOf(value)
  const parts = { value: decoded === null ? [value] : [], headers: all }
  const isMixed = parts.value.some((payload) => payload && lineEndingsOf(textOf(bytesOf(payload)) ?? '').length > 1)
  const base64 = (['value', 'headers'] as const).filter((part) => isBytes(parts[part]) || (part === 'value' && isMixed))
  const show = (part: keyof typeof parts, payload: Payload | null): string | null =>
    payload === null ? null : base64.includes(part) ? payload.base64 : textOf(bytesOf(payload))!
  return {
    ...keyDraftOf(record),
    value: decoded === null ? (show('value', value) ?? '') : value!.decoded!.text,
    hasValue: value !== null,
    headers: headers.map((header) => ({ name: header.name, value: show('headers', header.value) })),
    base64,
    decoded,
    failed,
  }
}

/** An editor turns every line ending into LF, so it can hold only text with one kind. */
function lineEndingsOf(text: string): string[] {
  return [...new Set(text.match(/\r\n?|\n/g))]
}

function decodedValueOf(value: Payload | null): Draft['decoded'] {
  if (value === null || value.decoded === null || !value.decoded.text.startsWith('{')) return null
  const bytes = bytesOf(value)
  // The console can only write the first message of a Protobuf file.
  const isOtherMessage = value.decoded.schema.startsWith('Protobuf') && bytes[5] !== 0
  const id = schemaIdOf(bytes)
  return id === null || isOtherMessage || !value.decoded.schema.endsWith(` schema ${id}`)
    ? null
    : { id, base64: value.base64 }
}

interface FormProps {
  readonly topic: string
  readonly initial: Draft
  readonly isCopy: boolean
}

interface ValueInput {
  readonly source: Source
  /** null: the record has no value. */
  readonly text: string | null
  readonly schemaId: number | null
}

interface RequestFields {
  /** The fields that are in base64. */
  readonly base64?: readonly string[]
  /** The schema of the stored field, if the request contains its decoded text. */
  readonly decodedWith?: number | null | undefined
  readonly [field: string]: unknown
}

/** Enough base64 to name a stored value's schema and Protobuf message. */
const EXAMPLE_LENGTH = 64

/** The request fields for the value. `shown` is the form's initial text. */
function valueFields({ source, text, schemaId }: ValueInput, initial: Draft, shown: string): RequestFields {
  if (source === 'made-up') return { madeUp: true, schemaId }
  if (source === 'lines') return { eachLine: true, value: text, schemaId }
  const original = text === null ? null : initial.decoded
  const example = schemaId === null ? undefined : original?.base64.slice(0, EXAMPLE_LENGTH)
  const encoding = { schemaId, decodedWith: original?.id, example }
  const restored = text?.replaceAll(/\r\n?|\n/g, lineEndingsOf(shown)[0] ?? '\n') ?? null
  if (restored !== shown) return { value: restored, ...encoding }
  // An unedited value keeps its exact bytes and whitespace.
  return initial.decoded?.id === schemaId
    ? { value: initial.decoded.base64, base64: ['value'] }
    : { value: initial.value, ...encoding }
}

/** The partition of a copy's unedited key in the topic `to`. null if the record does not reveal it. */
function knownPartition({ storedKey, failed }: Draft, from: string, to: string): number | null {
  if (to === from) return storedKey?.partition ?? null
  return to === failed?.origin ? failed.originalPartition : null
}

function keyFields(text: string, encoding: KeyEncoding, initial: Draft, from: string, to: string): RequestFields {
  const { storedKey } = initial
  // Any other topic may store its keys in another format.
  const keepsBytes = to === from || to === initial.failed?.origin || text === ''
  if (storedKey !== null && keepsBytes && text === initial.key && encoding === initial.keyEncoding) {
    return { key: storedKey.base64, base64: ['key'], partition: knownPartition(initial, from, to) }
  }
  // An empty key would put all such records into one partition.
  if (text === '') return { key: null }
  if (encoding === 'base64') return { key: text, base64: ['key'] }
  return encoding === 'text' ? { key: text, plainKey: true } : { key: text, decodedWith: storedKey?.schemaId }
}

interface FormState extends Submission {
  readonly source: Source
  readonly key: Signal<string>
  readonly keyEncoding: Signal<KeyEncoding>
  readonly headers: Signal<readonly Header[]>
  readonly hasValue: Signal<boolean>
  readonly value: Signal<string>
  readonly lines: Signal<string>
  /** The destination topic. */
  readonly destination: Signal<string>
  readonly schema: ReturnType<typeof useSchema>
  /** The schema for sample values, kept apart so that it does not affect the other sources. */
  readonly sampleId: Signal<number | null>
  /** The topic of the last written record. */
  readonly target: Signal<string>
  /** True once the server has refused to deliver a dead letter a second time. */
  readonly isDuplicate: Signal<boolean>
  readonly result: Signal<WrittenRecords | null>
}

function useWriteForm({ topic, initial, isCopy }: FormProps): FormState {
  const source = isCopy ? '' : (VALUE_SOURCES.find(({ id }) => id === queryParam('values'))?.id ?? '')
  const key = useSignal(initial.key)
  const keyEncoding = useSignal(initial.keyEncoding)
  const headers = useSignal(initial.headers)
  const hasValue = useSignal(initial.hasValue)
  const shown = prettyPrint(initial.value, isCopy)
  const value = useSignal(shown)
  const lines = useSignal('')
  const destination = useSignal(initial.failed?.origin ?? topic)
  const own = initial.decoded?.id ?? null
  // A dead letter without a schema may have failed for that very reason.
  const keepsOwn =
    isCopy && (destination.value === topic || (destination.value === initial.failed?.origin && own !== null))
  const schema = useSchema(destination.value, own, keepsOwn)
  const sampleId = useSignal<number | null>(null)
  const target = useSignal(topic)
  const isDuplicate = useSignal(false)
  const result = useSignal<WrittenRecords | null>(null)
  const submission = useSubmit(async (fields) => {
    const text = (field: string): string => (fields.get(field) ?? '') as string
    const entered: ValueInput = {
      source,
      text: source === 'lines' ? lines.value : hasValue.value ? value.value : null,
      schemaId: (source === 'made-up' ? sampleId : schema.id).value,
    }
    result.value = null
    const to = destination.value
    const ofKey = keyFields(key.value, keyEncoding.value, initial, topic, to)
    if (entered.text === null && source === '' && ofKey['key'] === null) throw new Error('A tombstone needs a key.')
    const ofValue = valueFields(entered, initial, shown)
    try {
      result.value = await callApi<WrittenRecords>(recordsPath(to), {
        method: 'POST',
        body: {
          ...ofKey,
          ...ofValue,
          message: schema.message.value || null,
          headers: headers.value.filter(({ name }) => name !== ''),
          base64: [...initial.base64, ...(ofKey.base64 ?? []), ...(ofValue.base64 ?? [])],
          decodedWith: [ofKey.decodedWith ?? [], ofValue.decodedWith ?? []].flat(),
          ...(text('partition') === '' ? {} : { partition: text('partition') }),
          copies: text('copies'),
          ...(fields.has('fillIn') ? { fillIn: true } : {}),
          failed: to === topic ? null : initial.failed?.position,
          allowDuplicate: fields.has('allowDuplicate'),
        },
      })
      target.value = to
      isDuplicate.value = false
    } catch (failure) {
      if (errorCodeOf(failure) === 'ALREADY_REDRIVEN') isDuplicate.value = true
      throw failure
    }
  })
  const fields = { source, key, keyEncoding, headers, hasValue, value, lines, destination, schema, sampleId }
  return { ...fields, ...submission, target, isDuplicate, result }
}

function WriteForm(props: FormProps): VNode {
  const form = useWriteForm(props)
  const { topic, initial, isCopy } = props
  const { source, headers, destination, schema, sampleId, target, isBusy, result, submit } = form
  return (
    <form class="form write" onSubmit={submit}>
      {!isCopy && <ChoiceLinks label="Record source" name="values" options={VALUE_SOURCES} />}
      {isCopy && <DestinationField topic={topic} destination={destination} failed={initial.failed} />}
      <KeyField topic={destination.value} text={form.key} encoding={form.keyEncoding} />
      <ValueEditor topic={topic} form={form} isBytes={initial.base64.includes('value')} />
      <Headers
        headers={headers.value}
        isBytes={initial.base64.includes('headers')}
        change={(next) => (headers.value = next)}
      />
      <div class="bar fields">
        <label class="line">
          Partition
          <input class="field" name="partition" inputMode="numeric" pattern="\d*" placeholder="From the key" />
        </label>
        <label class="line">
          {source === 'made-up' ? 'Records' : 'Copies'}
          <input class="field" name="copies" type="number" min={1} max={10_000} defaultValue="1" />
        </label>
      </div>
      <label class="check">
        <input type="checkbox" name="fillIn" defaultChecked={!isCopy} />
        <span>
          Replace <code>{'{{seq}}'}</code> <code>{'{{uuid}}'}</code> <code>{'{{now}}'}</code>{' '}
          <code>{'{{random}}'}</code> in each record
        </span>
      </label>
      {form.isDuplicate.value && (
        <label class="check">
          <input type="checkbox" name="allowDuplicate" />
          Allow a duplicate
        </label>
      )}
      <div class="bar">
        <button
          class="button main"
          disabled={isBusy || (source === 'made-up' ? sampleId.value === null : schema.isLoading)}
        >
          Write
        </button>
        <a class="button quiet" href={`/topics/${encodeURIComponent(topic)}`}>
          Back to the records
        </a>
        <WriteResult topic={target.value} result={form.error.value ?? result.value} />
      </div>
    </form>
  )
}

interface DestinationFieldProps {
  readonly topic: string
  readonly destination: Signal<string>
  readonly failed: DeadLetterCopy | null
}

function DestinationField({ topic, destination, failed }: DestinationFieldProps): VNode {
  return (
    <label class="line">
      Topic
      <input
        class="field"
        name="topic"
        required
        autocomplete="off"
        spellcheck={false}
        value={destination.value}
        onInput={({ currentTarget }) => {
          destination.value = currentTarget.value
        }}
      />
      <span class="soft">
        {failed === null
          ? 'You can send the copy to a different topic.'
          : 'The copy omits the error headers, and the dead letter is marked as redriven.'}
      </span>
      {failed !== null && destination.value !== topic && <ReadersWarning topic={destination.value} />}
    </label>
  )
}

interface ValueEditorProps {
  readonly topic: string
  readonly form: FormState
  readonly isBytes: boolean
}

function ValueEditor({ topic, form, isBytes }: ValueEditorProps): VNode {
  const { source, hasValue, value, lines, destination, schema, sampleId } = form
  return (
    <>
      {isBytes && <ValueText label="Value in base64" text={value} isDisabled={!hasValue.value} />}
      {source === '' && !isBytes && (
        <OneValue
          topic={destination.value}
          text={value}
          schemaId={schema.id}
          message={schema.message.value}
          isDisabled={!hasValue.value}
        />
      )}
      {source === 'lines' && <ValueLines text={lines} />}
      {source === 'made-up' && <SampleValues topic={topic} schemaId={sampleId} message={schema.message.value} />}
      {source !== 'made-up' && !isBytes && <SchemaChoice {...schema} />}
      <MessageChoice {...schema} />
      {source === '' && (
        <label class="check">
          <input
            type="checkbox"
            checked={!hasValue.value}
            onInput={({ currentTarget }) => {
              hasValue.value = !currentTarget.checked
            }}
          />
          Tombstone: delete the key from a compacted topic
        </label>
      )}
    </>
  )
}

function WriteResult({
  topic,
  result,
}: {
  readonly topic: string
  readonly result: WrittenRecords | string | null
}): VNode {
  const shown = useRef<HTMLSpanElement>(null)
  // The result may appear below the edge of the viewport.
  useEffect(() => {
    if (result !== null) shown.current!.scrollIntoView({ block: 'nearest' })
  }, [result])
  if (result === null || typeof result === 'string') {
    return (
      <span class="bad-text" role="alert" ref={shown}>
        {result}
      </span>
    )
  }
  const { partition, offset, records, ms, notStored } = result
  const position = `${partition}:${offset}`
  return (
    <span role="status" ref={shown}>
      {records === 1 ? 'Written to ' : `${formatCount(records)} records written, starting at `}
      <a class="link data" href={`/topics/${encodeURIComponent(topic)}?record=${position}`}>
        {position}
      </a>{' '}
      <span class="soft">in {ms < 1000 ? `${Math.ceil(ms)} ms` : formatDuration(ms)}</span>
      {notStored !== undefined && (
        <span class="warn-text">
          {' '}
          The dead letter is still pending, so a redrive would deliver it again. {notStored}
        </span>
      )}
    </span>
  )
}

interface HeadersProps {
  readonly headers: readonly Header[]
  readonly isBytes: boolean
  readonly change: (headers: readonly Header[]) => void
}

function Headers({ headers, isBytes, change }: HeadersProps): VNode {
  const set = (index: number, part: Partial<Header>): void =>
    change(headers.with(index, { ...headers[index]!, ...part }))
  return (
    <fieldset>
      <legend>Headers{isBytes && ' (values in base64)'}</legend>
      {headers.map(({ name, value }, index) => (
        <div key={index} class="header">
          <input
            class="field data"
            aria-label={`Name of header ${index + 1}`}
            placeholder="Name"
            required={value !== ''}
            value={name}
            onInput={({ currentTarget }) => set(index, { name: currentTarget.value })}
          />
          <input
            class="field data"
            aria-label={`Value of header ${index + 1}`}
            placeholder={value === null ? 'null' : 'Value'}
            value={value ?? ''}
            onInput={({ currentTarget }) => set(index, { value: currentTarget.value })}
          />
          <button
            class="button quiet"
            type="button"
            aria-label={`Remove header ${index + 1}`}
            onClick={() => change(headers.toSpliced(index, 1))}
          >
            Remove
          </button>
        </div>
      ))}
      <button class="button small" type="button" onClick={() => change([...headers, { name: '', value: '' }])}>
        Add a header
      </button>
    </fieldset>
  )
}

/** Pretty-prints JSON for editing, but only if it round-trips, so that numbers keep their digits. */
function prettyPrint(text: string, isCopy: boolean): string {
  if (!isCopy || !/^\s*[{[]/.test(text)) return text
  try {
    const value = JSON.parse(text) as unknown
    return JSON.stringify(value) === text ? JSON.stringify(value, null, 2) : text
  } catch {
    return text
  }
}
