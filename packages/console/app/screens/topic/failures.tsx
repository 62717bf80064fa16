/** Why the records of a dead letter topic have failed, and a way to try them again. */
import { type Signal, useSignal } from '@preact/signals'
import type { VNode } from 'preact'
import { useEffect, useMemo, useRef } from 'preact/hooks'
import type { FailureReason, Failures, SentBack } from '../../../src/record-types.ts'
import { ago, count, moment, plural } from '../../format.ts'
import { Action } from '../../parts/action.tsx'
import { Failure } from '../../parts/notice.tsx'
import { type Column, Table } from '../../parts/table.tsx'
import { call } from '../../state/api.ts'
import { readLines } from '../../state/lines.ts'
import { saved } from '../../state/saved.ts'
import { TopicFrame } from './head.tsx'
import { lastSending, nameOf, type Sending, sendingsOf, withSending } from './sent-back.ts'

export function TopicFailures({ name }: { readonly name: string }): VNode {
  const failures = useSignal<Failures | null>(null)
  const error = useSignal<string | null>(null)
  const stored = useMemo(() => saved(`sent back ${name}`), [name])
  const sendings = sendingsOf(stored.value)
  const path = `/api/topics/${encodeURIComponent(name)}`
  const load = async (): Promise<void> => {
    try {
      failures.value = await call<Failures>(`${path}/failures`)
      error.value = null
    } catch (failure) {
      error.value = (failure as Error).message
    }
  }
  const done = async (sending: Sending): Promise<void> => {
    stored.value = withSending(stored.value, sending)
    await load()
  }
  useEffect(() => void load(), [])
  const reasons = failures.value?.reasons ?? null
  const all = reasons?.reduce((total, { records }) => total + records, 0) ?? 0
  return (
    <TopicFrame name={name}>
      {() => (
        <>
          {error.value !== null && (
            <section>
              <Failure text={error.value} />
            </section>
          )}
          {reasons?.length === 0 && (
            <section class="empty">
              <h2>No failed records</h2>
              <p>Consumers, connectors and streams write records here that they cannot process.</p>
            </section>
          )}
          {(reasons === null || reasons.length > 0) && error.value === null && (
            <section aria-labelledby="reasons">
              <div class="bar">
                <h2 id="reasons">{reasons === null ? 'Reading the reasons …' : `${plural(all, 'record')} failed`}</h2>
                <span class="end" />
                {reasons !== null && (
                  <SendBack path={path} reasons={reasons} only={null} sendings={sendings} done={done} />
                )}
              </div>
              <Table
                label="Reasons"
                kind="reasons"
                columns={columnsOf({ path, sendings, done })}
                rows={reasons}
                keyOf={nameOf}
              />
            </section>
          )}
          {sendings.length > 0 && <Sendings sendings={sendings} />}
        </>
      )}
    </TopicFrame>
  )
}

function Sendings({ sendings }: Pick<SendBackProps, 'sendings'>): VNode {
  return (
    <section aria-labelledby="sendings">
      <h2 id="sendings">Sent back from this browser</h2>
      <div role="status">
        {sendings.map(({ time, sent, what, deleted }) => (
          <p key={time} class="gap">
            <span class="soft">{moment(time)}</span> {plural(sent, 'record')} sent back: {what}.{' '}
            <span class="soft">{deleted ? 'Then deleted here.' : 'Not deleted here.'}</span>
          </p>
        ))}
      </div>
    </section>
  )
}

