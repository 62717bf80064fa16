/** The detail panel of the selected record. */

import { useSignal } from '@preact/signals'
import type { VNode } from 'preact'
import { useEffect, useLayoutEffect, useRef } from 'preact/hooks'
import { sqlString } from '../../../src/filter/syntax.ts'
import type { Payload, RecordRow, WholeRecord } from '../../../src/record-types.ts'
import { ActionLink } from '../../components/action.tsx'
import { CloseButton } from '../../components/close.tsx'
import { CopyButton } from '../../components/copy.tsx'
import { restoreFocus } from '../../components/focus.ts'
import { Loading } from '../../components/loading.tsx'
import { unmaskParameter } from '../../components/masked.tsx'
import { FailureNotice } from '../../components/notice.tsx'
import { formatBytes, formatCount, formatTimestamp } from '../../format.ts'
import { callApi } from '../../state/api.ts'
import { currentUrl, fullUrl, navigate, queryParam, withQuery } from '../../state/route.ts'
import { resetHref } from '../group/reset-href.ts'
import { describeWindow } from './key-window.tsx'
import { displayText, isTruncated, PayloadView } from './payload.tsx'
import { recordPosition } from './search.ts'
import { TRANSACTION_LABELS } from './transaction.tsx'

interface DetailProps {
  readonly topic: string
  /** The parameters of the list that also apply to one record. */
  readonly decoding: string
  /** The path of the topic in the API. */
  readonly path: string
  /** `partition:offset` */
  readonly position: string
  readonly records: readonly RecordRow[]
}

export function RecordDetail({ topic, decoding, path, position, records }: DetailProps): VNode {
  const record = useSignal<WholeRecord | null>(null)
  const error = useSignal<string | null>(null)
  const source = `${path}/records/${position.replace(':', '/')}`
  const load = async (whole: string): Promise<void> => {
    error.value = null
    try {
      const parameters = new URLSearchParams(`${whole}&${decoding}`)
      record.value = await callApi<WholeRecord>(parameters.size === 0 ? source : `${source}?${parameters.toString()}`)
    } catch (failure) {
      error.value = (failure as Error).message
    }
  }
  useEffect(() => void load(''), [])
  const wholeValue = async (): Promise<string> =>
    displayText((await callApi<WholeRecord>(`${source}?whole=1&${decoding}`)).value!)
  const panel = useRef<HTMLElement>(null)
  useLayoutEffect(() => {
    panel.current!.focus({ preventScroll: true })
    findRecordLink(position)?.scrollIntoView({ block: 'nearest' })
    return () => restoreFocus(() => findRecordLink(position))
  }, [])
  const index = records.findIndex((record) => recordPosition(record) === position)
  const neighbour = (step: number): string | undefined => {
    const next = index < 0 ? undefined : records[index + step]
    return next === undefined ? undefined : withQuery({ record: recordPosition(next) })
  }
  return (
    <aside class="detail" aria-label="Selected record" tabIndex={-1} ref={panel}>
      <div class="bar">
        <h2 class="data">{position}</h2>
        <span class="soft">{record.value === null ? '' : formatTimestamp(record.value.time)}</span>
        <span class="end" />
        <NavigationLink label="Previous record" sign="↑" keys="k ArrowUp" href={neighbour(-1)} />
        <NavigationLink label="Next record" sign="↓" keys="j ArrowDown" href={neighbour(1)} />
        <CloseButton parameter="record" />
      </div>
      {error.value !== null && (
        <div class="gap">
          <FailureNotice text={error.value}>
            <button
              class="button small"
              type="button"
              onClick={() => void load(record.value === null ? '' : '?whole=1')}
            >
              Try again
            </button>
          </FailureNotice>
        </div>
      )}
      {record.value === null && <Loading error={error.value} />}
      {record.value !== null && (
        <Content topic={topic} record={record.value} loadAll={() => void load('?whole=1')} wholeValue={wholeValue} />
      )}
    </aside>
  )
}

/** A record's link in the list, if its row is rendered. */
function findRecordLink(position: string): HTMLElement | undefined {
  const links = [...document.querySelectorAll<HTMLAnchorElement>('.records a.name')]
  return links.find(({ search }) => new URLSearchParams(search).get('record') === position)
}

interface NavigationLinkProps {
  readonly label: string
  readonly sign: string
  /** Keyboard shortcuts. */
  readonly keys: string
  readonly href: string | undefined
}

