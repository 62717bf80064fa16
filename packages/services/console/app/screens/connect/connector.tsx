/** One connector: its tasks, failures and offsets. */

import type { ComponentChildren, VNode } from 'preact'
import type { ConnectorPage, ConnectorPosition, ConnectorTaskRow } from '../../../src/api-types.ts'
import { Action } from '../../components/action.tsx'
import { Duration } from '../../components/duration.tsx'
import { Loading } from '../../components/loading.tsx'
import { ConnectorState } from '../../components/status.tsx'
import { type Column, Table } from '../../components/table.tsx'
import { Tabs } from '../../components/tabs.tsx'
import { Title } from '../../components/title.tsx'
import { TopicLinks } from '../../components/topic-links.tsx'
import { capitalize, formatBytes, formatCount, formatExact, formatRate } from '../../format.ts'
import { callApi } from '../../state/api.ts'
import { previewDeletion } from '../../state/change.ts'
import { useLive } from '../../state/live.ts'
import { navigate } from '../../state/route.ts'
import { SettingsTable } from '../settings/table.tsx'
import { ConnectFailure } from './failure.tsx'
import { PipelineParts } from './pipeline.tsx'

export function ConnectorTasks({ name }: { readonly name: string }): VNode {
  return (
    <ConnectorFrame name={name}>
      {({ connector, parts, positions, warnings }) => (
        <>
          <Failures parts={parts} />
          {warnings.length > 0 && (
            <section aria-labelledby="warnings">
              <h2 id="warnings">Warnings</h2>
              {warnings.map((warning) => (
                <p key={warning}>{capitalize(warning)}.</p>
              ))}
            </section>
          )}
          <section aria-labelledby="tasks">
            <h2 id="tasks">Tasks</h2>
            <Table
              label="Tasks"
              kind="nodes"
              columns={taskColumns}
              rows={parts.filter(({ id }) => id !== null)}
              keyOf={({ id }) => String(id)}
            />
            {connector.tasks === 0 && <p class="more">This connector has no tasks.</p>}
          </section>
          {positions !== null && positions.length > 0 && (
            <section aria-labelledby="position">
              <div class="bar">
                <h2 id="position">Offsets</h2>
                <span class="soft wide">Where the connector resumes after a restart</span>
              </div>
              <Table
                label="Offsets"
                kind="rules fitted"
                columns={positionColumns}
                rows={positions}
                keyOf={({ part }) => part}
              />
            </section>
          )}
        </>
      )}
    </ConnectorFrame>
  )
}

export function ConnectorPipeline({ name }: { readonly name: string }): VNode {
  return <ConnectorFrame name={name}>{() => <PipelineParts source={name} />}</ConnectorFrame>
}

export function ConnectorSettings({ name }: { readonly name: string }): VNode {
  return (
    <ConnectorFrame name={name}>
      {() => <SettingsTable path={`/api/connectors/${encodeURIComponent(name)}/settings`} />}
    </ConnectorFrame>
  )
}

const STATE_CLASSES: Readonly<Record<string, string>> = { running: 'ok', retrying: 'warn', failed: 'bad' }

const taskColumns: readonly Column<ConnectorTaskRow>[] = [
  { id: 'task', head: 'Task', cell: ({ id }) => id },
  {
    id: 'state',
    head: 'State',
    cell: ({ state }) => <span class={`is ${STATE_CLASSES[state] ?? 'idle'}`}>{capitalize(state)}</span>,
  },
  { id: 'worker', head: 'Worker', kind: 'data', cell: ({ worker }) => worker },
]

const positionColumns: readonly Column<ConnectorPosition>[] = [
  { id: 'part', head: 'Partition', kind: 'data subject', cell: ({ part }) => <span class="name">{part}</span> },
  {
    id: 'position',
    head: 'Offset',
    kind: 'data subject wrapped',
    cell: ({ position }) => position,
  },
]

/** Tasks often fail for the same reason. */
function Failures({ parts }: { readonly parts: readonly ConnectorTaskRow[] }): VNode | null {
  const reasons = new Map(parts.flatMap((part) => (part.reason === null ? [] : [[part.reason, part] as const])))
  if (reasons.size === 0) return null
  return (
    <section aria-labelledby="reason">
      <h2 id="reason">Cause of failure</h2>
      {Array.from(reasons, ([reason, { trace }]) => (
        <div key={reason} class="reason">
          <p>{reason}</p>
          <details>
            <summary>Stack trace</summary>
            <pre tabIndex={0}>{trace}</pre>
          </details>
        </div>
      ))}
      <p class="soft">Fix the cause, then restart the connector.</p>
    </section>
  )
}

