import type { VNode } from 'preact'
import { useMemo } from 'preact/hooks'
import type { Payload } from '../../../src/record-types.ts'
import { bytesOf, hexRows, textOf } from '../../bytes.ts'
import { bytes as sizeInWords } from '../../format.ts'
import { type Json, parseJson } from '../../json.ts'
import { JsonTree } from '../../parts/json-tree.tsx'
import { go, query, withQuery } from '../../state/route.ts'
import { chosenColumns, withColumn } from './columns.ts'

const FORMATS = ['JSON', 'Text', 'Bytes'] as const
type Format = (typeof FORMATS)[number]

/** The text of the bytes, or their hexadecimal digits if they are not text. */
export function readable(bytes: Uint8Array): string {
  return textOf(bytes) ?? Array.from(bytes, (byte) => byte.toString(16).padStart(2, '0')).join('')
}

interface PayloadProps {
  readonly payload: Payload | null
  readonly isKey: boolean
  readonly loadAll: () => void
}

/** Shows the bytes in the best format that fits them. The user can choose another one. */
export function PayloadView({ payload, isKey, loadAll }: PayloadProps): VNode {
  const { bytes, text, json } = useMemo(() => {
    const all = payload === null ? new Uint8Array() : bytesOf(payload)
    const readableText = payload?.decoded?.text ?? textOf(all)
    return { bytes: all, text: readableText, json: readableText === null ? null : parseJson(readableText) }
  }, [payload])
  if (payload === null) {
    return (
      <p class="soft gap">
        {isKey ? 'This record has no key.' : 'No value: this record deletes its key when the topic is compacted.'}
      </p>
    )
  }
  const best: Format = json !== null && 'entries' in json ? 'JSON' : text === null ? 'Bytes' : 'Text'
  const wanted = FORMATS.find((one) => one.toLowerCase() === query('format')) ?? best
  const fits = { JSON: json !== null, Text: text !== null, Bytes: true }
  const format = fits[wanted] ? wanted : best
  return (
    <>
      <p class="bar formats">
        <span class="choice">
          {FORMATS.filter((one) => fits[one]).map((one) => (
            <a
              key={one}
              href={withQuery({ format: one.toLowerCase() })}
              aria-current={one === format ? 'true' : undefined}
            >
              {one}
            </a>
          ))}
        </span>
        <span class="dim end">{sizeInWords(payload.size)}</span>
      </p>
      {payload.decoded !== null && <p class="soft">Written with the {payload.decoded.schema}.</p>}
      {json === null && (text === null || bytes.length === payload.size) && (
        <p class="soft">{whyNotJson(payload, text)}</p>
      )}
      {format === 'JSON' ? (
        <JsonTree json={json!} {...(isKey ? {} : { actions: filterActions })} />
      ) : (
        <pre class="data" tabIndex={0}>
          {format === 'Text' ? text : hexRows(bytes)}
        </pre>
      )}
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

/** Returns nothing for a text that does not look like JSON. */
function whyNotJson({ problem }: Payload, text: string | null): string | null {
  if (problem !== null) return problem
  if (text === null) return 'The bytes are no text in UTF-8, and they name no schema.'
  if (!/^\s*[{[]/.test(text)) return null
  try {
    JSON.parse(text)
    return null
  } catch (error) {
    return `This is not valid JSON: ${(error as Error).message}`
  }
}

function filterActions(path: string, value: Json & { readonly text: string }): VNode {
  const literal = value.kind === 'text' ? JSON.stringify(value.text) : value.text
  const add = (operator: string): void => {
    const before = query('filter')
    const isExpression = /[=<>]/.test(before)
    go(withQuery({ filter: `${isExpression ? `${before} && ` : ''}${path} ${operator} ${literal}` }))
  }
  return (
    <span class="acts">
      <button type="button" onClick={() => add('==')}>
        Only this
      </button>
      <button type="button" onClick={() => add('!=')}>
        Not this
      </button>
      {!path.includes(',') && (
        <button type="button" onClick={() => go(withColumn(path))}>
          {chosenColumns().includes(path) ? 'No column' : 'Column'}
        </button>
      )}
    </span>
  )
}