function NavigationLink({ label, sign, keys, href }: NavigationLinkProps): VNode {
  return (
    <button
      class="button quiet small"
      type="button"
      aria-label={label}
      aria-keyshortcuts={keys}
      disabled={href === undefined}
      onClick={() => navigate(href!, true)}
    >
      {sign}
    </button>
  )
}

interface ContentProps {
  readonly topic: string
  readonly record: WholeRecord
  readonly loadAll: () => void
  readonly wholeValue: () => Promise<string>
}

/** The filter is part of the URL, whose length servers limit. */
const MAX_KEY_LENGTH = 1000

function SameKeyLink({ payload }: { readonly payload: Payload }): VNode | null {
  const text = displayText(payload, '0x')
  if (text.length > MAX_KEY_LENGTH) return null
  // Binary keys are shown in hex.
  const hex = displayText(payload)
  const filter = `_key = ${text === hex ? sqlString(text) : `to_bytes('${hex}', 'hex')`}`
  return <a href={withQuery({ filter, start: '', at: '', partition: '', paused: '' })}>Same key</a>
}

function Content({ topic, record, loadAll, wholeValue }: ContentProps): VNode {
  const { key, value, headers, readers, transaction } = record
  const part = queryParam('part')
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
        {key !== null && key.isMasked !== true && <SameKeyLink payload={key} />}
      </nav>
      {transaction !== null && (
        <p class={transaction === 'committed' ? 'soft gap' : 'warn-text gap'}>{TRANSACTION_LABELS[transaction]}</p>
      )}
      {record.window !== undefined && <p class="soft gap">{describeWindow(record.window, key?.isMasked === true)}</p>}
      {part === 'headers' ? (
        <Headers headers={headers} loadAll={loadAll} />
      ) : (
        <PayloadView key={part} payload={shown} isKey={part === 'key'} loadAll={loadAll} />
      )}
      {readers.length > 0 && <GroupProgress topic={topic} record={record} />}
      <p class="bar">
        {value !== null && (
          <CopyButton
            label={value.isMasked === true ? 'Copy masked value' : 'Copy value'}
            text={() => (isTruncated(value) ? wholeValue() : displayText(value))}
          />
        )}
        <CopyButton label="Copy link" text={() => fullUrl()} />
        <ActionLink
          href={`${currentUrl.value.pathname}/write?from=${record.partition}:${record.offset}${unmaskParameter('&')}`}
        >
          Edit and resend
        </ActionLink>
        {key !== null && value !== null && (
          <ActionLink
            href={`${currentUrl.value.pathname}/write?from=${record.partition}:${record.offset}&tombstone=1${unmaskParameter('&')}`}
          >
            Write a tombstone
          </ActionLink>
        )}
      </p>
    </>
  )
}

function GroupProgress({ topic, record }: Pick<ContentProps, 'topic' | 'record'>): VNode {
  return (
    <>
      <h3>Consumer group progress</h3>
      <ul class="readby">
        {record.readers.map(({ group, before }) => (
          <li key={group}>
            <span class={`is ${before === null ? 'ok' : 'idle'}`}>
              <span class="cut" title={group}>
                {group}
              </span>
            </span>
            <span class="soft">
              {before === null ? 'consumed' : before === '0' ? 'next to consume' : `≈ ${formatCount(before)} to go`}
            </span>
            {before !== null && (
              <a
                class="link"
                href={resetHref(group, {
                  topic,
                  partition: record.partition,
                  to: 'offset',
                  value: BigInt(record.offset) + 1n,
                })}
                aria-label={`Skip past this record for ${group}`}
              >
                Skip past
              </a>
            )}
          </li>
        ))}
      </ul>
    </>
  )
}

function Headers({ headers, loadAll }: Pick<WholeRecord, 'headers'> & Pick<ContentProps, 'loadAll'>): VNode {
  if (headers.length === 0) return <p class="soft gap">This record has no headers.</p>
  return (
    <ol class="tree data">
      {headers.map(({ name, value }, index) => (
        <li key={index}>
          <span class="step">{name}</span>
          <span>
            {value === null ? <span class="dim">null</span> : displayText(value)}
            {value !== null && isTruncated(value) && (
              <button class="button small" type="button" onClick={loadAll}>
                Load all {formatBytes(value.size)}
              </button>
            )}
          </span>
        </li>
      ))}
    </ol>
  )
}
