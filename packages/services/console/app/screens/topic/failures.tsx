/** Why the records of a dead letter topic have failed, and a way to try them again. */
import { type Signal, useSignal } from '@preact/signals'
import type { VNode } from 'preact'
import { useEffect, useRef } from 'preact/hooks'
import { nameOf } from '../../../src/failures/reason-name.ts'
import type { FailureReason, Failures, RedriveProgress } from '../../../src/record-types.ts'
import type { Redrive, Redrives } from '../../../src/team-types.ts'
import { count, moment, plural } from '../../format.ts'
import { Action } from '../../parts/action.tsx'
import { Ago } from '../../parts/duration.tsx'
import { Failure } from '../../parts/notice.tsx'
import { type Column, Table } from '../../parts/table.tsx'
import { call } from '../../state/api.ts'
import { readLines } from '../../state/lines.ts'
import { TopicFrame } from './head.tsx'
import { lastRedrive, redriveInWords } from './redrive.ts'

const AGAIN_MS = 2000

export function TopicFailures({ name }: { readonly name: string }): VNode {
  const failures = useSignal<Failures | null>(null)
  const error = useSignal<string | null>(null)
  const history = useSignal<Redrives>({ redrives: [], problem: null })
  /** The last sending of this page, if the cluster does not remember it. */
  const unstored = useSignal<RedriveProgress | null>(null)
  const { redrives, problem } = history.value
  const path = `/api/topics/${encodeURIComponent(name)}`
  const refresh = async (): Promise<readonly Redrive[]> => {
    history.value = await call<Redrives>(`${path}/redrives`).catch(({ message }: Error) => ({
      redrives: history.value.redrives,
      problem: message,
    }))
    return history.value.redrives
  }
  const load = async (): Promise<void> => {
    try {
      const [found] = await Promise.all([call<Failures>(`${path}/failures`), refresh()])
      failures.value = found
      error.value = null
    } catch (failure) {
      error.value = (failure as Error).message
    }
  }
  const done = async (last: RedriveProgress | null): Promise<void> => {
    if (last?.notStored !== undefined && last.sent > 0) unstored.value = last
    await load()
  }
  useEffect(() => void load(), [])
  useEffect(() => {
    const isRunning = redrives.some(({ state, isStillHere }) => state === 'started' && isStillHere)
    const timer = isRunning ? setTimeout(() => void refresh(), AGAIN_MS) : undefined
    return () => clearTimeout(timer)
  }, [history.value])
  const shared = { path, redrives, refresh, done }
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
                {reasons !== null && <RedriveButton {...shared} reasons={reasons} only={null} />}
              </div>
              <Table label="Reasons" kind="reasons" columns={columnsOf(shared)} rows={reasons} keyOf={nameOf} />
            </section>
          )}
          {reasons !== null && <History redrives={redrives} problem={problem} unstored={unstored.value} />}
        </>
      )}
    </TopicFrame>
  )
}

function History({
  redrives,
  problem,
  unstored,
}: Redrives & { readonly unstored: RedriveProgress | null }): VNode | null {
  if (redrives.length === 0 && problem === null && unstored === null) return null
  return (
    <section class="redrives" aria-labelledby="redrives">
      <h2 id="redrives">Redriven</h2>
      <div role="status">
        {unstored !== null && (
          <p class="gap warn-text">
            You redrove {plural(unstored.sent, 'record')}, but the cluster could not store that. So please tell your
            colleagues. {unstored.notStored}
          </p>
        )}
        {problem !== null && (
          <p class="gap soft">The page cannot show whether somebody has redriven records. {problem}</p>
        )}
        {redrives.map((one) => (
          <p key={one.id} class="gap">
            <span class="soft">{moment(one.time)}</span> {redriveInWords(one)}{' '}
            {!one.isStillHere && <span class="soft">The records are deleted here.</span>}
          </p>
        ))}
      </div>
    </section>
  )
}

function columnsOf(shared: Omit<RedriveProps, 'reasons' | 'only'>): readonly Column<FailureReason>[] {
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
    { id: 'newest', head: 'Newest', kind: 'n wide soft', cell: ({ newest }) => <Ago time={newest} now={Date.now()} /> },
    {
      id: 'sent',
      head: 'Redriven',
      kind: 'n wide',
      cell: (one) => {
        const last = lastRedrive(shared.redrives, [nameOf(one)])
        return last === undefined ? '' : moment(last.time)
      },
    },
    {
      id: 'action',
      head: <span class="hidden">Action</span>,
      kind: 'n',
      cell: (only) => <RedriveButton {...shared} reasons={[only]} only={only} />,
    },
  ]
}

