import type { VNode } from 'preact'
import { useMemo } from 'preact/hooks'
import { addCondition, sqlString } from '../../../src/filter/syntax.ts'
import type { Payload } from '../../../src/record-types.ts'
import { bytesOf, decodeFixedWidth, hexOf, hexRows, textOf } from '../../bytes.ts'
import { JsonTree } from '../../components/json-tree.tsx'
import { formatBytes as sizeInWords } from '../../format.ts'
import { type Json, parseJson } from '../../json.ts'
import { navigate, queryParam, withQuery } from '../../state/route.ts'
import { chosenColumns, withColumn } from './columns.ts'
import { useUnpacked } from './unpacked.ts'

export function isTruncated({ base64, size }: Payload): boolean {
  return atob(base64).length < size
}

/** The decoded text, the text of the bytes, or their hexadecimal digits after `prefix` if they are not text. */
export function displayText(payload: Payload, prefix = ''): string {
  const bytes = bytesOf(payload)
  return payload.decoded?.text ?? textOf(bytes, bytes.length < payload.size) ?? prefix + hexOf(bytes)
}

interface PayloadProps {
  readonly payload: Payload | null
  readonly isKey: boolean
  readonly loadAll: () => void
}

interface Content {
  readonly bytes: Uint8Array
  readonly text: string | null
  readonly json: Json | null
}

/** Every interpretation of a payload. */
interface Decodings extends Content, NonNullable<ReturnType<typeof useUnpacked>> {
  readonly payload: Payload
  /** Fixed-width formats that match the length, by name. */
  readonly fixed: Readonly<Record<string, string>>
}

function parseContent(payload: Payload | null): Content {
  const bytes = payload === null ? new Uint8Array() : bytesOf(payload)
  const text = payload?.decoded?.text ?? textOf(bytes, bytes.length < (payload?.size ?? 0))
  return { bytes, text, json: text === null ? null : parseJson(text) }
}

/** Shows a payload in its most likely format, and lets the user select another. */
export function PayloadView({ payload, isKey, loadAll }: PayloadProps): VNode | null {
  const content = useMemo(() => parseContent(payload), [payload])
  const { bytes, text } = content
  const unpacked = useUnpacked(text === null ? bytes : null, bytes.length < (payload?.size ?? 0))
  if (payload === null) {
    return (
      <p class="soft gap">
        {isKey ? 'This record has no key.' : 'Tombstone: this record deletes its key when the topic is compacted.'}
      </p>
    )
  }
  if (unpacked === null) return null
  const fixed = payload.isMasked === true ? {} : decodeFixedWidth(bytes)
  // A number or a UUID can look like a short map by chance.
  const detectedFormat = Object.keys(fixed).length === 0 ? unpacked.detectedFormat : null
  const decodings = { ...content, ...unpacked, payload, fixed, detectedFormat }
  const formats = availableFormats(decodings)
  const format =
    formats.find((candidate) => candidate.toLowerCase() === queryParam('format')) ?? defaultFormat(decodings)
  return (
    <>
      <p class="bar formats">
        <span class="choice">
          {formats.map((candidate) => (
            <a
              key={candidate}
              href={withQuery({ format: candidate.toLowerCase() })}
              aria-current={candidate === format ? 'true' : undefined}
            >
              {candidate}
            </a>
          ))}
        </span>
        <span class="dim end">{payload.isMasked === true ? 'masked' : sizeInWords(payload.size)}</span>
      </p>
      <DecodingNotes {...decodings} />
      <Body decodings={decodings} format={format} isKey={isKey} />
      {bytes.length < payload.size && (
        <p class="bar">
          <span class="soft">Only the first {sizeInWords(bytes.length)} are shown.</span>
          <button class="button small" type="button" onClick={loadAll}>
            Load all
          </button>
        </p>
      )}
    </>
  )
}

function availableFormats({ payload, text, json, values, fixed }: Decodings): string[] {
  return [
    ...(json === null ? [] : ['JSON']),
    ...(text === null ? [] : ['Text']),
    ...Object.keys(values),
    ...Object.keys(fixed),
    ...(payload.isMasked === true && text !== null ? [] : ['Bytes']),
  ]
}

function defaultFormat({ text, json, detectedFormat }: Decodings): string {
  if (json !== null && 'entries' in json) return 'JSON'
  return text === null ? (detectedFormat ?? 'Bytes') : 'Text'
}

function DecodingNotes({ payload, bytes, text, json, fixed, detectedFormat, problems }: Decodings): VNode {
  return (
    <>
      {payload.decoded !== null && <p class="soft">Written with the {payload.decoded.schema}.</p>}
      {json === null && detectedFormat === null && (text === null || bytes.length === payload.size) && (
        <p class="soft">{whyNotJson(payload, text, Object.keys(fixed))}</p>
      )}
      {detectedFormat === null &&
        problems.map((problem) => (
          <p key={problem} class="soft">
            {problem}
          </p>
        ))}
    </>
  )
}

interface BodyProps {
  readonly decodings: Decodings
  readonly format: string
  readonly isKey: boolean
}

function Body({ decodings, format, isKey }: BodyProps): VNode {
  const { bytes, text, json, values, fixed } = decodings
  if (format === 'JSON') return <JsonTree json={json!} {...(isKey ? {} : { actions: filterActions })} />
  const packed = values[format]
  if (packed !== undefined && 'entries' in packed && packed.entries.length > 0) {
    return <JsonTree key={format} json={packed} />
  }
  return (
    <pre class="data" tabIndex={0}>
      {format === 'Text' ? text : packed === undefined ? (fixed[format] ?? hexRows(bytes)) : singleValue(packed)}
    </pre>
  )
}

function singleValue(value: Json): string {
  if ('entries' in value) return value.kind === 'array' ? '[]' : '{}'
  return value.kind === 'text' ? JSON.stringify(value.text) : value.text
}

/** Returns nothing for a string that does not look like JSON. */
function whyNotJson({ problem }: Payload, text: string | null, matching: readonly string[]): string | null {
  if (text === null) {
    const tried = `Could not decode with a schema, as JSON or as UTF-8 text. ${problem ?? 'The data is binary and has no schema id.'}`
    return matching.length === 0 ? tried : `${tried} Its length matches ${matching.join(' and ')}.`
  }
  if (problem !== null) return problem
  if (!/^\s*[{[]/.test(text)) return null
  try {
    JSON.parse(text)
    return null
  } catch (error) {
    return `This is not valid JSON: ${(error as Error).message}`
  }
}

function filterActions(path: string, value: Json & { readonly text: string }): VNode {
  const literal = value.kind === 'text' ? sqlString(value.text) : value.text
  const [same, other] = literal === 'null' ? ['is', 'is not'] : ['=', 'is distinct from']
  const add = (operator: string): void =>
    navigate(withQuery({ filter: addCondition(queryParam('filter'), `${path} ${operator} ${literal}`) }))
  return (
    <span class="acts">
      <button type="button" onClick={() => add(same)}>
        Include{' '}
      </button>
      <button type="button" onClick={() => add(other)}>
        Exclude
      </button>
      {!path.includes(',') && (
        <button type="button" onClick={() => navigate(withColumn(path))}>
          {chosenColumns().includes(path) ? 'Hide column' : 'Add column'}
        </button>
      )}
    </span>
  )
}
