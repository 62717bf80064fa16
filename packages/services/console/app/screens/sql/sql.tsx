/** An editor for SQL, its live result, and the persistent queries. */

import { topicPolicy } from '@ottla/base/system-topics'
import { type ReadonlySignal, useSignal } from '@preact/signals'
import type { VNode } from 'preact'
import { useEffect, useRef } from 'preact/hooks'
import type { TopicList } from '../../../src/api-types.ts'
import type { SqlPage, SqlProgress, SqlResult } from '../../../src/sql-types.ts'
import { Action } from '../../components/action.tsx'
import { Loading } from '../../components/loading.tsx'
import { FailureNotice } from '../../components/notice.tsx'
import type { CallError } from '../../state/api.ts'
import { readLines } from '../../state/lines.ts'
import { useLive } from '../../state/live.ts'
import { navigate, queryParam, withQuery } from '../../state/route.ts'
import { Queries, Sources } from './catalog.tsx'
import { Result } from './result.tsx'
import { StatementEditor } from './statement-editor.tsx'

/** A longer URL would exceed the server's request limit. */
const MAX_URL_QUERY_CHARS = 2000
const MAX_NOTES = 8

interface Run {
  readonly statements: string
  readonly isRunning: boolean
  /** True once the statements have ended by themselves, and without an error. */
  readonly isComplete: boolean
  readonly result: SqlResult | null
  readonly notes: readonly string[]
  readonly error: CallError | null
}

const NO_RUN: Run = { statements: '', isRunning: false, isComplete: false, result: null, notes: [], error: null }

interface Execution {
  readonly run: Run
  readonly start: () => Promise<void>
  /** Repeats the statements of the current run, which the editor may no longer hold, and lets them delete topics. */
  readonly confirmDeletion: () => Promise<void>
  readonly stop: () => void
}

/** Executes the statements in `text`. Starting again or leaving the page cancels the current run. */
function useExecution(text: ReadonlySignal<string>, unmask: ReadonlySignal<boolean>): Execution {
  const run = useSignal(NO_RUN)
  const running = useRef<AbortController | null>(null)
  useEffect(() => () => running.current?.abort(), [])

  const execute = async (statements: string, mayDelete: boolean): Promise<void> => {
    running.current?.abort()
    const controller = (running.current = new AbortController())
    const update = (change: Partial<Run>): void => {
      if (running.current === controller) run.value = { ...run.value, ...change }
    }
    update({ ...NO_RUN, statements, isRunning: true })
    navigate(withQuery({ q: statements.length > MAX_URL_QUERY_CHARS ? '' : statements, sort: '' }), true)
    const body = { statements, unmask: unmask.value, mayDelete }
    try {
      await readLines<SqlProgress>(
        '/api/sql',
        { method: 'POST', body, signal: controller.signal },
        ({ result, note }) => {
          if (result !== undefined) update({ result })
          if (note !== undefined) update({ notes: [...new Set(run.value.notes).add(note)].slice(-MAX_NOTES) })
        },
      )
      update({ isComplete: !controller.signal.aborted })
    } catch (failure) {
      update({ error: failure as CallError })
    }
    update({ isRunning: false })
  }
  const shown = run.value
  return {
    run: shown,
    start: async () => {
      const { isRunning, result, statements } = run.value
      // Restarting a script that has no result yet would repeat its inserts.
      if (!isRunning || result !== null || statements !== text.value) await execute(text.value, false)
    },
    confirmDeletion: () => execute(shown.statements, true),
    stop: () => running.current?.abort(),
  }
}

export function Sql(): VNode {
  const { data, error } = useLive<SqlPage>('/api/sql')
  // A link only fills the editor. Running it automatically could drop a table.
  const text = useSignal(queryParam('q').replaceAll(/\r\n?/g, '\n'))
  const unmask = useSignal(false)
  const { run, start, confirmDeletion, stop } = useExecution(text, unmask)
  const runExample = (statement: string): void => {
    text.value = statement
    window.scrollTo(0, 0)
    void start()
  }

  const { isRunning, result, notes, error: failure } = run
  return (
    <div class="sql">
      <div class="head">
        <h1>SQL</h1>
      </div>
      {error !== null && <FailureNotice text={error} />}
      <StatementEditor
        value={text.value}
        runError={run.statements === text.value ? failure : null}
        onChange={(value) => (text.value = value)}
        onSubmit={() => void start()}
      />
      <div class="bar">
        <button class="button main" type="button" title="Ctrl+Enter" onClick={() => void start()}>
          Run
        </button>
        <button class="button" type="button" disabled={!isRunning} onClick={stop}>
          Stop
        </button>
        <label class="check">
          <input type="checkbox" onChange={({ currentTarget }) => (unmask.value = currentTarget.checked)} />
          Unmask tagged fields
        </label>
      </div>
      {failure?.code === 'DELETES_TOPIC' ? (
        <ConfirmDeletion warning={failure.message} confirm={() => void confirmDeletion()} />
      ) : (
        failure !== null && <FailureNotice text={failure.message} />
      )}
      {notes.length > 0 && (
        <p class="notes soft" role="status">
          {notes.join('\n')}
        </p>
      )}
      {result !== null && <Result result={result} isRunning={isRunning} isComplete={run.isComplete} />}
      {run === NO_RUN && error === null && <Examples runExample={runExample} />}
      {data === null ? <Loading error={error} /> : <Queries queries={data.queries} />}
      {data !== null && data.sources.length > 0 && <Sources sources={data.sources} runExample={runExample} />}
    </div>
  )
}

function ConfirmDeletion({ warning, confirm }: { readonly warning: string; readonly confirm: () => void }): VNode {
  return (
    <p class="bar">
      <span class="warn-text">{warning}</span>
      <Action label="Delete" kind="danger" title="Delete the topic" typed="delete" run={async () => confirm()}>
        <p>{warning} This cannot be undone.</p>
      </Action>
    </p>
  )
}

/** The examples query the most recently written topic, so that they return rows. */
function Examples({ runExample }: { readonly runExample: (statement: string) => void }): VNode | null {
  const topics = useLive<TopicList>('/api/topics').data?.topics
  const chosen = useRef<string | undefined>(undefined)
  if (topics === undefined) return null
  const usable = topics.filter(
    ({ name, isInternal, isDeadLetter, records }) =>
      /^[a-z]/i.test(name) && !isInternal && topicPolicy(name).owner === null && !isDeadLetter && Number(records) > 0,
  )
  chosen.current ??= usable.toSorted((a, b) => (b.lastWrite ?? 0) - (a.lastWrite ?? 0))[0]?.name
  const examples =
    chosen.current === undefined
      ? ['show topics']
      : [
          `select * from \`${chosen.current}\` emit changes`,
          `select count(*) as records from \`${chosen.current}\` from 1 hour ago window tumbling (size 10 seconds) emit changes`,
          `select count(*) as records from \`${chosen.current}\` window tumbling (size 1 day, grace period 365 days) emit changes`,
        ]
  return (
    <section aria-label="Examples">
      <p class="soft">Query any topic with ksqlDB syntax, without declaring it first. Try an example:</p>
      {examples.map((example) => (
        <button key={example} class="button quiet example" type="button" onClick={() => runExample(example)}>
          {example}
        </button>
      ))}
    </section>
  )
}
