/** The problems that `ottla watch` detects, and how often it would have alerted. */

import type { VNode } from 'preact'
import type { AlertKind, AlertList, AlertRow, AlertRule } from '../../src/operation-types.ts'
import { ChoiceLinks } from '../components/choice.tsx'
import { CopyableCommand } from '../components/command.tsx'
import { Duration } from '../components/duration.tsx'
import { FailureNotice } from '../components/notice.tsx'
import { type Column, Table } from '../components/table.tsx'
import { formatCount, formatDay, formatDuration, plural, timeOfDay } from '../format.ts'
import { useLive } from '../state/live.ts'
import { overview } from '../state/overview.ts'
import { queryParam } from '../state/route.ts'
import { PROBLEM_KINDS, problemHref } from './problem-kinds.ts'

/** Each id is a value for `ottla watch --after`. */
const ALERT_DELAYS = [
  { id: '', label: 'immediately', ms: 0 },
  { id: '30s', label: 'after 30 s', ms: 30_000 },
  { id: '5m', label: 'after 5 min', ms: 300_000 },
]

/** Problems that block clients are errors. The others are warnings. */
function severityClass(kind: AlertKind): string {
  return ['outage', 'offline', 'broker', 'mirror-failed', 'worker'].includes(kind) ? 'bad' : 'warn'
}

function formatTime(time: number, now: number): string {
  return formatDay(time) === formatDay(now) ? timeOfDay(time, true) : `${formatDay(time)} ${timeOfDay(time)}`
}

const columnsAt = (now: number): readonly Column<AlertRow>[] => [
  {
    id: 'state',
    head: 'State',
    kind: 'state',
    cell: ({ kind, until, isUnknown }) =>
      until === null ? (
        <span class={`is ${severityClass(kind)}`}>{isUnknown ? 'Unknown' : 'Active'}</span>
      ) : (
        <span class="is ok">Resolved</span>
      ),
  },
  {
    id: 'text',
    head: 'Problem',
    kind: 'text',
    cell: ({ kind, subject, text, isUnknown }) => (
      <a class="name" href={problemHref(kind, subject)} title={text}>
        {isUnknown ? `Last seen: ${text}` : text}
      </a>
    ),
  },
  {
    id: 'since',
    head: 'Started',
    kind: 'n soft wide',
    sortKey: ({ since }) => since,
    cell: ({ since }) => formatTime(since, now),
  },
  {
    id: 'for',
    head: 'Duration',
    kind: 'n',
    sortKey: ({ since, until }) => (until ?? now) - since,
    cell: ({ since, until }) => <Duration ms={Math.round(((until ?? now) - since) / 1000) * 1000} />,
  },
]

const ruleColumns: readonly Column<AlertRule>[] = [
  {
    id: 'state',
    head: 'State',
    kind: 'state',
    cell: ({ kind, active, isUnknown }) =>
      active > 0 ? (
        <span class={`is ${severityClass(kind)}`}>{formatCount(active)} active</span>
      ) : (
        <span class={`is ${isUnknown ? 'idle' : 'ok'}`}>{isUnknown ? 'Unknown' : 'OK'}</span>
      ),
  },
  {
    id: 'rule',
    head: 'Rule',
    kind: 'rule wide',
    cell: ({ kind }) => <span class="name">{PROBLEM_KINDS[kind][0]}</span>,
  },
  { id: 'condition', head: 'Condition', kind: 'text soft cut wrapped', cell: ({ condition }) => condition },
  {
    id: 'fired',
    head: 'Alerts',
    kind: 'n',
    cell: ({ fired }) => (fired === 0 ? <span class="dim">none</span> : formatCount(fired)),
  },
]

export function Alerts(): VNode {
  const wait = ALERT_DELAYS.find(({ id }) => id === queryParam('after')) ?? ALERT_DELAYS[0]!
  const { data, error } = useLive<AlertList>(`/api/alerts?after=${wait.ms}`, 'often', { keepsPrevious: true })
  return (
    <>
      <div class="head">
        <h1>Alerts</h1>
      </div>
      <Summary data={data} />
      <div class="bar tools">
        <span class="soft">Alert</span>
        <ChoiceLinks label="When a problem becomes an alert" name="after" options={ALERT_DELAYS} />
      </div>
      {error !== null && <FailureNotice text={error} />}
      {data?.alerts.length === 0 ? (
        <section class="empty">
          <h2>No alerts</h2>
          <p>
            {data.afterMs === 0
              ? 'No rule has found a problem'
              : `No problem has lasted ${formatDuration(data.afterMs)}`}{' '}
            since {formatTime(data.since, data.time)}.
          </p>
        </section>
      ) : (
        (data !== null || error === null) && (
          <Table
            label="Alerts"
            kind="alerts"
            columns={columnsAt(data?.time ?? 0)}
            rows={data?.alerts ?? null}
            keyOf={({ kind, subject, since, until }) => `${kind} ${subject} ${since} ${until}`}
          />
        )
      )}
      {data !== null && (
        <section aria-labelledby="rules">
          <h2 id="rules">Rules</h2>
          <Table label="Rules" kind="alerts" columns={ruleColumns} rows={data.rules} keyOf={({ kind }) => kind} />
        </section>
      )}
      {(data !== null || error !== null) && <WebhookHelp after={wait.id || '0s'} rules={data?.rules ?? []} />}
    </>
  )
}

function WebhookHelp({ after, rules }: { readonly after: string; readonly rules: readonly AlertRule[] }): VNode {
  const { command = 'ottla', bootstrap = '', user = null } = overview.value.data ?? {}
  const login = user === null ? '' : ' --config client.properties'
  const connect = rules.some(({ kind }) => kind === 'connector') ? ' --connect WORKER_URL' : ''
  return (
    <section aria-labelledby="chat">
      <h2 id="chat">Send notifications</h2>
      <p class="soft">
        This page does not send notifications. Run this command as a separate service, so that it can alert you even
        when all brokers are down. It supports Slack, Mattermost and Google Chat.
      </p>
      <CopyableCommand text={`${command} watch -b ${bootstrap}${login}${connect} --after ${after} --webhook URL`} />
    </section>
  )
}

function Summary({ data }: { readonly data: AlertList | null }): VNode {
  if (data === null) return <p class="facts" />
  const active = data.rules.reduce((total, rule) => total + rule.active, 0)
  const fired = data.rules.reduce((total, rule) => total + rule.fired, 0)
  return (
    <p class="facts">
      <span class={active > 0 ? 'warn-text' : ''}>
        {active === 0 ? 'No active problems' : plural(active, 'active problem')}
      </span>
      <span>
        {plural(fired, 'alert')} since the console was opened at {formatTime(data.since, data.time)}
      </span>
    </p>
  )
}