function columnsOf(shared: Pick<SendBackProps, 'path' | 'sendings' | 'done'>): readonly Column<FailureReason>[] {
  return [
    { id: 'reason', head: 'Reason', kind: 'cut', cell: ({ reason }) => reason ?? <span class="dim">not known</span> },
    {
      id: 'origin',
      head: 'Came from',
      kind: 'wide cut',
      cell: ({ origin }) =>
        origin === null ? (
          <span class="dim">not known</span>
        ) : (
          <a class="name" href={`/topics/${encodeURIComponent(origin)}`}>
            {origin}
          </a>
        ),
    },
    { id: 'records', head: 'Records', kind: 'n', by: ({ records }) => records, cell: ({ records }) => count(records) },
    { id: 'newest', head: 'Newest', kind: 'n wide soft', cell: ({ newest }) => ago(newest, Date.now()) },
    {
      id: 'sent',
      head: 'Sent back',
      kind: 'n wide',
      cell: (one) => {
        const last = lastSending(shared.sendings, [nameOf(one)])
        return last === undefined ? '' : moment(last.time)
      },
    },
    {
      id: 'action',
      head: <span class="hidden">Action</span>,
      kind: 'n',
      cell: (only) => <SendBack {...shared} reasons={[only]} only={only} />,
    },
  ]
}

interface SendBackProps {
  readonly path: string
  readonly reasons: readonly FailureReason[]
  /** null for all records. */
  readonly only: FailureReason | null
  readonly sendings: readonly Sending[]
  readonly done: (sending: Sending) => Promise<void>
}

function SendBack({ path, reasons, only, sendings, done }: SendBackProps): VNode {
  const records = reasons.reduce((total, one) => total + one.records, 0)
  const names = reasons.map(nameOf)
  const last = lastSending(sendings, names)
  const progress = useSignal<SentBack | null>(null)
  const stop = useRef(new AbortController())
  const run = async (fields: FormData): Promise<void> => {
    const text = (name: string): string | null => (fields.get(name) as string | null) || null
    const body = {
      only,
      target: text('target'),
      perSecond: text('perSecond'),
      ...(fields.has('delete') ? { delete: true } : {}),
    }
    progress.value = null
    let [sent, skipped, deleted] = [0, 0, false]
    stop.current = new AbortController()
    const { signal } = stop.current
    try {
      await readLines<SentBack>(`${path}/send-back`, { method: 'POST', body, signal }, (now) => {
        progress.value = now
        ;({ sent, skipped, deleted } = now)
      })
    } finally {
      // A sending that stops halfway has also written records.
      const what = only === null ? 'all reasons' : (only.reason ?? 'reason not known')
      if (sent > 0) await done({ time: Date.now(), sent, reasons: names, what, deleted })
    }
    if (skipped > 0)
      throw new Error(
        `${plural(skipped, 'record')} stayed here, because they name no topic that exists, or have too many headers.`,
      )
  }
  const closed = (): void => {
    stop.current.abort()
    progress.value = null
  }
  return (
    <Action
      label={only === null ? 'Send all back' : last === undefined ? 'Send back' : 'Send again'}
      title={`Send ${plural(records, 'record')} back`}
      run={run}
    >
      {last !== undefined && (
        <p class="warn-text">
          You already sent {plural(last.sent, 'record')} back at {moment(last.time)}: {last.what}. If you go on,
          consumers get them twice.
        </p>
      )}
      <p>Each record is written again to the topic that it came from, without the headers about its failure.</p>
      <label class="line">
        Topic
        <input
          class="field"
          name="target"
          placeholder={only?.origin ?? 'Where each record came from'}
          required={only !== null && only.origin === null}
          autocomplete="off"
          spellcheck={false}
        />
      </label>
      <label class="line">
        At most so many per second
        <input class="field" name="perSecond" type="number" min={1} placeholder="No limit" />
      </label>
      {only === null ? (
        <label class="check">
          <input type="checkbox" name="delete" defaultChecked />
          Then delete them here
        </label>
      ) : (
        <p class="soft">The records also stay here. So do not send them twice.</p>
      )}
      <Progress progress={progress} records={records} closed={closed} />
    </Action>
  )
}

interface ProgressProps {
  readonly progress: Signal<SentBack | null>
  readonly records: number
  /** Called when the dialog closes. */
  readonly closed: () => void
}

function Progress({ progress: { value }, records, closed }: ProgressProps): VNode {
  useEffect(() => closed, [])
  return <p role="status">{value === null ? '' : `${count(value.sent)} of ${count(records)} sent`}</p>
}