interface FrameProps {
  readonly name: string
  readonly children: (page: ConnectorPage) => ComponentChildren
}

function ConnectorFrame({ name, children }: FrameProps): VNode {
  const path = `/connectors/${encodeURIComponent(name)}`
  const { data, error, errorCode } = useLive<ConnectorPage>(`/api${path}`)
  return (
    <>
      <div class="head">
        <Title text={name} />
        {data !== null && <ConnectorState of={data.connector} />}
        <span class="end" />
        {data !== null && <Actions of={data} />}
      </div>
      {data === null ? <p class="facts" /> : <Summary of={data} />}
      <Tabs
        label="Connector"
        tabs={[
          { title: 'Tasks', href: path },
          ...(data?.connector.type === 'source' ? [{ title: 'Pipeline', href: `${path}/pipeline` }] : []),
          { title: 'Settings', href: `${path}/settings` },
        ]}
      />
      {error !== null && (
        <section>
          <ConnectFailure text={error} code={errorCode} />
        </section>
      )}
      {data === null ? <Loading error={error} /> : children(data)}
    </>
  )
}

function Summary({
  of: {
    connector: { group, type, kind, topics, perSecond, unread, lagMs },
    slot,
  },
}: {
  readonly of: ConnectorPage
}): VNode {
  return (
    <p class="facts">
      <span>
        <b>{kind}</b>
      </span>
      <TopicLinks verb={type === 'sink' ? 'reads' : 'writes'} topics={topics} />
      {perSecond !== null && (
        <span>
          <b>{formatRate(perSecond)}</b> records/s{type === 'source' && ' in its topics, from all producers'}
        </span>
      )}
      {slot !== null && slot.retainedBytes !== null && (
        <span title={`Replication slot ${slot.name}`}>
          retains <b>{formatBytes(slot.retainedBytes)}</b> of WAL
        </span>
      )}
      {unread !== null && (
        <span>
          <a class="link" title={formatExact(unread)} href={`/groups/${encodeURIComponent(group ?? '')}`}>
            {Number(unread) === 0 ? 'no lag' : `a lag of ${formatCount(unread)} records`}
          </a>
          {lagMs !== null && Number(unread) > 0 && (
            <>
              , <Duration ms={lagMs} />
            </>
          )}
        </span>
      )}
    </p>
  )
}

function Actions({
  of: {
    connector: { name, status },
    slot,
  },
}: {
  readonly of: ConnectorPage
}): VNode {
  const path = `/api/connectors/${encodeURIComponent(name)}`
  const change = (action: string) => async (): Promise<void> => {
    await callApi(path, { method: 'POST', body: { do: action } })
  }
  const isPausedOrStopped = status === 'paused' || status === 'stopped'
  return (
    <span class="bar">
      <Action
        label="Delete"
        permission="administer"
        title={`Delete the connector ${name}`}
        plan={previewDeletion(path)}
        done={() => navigate('/connectors')}
      >
        <p>Its topics and records are kept. A new connector with the same name resumes from the same offsets.</p>
        {slot !== null && (
          <>
            <p>
              Its replication slot keeps retaining WAL, which can fill the database's disk. Afterwards, run in database{' '}
              <b>{slot.database}</b>:
            </p>
            {slot.cleanup.map((statement) => (
              <p key={statement}>
                <code>{statement}</code>
              </p>
            ))}
          </>
        )}
      </Action>
      {isPausedOrStopped ? (
        <Action label="Resume" title={`Resume ${name}`} run={change('resume')}>
          <p>The connector continues from where it was paused.</p>
        </Action>
      ) : (
        <>
          <Action label="Pause" title={`Pause ${name}`} run={change('pause')}>
            <p>Its tasks stop processing records until you resume it. Its offsets are kept.</p>
          </Action>
          <Action label="Restart" title={`Restart ${name}`} run={change('restart')}>
            <p>All tasks restart and resume from their committed offsets.</p>
          </Action>
        </>
      )}
    </span>
  )
}