interface RedriveProps {
  readonly path: string
  readonly reasons: readonly FailureReason[]
  /** null for all records. */
  readonly only: FailureReason | null
  readonly redrives: readonly Redrive[]
  /** Loads the redrives again. */
  readonly refresh: () => Promise<readonly Redrive[]>
  readonly done: (last: RedriveProgress | null) => Promise<void>
}

function RedriveButton({ path, reasons, only, redrives, refresh, done }: RedriveProps): VNode {
  const records = reasons.reduce((total, one) => total + one.records, 0)
  const names = reasons.map(nameOf)
  const last = lastRedrive(redrives, names)
  const canContinue = only !== null && last?.state === 'done' && last.reasons !== null
  const wantsNew = useSignal(true)
  const after = canContinue && wantsNew.value ? last.id : null
  const progress = useSignal<RedriveProgress | null>(null)
  const stop = useRef(new AbortController())
  const run = async (fields: FormData): Promise<void> => {
    const text = (name: string): string | null => (fields.get(name) as string | null) || null
    const body = {
      only,
      after,
      target: text('target'),
      perSecond: text('perSecond'),
      ...(fields.has('delete') ? { delete: true } : {}),
    }
    progress.value = null
    stop.current = new AbortController()
    const { signal } = stop.current
    // The page may have been open for a long time.
    const newest = lastRedrive(await refresh(), names)
    if (newest !== undefined && newest.id !== last?.id) {
      throw new Error('Nothing was sent, because these records were redriven in the meantime. Read the text above.')
    }
    let end = null as RedriveProgress | null
    try {
      await readLines<RedriveProgress>(`${path}/redrive`, { method: 'POST', body, signal }, (now) => {
        progress.value = end = now
      })
    } finally {
      // A sending that stops halfway has also written records.
      await done(end)
    }
    const skipped = end?.skipped ?? 0
    if (skipped > 0)
      throw new Error(
        `${plural(skipped, 'record')} stayed here, because they name no topic that exists, name an internal topic, or have too many headers.`,
      )
    if (after !== null && end?.sent === 0) throw new Error('Nothing was sent, because no new records have this reason.')
  }
  const closed = (): void => {
    stop.current.abort()
    progress.value = null
  }
  return (
    <Action
      label={only === null ? 'Redrive all' : last === undefined ? 'Redrive' : 'Redrive again'}
      title={after === null ? `Redrive ${plural(records, 'record')}` : 'Redrive the new records'}
      run={run}
    >
      {last !== undefined && (
        <p class={after === null ? 'warn-text' : ''}>
          {moment(last.time)}: {redriveInWords(last)}
          {after === null && ' If you go on, consumers get these records twice.'}
        </p>
      )}
      {redrives.some((one) => one.isStillHere && one.reasons?.length === 0) && (
        <p class="warn-text">
          Single records of this topic were already redriven. If they are among these, consumers get them twice.
        </p>
      )}
      {canContinue && (
        <label class="check">
          <input
            type="checkbox"
            checked={wantsNew.value}
            onInput={({ currentTarget }) => {
              wantsNew.value = currentTarget.checked
            }}
          />
          Only the records that have failed since then
        </label>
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
          <input type="checkbox" name="delete" />
          Then delete them here. This cannot be undone
        </label>
      ) : (
        <p class="soft">The records also stay here. So do not send them twice.</p>
      )}
      <Progress progress={progress} records={after === null ? records : null} closed={closed} />
    </Action>
  )
}

interface ProgressProps {
  readonly progress: Signal<RedriveProgress | null>
  /** null if the number is not known. */
  readonly records: number | null
  /** Called when the dialog closes. */
  readonly closed: () => void
}

function Progress({ progress: { value }, records, closed }: ProgressProps): VNode {
  useEffect(() => closed, [])
  const total = records === null ? '' : ` of ${count(records)}`
  return <p role="status">{value === null ? '' : `${count(value.sent)}${total} sent`}</p>
}
