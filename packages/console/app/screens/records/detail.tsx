/** One record, with everything that is known about it. */
import { useSignal } from '@preact/signals'
import type { VNode } from 'preact'
import { useEffect } from 'preact/hooks'
import type { RecordRow, WholeRecord } from '../../../src/record-types.ts'
import { bytesOf } from '../../bytes.ts'
import { count, moment } from '../../format.ts'
import { Close } from '../../parts/close.tsx'
import { Copy } from '../../parts/copy.tsx'
import { Failure } from '../../parts/notice.tsx'
import { call } from '../../state/api.ts'
import { address, go, query, withQuery } from '../../state/route.ts'
import { placeOf } from './list.tsx'
import { PayloadView, readable } from './payload.tsx'

interface DetailProps {
  /** The path of the topic in the API. */
  readonly path: string
  /** `partition:offset` */
  readonly place: string
  readonly records: readonly RecordRow[]
}

export function RecordDetail({ path, place, records }: DetailProps): VNode {
  const record = useSignal<WholeRecord | null>(null)
  const error = useSignal<string | null>(null)
  const load = async (whole: string): Promise<void> => {
    try {
      record.value = await call<WholeRecord>(`${path}/records/${place.replace(':', '/')}${whole}`)
    } catch (failure) {
      error.value = (failure as Error).message
    }
  }
  useEffect(() => void load(''), [])
  const at = records.findIndex((one) => placeOf(one) === place)
  const neighbour = (step: number): string | undefined => {
    const next = at < 0 ? undefined : records[at + step]
    return next === undefined ? undefined : withQuery({ record: placeOf(next) })
  }
  return (
    <aside class="detail" aria-label="Selected record">
      <div class="bar">
        <h2 class="data">{place}</h2>
        <span class="soft">{record.value === null ? '' : moment(record.value.time)}</span>
        <span class="end" />
        <Step label="Previous record" sign="↑" href={neighbour(-1)} />
        <Step label="Next record" sign="↓" href={neighbour(1)} />
        <Close parameter="record" />
      </div>
      {error.value !== null && <Failure text={error.value} />}
      {record.value !== null && <Content record={record.value} loadAll={() => void load('?whole=1')} />}
    </aside>
  )
}

interface StepProps {
  readonly label: string
  readonly sign: string
  readonly href: string | undefined
}

function Step({ label, sign, href }: StepProps): VNode {
  return (
    <button
      class="button quiet small"
      type="button"
      aria-label={label}
      disabled={href === undefined}
      onClick={() => go(href!, true)}
    >
      {sign}
    </button>
  )
}

function Content({ record, loadAll }: { readonly record: WholeRecord; readonly loadAll: () => void }): VNode {
  const { key, value, headers, readers } = record
  const part = query('part')
  const parts = [
    ['', 'Value'],
    ['key', 'Key'],
    ['headers', headers.length === 0 ? 'Headers' : `Headers ${headers.length}`],
  ] as const
  const shown = part === 'key' ? key : value
  return (
    <>
      <nav class="tabs" aria-label="Record">
        {parts.map(([id, title]) => (
          <a key={id} href={withQuery({ part: id })} aria-current={part === id ? 'true' : undefined}>
            {title}
          </a>
        ))}
      </nav>
      {part === 'headers' ? (
        <Headers headers={headers} />
      ) : (
        <PayloadView key={part} payload={shown} isKey={part === 'key'} loadAll={loadAll} />
      )}
      {readers.length > 0 && (
        <>
          <h3>Who has read it</h3>
          <ul class="readby">
            {readers.map(({ group, before }) => (
              <li key={group}>
                <span class={`is ${before === null ? 'ok' : 'idle'}`}>{group}</span>
                <span class="soft">
                  {before === null
                    ? 'has read it'
                    : before === '0'
                      ? 'reads it next'
                      : `not yet, ≈ ${count(before)} before it`}
                </span>
              </li>
            ))}
          </ul>
        </>
      )}
      <p class="bar">
        {value !== null && <Copy label="Copy value" text={() => readable(bytesOf(value))} />}
        <Copy label="Copy link" text={() => address.value.href} />
        <a class="button" href={`${address.value.pathname}/write?from=${record.partition}:${record.offset}`}>
          Edit and resend
        </a>
      </p>
    </>
  )
}

function Headers({ headers }: Pick<WholeRecord, 'headers'>): VNode {
  if (headers.length === 0) return <p class="soft gap">This record has no headers.</p>
  return (
    <ol class="tree data">
      {headers.map(({ name, value }, at) => (
        <li key={at}>
          <span class="step">{name}</span>
          <span>{value === null ? <span class="dim">null</span> : readable(bytesOf(value))}</span>
        </li>
      ))}
    </ol>
  )
}
