/** Why the records of a dead letter topic have failed, and a way to redrive them. */

import { useSignal } from '@preact/signals'
import type { VNode } from 'preact'
import type { FailureReason, Failures, RedriveProgress } from '../../../src/record-types.ts'
import { MASKED } from '../../../src/records/masked.ts'
import { Action } from '../../components/action.tsx'
import { TimeAgo } from '../../components/duration.tsx'
import { MaskNotice, unmaskParameter } from '../../components/masked.tsx'
import { FailureNotice } from '../../components/notice.tsx'
import { type Column, Table } from '../../components/table.tsx'
import { formatCount, plural } from '../../format.ts'
import { previewChange } from '../../state/change.ts'
import { readLines } from '../../state/lines.ts'
import { useLive } from '../../state/live.ts'
import { TopicFrame } from './head.tsx'

export function TopicFailures({ name }: { readonly name: string }): VNode {
  const path = `/api/topics/${encodeURIComponent(name)}`
  const { data, error } = useLive<Failures>(`${path}/failures${unmaskParameter('?')}`, 'sparingly')
  const reasons = data?.reasons ?? null
  const waiting = countWaiting(reasons ?? [])
  return (
    <TopicFrame name={name}>
      {() => (
        <>
          <MaskNotice
            isMasked={reasons?.some(({ reason }) => reason === MASKED) === true}
            text="Reasons are masked, because they can quote tagged fields."
          />
          {error !== null && (
            <section>
              <FailureNotice text={error} />
            </section>
          )}
          {reasons?.length === 0 && (
            <section class="empty">
              <h2>No failed records</h2>
              <p>Consumers, connectors and streams write records here that they cannot process.</p>
            </section>
          )}
          {(reasons === null ? error === null : reasons.length > 0) && (
            <section aria-labelledby="reasons">
              <div class="bar">
                <h2 id="reasons">
                  {reasons === null ? 'Loading failure reasons …' : `${plural(waiting, 'dead letter')} pending`}
                </h2>
                <span class="end" />
                {reasons !== null && <RedriveButton path={path} reasons={reasons} only={null} />}
              </div>
              <Table label="Reasons" kind="reasons" columns={columnsOf(path)} rows={reasons} keyOf={nameOf} />
            </section>
          )}
        </>
      )}
    </TopicFrame>
  )
}

function nameOf({ group, origin, reason }: FailureReason): string {
  return JSON.stringify([group, origin, reason])
}

function countWaiting(reasons: readonly FailureReason[]): number {
  return reasons.reduce((total, { waiting }) => total + waiting, 0)
}

function linkTo(kind: 'groups' | 'topics', name: string | null): VNode {
  if (name === null) return <span class="dim">unknown</span>
  return (
    <a class="name" href={`/${kind}/${encodeURIComponent(name)}`}>
      {name}
    </a>
  )
}

function columnsOf(path: string): readonly Column<FailureReason>[] {
  return [
    {
      id: 'reason',
      head: 'Reason',
      kind: 'cut wrapped',
      cell: ({ reason }) => reason ?? <span class="dim">unknown</span>,
    },
    { id: 'group', head: 'Group', kind: 'wide cut', cell: ({ group }) => linkTo('groups', group) },
    { id: 'origin', head: 'Original topic', kind: 'wide cut', cell: ({ origin }) => linkTo('topics', origin) },
    {
      id: 'waiting',
      head: 'Pending',
      kind: 'n',
      sortKey: ({ waiting }) => waiting,
      cell: ({ waiting }) => formatCount(waiting),
    },
    { id: 'redriven', head: 'Redriven', kind: 'n wider soft', cell: ({ redriven }) => formatCount(redriven) },
    {
      id: 'newest',
      head: 'Newest',
      kind: 'n wider soft roomy',
      cell: ({ newest }) => <TimeAgo time={newest} now={Date.now()} />,
    },
    {
      id: 'action',
      head: <span class="hidden">Action</span>,
      kind: 'n',
      cell: (only) => <RedriveButton path={path} reasons={[only]} only={only} />,
    },
  ]
}

interface RedriveProps {
  readonly path: string
  readonly reasons: readonly FailureReason[]
  /** null for all records. */
  readonly only: FailureReason | null
}

function RedriveButton({ path, reasons, only }: RedriveProps): VNode {
  const plan = (fields: FormData) => {
    const url = `${path}/redrive${unmaskParameter('?')}`
    const text = (name: string): string | null => (fields.get(name) as string | null) || null
    const body = {
      only: only && { group: only.group, origin: only.origin, reason: only.reason },
      toOriginal: text('toOriginal'),
      perSecond: text('perSecond'),
      delete: fields.has('delete'),
    }
    return previewChange(url, { method: 'POST', body }, (request, signal, showProgress) =>
      readLines<RedriveProgress>(url, { ...request, signal }, ({ redriven }) =>
        showProgress(`${formatCount(redriven)} redriven`),
      ),
    )
  }
  return (
    <Action label={only === null ? 'Redrive all' : 'Redrive'} title="Redrive failed records" plan={plan}>
      <RedriveTarget origin={reasons.find(({ origin, waiting }) => origin !== null && waiting > 0)?.origin ?? ''} />
      <label class="line">
        Maximum records per second
        <input class="field" name="perSecond" type="number" min={1} placeholder="No limit" />
      </label>
      {only === null && (
        <label class="check">
          <input type="checkbox" name="delete" />
          Delete the records from this topic afterwards. This cannot be undone
        </label>
      )}
    </Action>
  )
}

function RedriveTarget({ origin }: { readonly origin: string }): VNode {
  const isToOriginal = useSignal(false)
  return (
    <>
      {!isToOriginal.value && <p>Each record is redelivered once, and only to the group that failed to process it.</p>}
      <label class="check">
        <input type="checkbox" onInput={({ currentTarget }) => (isToOriginal.value = currentTarget.checked)} />
        Write to the original topic instead
      </label>
      {isToOriginal.value && (
        <label class="line">
          Original topic
          <input class="field" name="toOriginal" required autocomplete="off" spellcheck={false} defaultValue={origin} />
        </label>
      )}
    </>
  )
}
