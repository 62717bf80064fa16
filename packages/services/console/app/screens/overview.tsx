import { topicPolicy } from '@ottla/base/system-topics'
import type { VNode } from 'preact'
import type { ClusterEvent, GroupRow, Overview as OverviewData } from '../../src/api-types.ts'
import { encodeGroupSegment } from '../../src/http/group-path.ts'
import { Duration } from '../components/duration.tsx'
import { Axis, LagBar, RecordLag, TimeLag } from '../components/lag.tsx'
import { Loading } from '../components/loading.tsx'
import { NoVisibleTopics } from '../components/no-access.tsx'
import { FailureNotice } from '../components/notice.tsx'
import { type Column, Table } from '../components/table.tsx'
import { formatCount, plural, timeOfDay } from '../format.ts'
import { denialReason, mayHideTopics, outageText, overview } from '../state/overview.ts'
import { DemoRunningBanner, OfferDemo } from './demo.tsx'
import { GettingStarted } from './getting-started.tsx'
import { LoadTiles } from './load.tsx'
import { PROBLEM_KINDS, problemHref } from './problem-kinds.ts'

/** With fewer topics, the user is probably new, so the demo is offered first. Connect alone creates three. */
const DEMO_OFFER_TOPIC_LIMIT = 10

export function Overview(): VNode {
  const { data, error } = overview.value
  return (
    <>
      {error !== null && <FailureNotice text={error} />}
      <HealthSummary data={data} />
      {data === null ? <Loading error={error} /> : <Sections data={data} />}
    </>
  )
}

function Sections({ data }: { readonly data: OverviewData }): VNode {
  const offersDemo = data.topics > 0 && !data.isDemoRunning && data.hasAllGroups && denialReason('write') === null
  return (
    <>
      {data.isDemoRunning && <DemoRunningBanner />}
      {offersDemo && data.topics < DEMO_OFFER_TOPIC_LIMIT && <OfferDemo />}
      {data.topics === 0 && mayHideTopics() && <NoVisibleTopics />}
      {data.problems.length > 0 && <ProblemList data={data} />}
      {data.unchecked.length > 0 && <UncheckedList checks={data.unchecked} />}
      {data.topics === 0 && !mayHideTopics() ? (
        <GettingStarted data={data} />
      ) : (
        <>
          <div class="split">
            <ConsumerGroups data={data} />
            <Events events={data.events} />
          </div>
          <LoadTiles data={data} />
          {offersDemo && data.topics >= DEMO_OFFER_TOPIC_LIMIT && <OfferDemo />}
        </>
      )}
    </>
  )
}

/** Summarizes the cluster's health in one sentence. */
function HealthSummary({ data }: { readonly data: OverviewData | null }): VNode {
  if (data === null) return <h1 class="sentence dim">Checking the cluster …</h1>
  const { brokers, topics, problems, unchecked } = data
  const outage = outageText()
  const hasHiddenTopics = mayHideTopics()
  if (outage !== null) {
    return (
      <h1 class="sentence">
        <span class="bad-text">{outage}</span>
        <br />
        The data below is out of date.
      </h1>
    )
  }
  // As in `ottla cluster health`, an under-replicated partition counts although clients can still use it.
  const isHealthy = !problems.some(({ isBad, kind }) => isBad || kind === 'replicas')
  if (topics === 0 && !hasHiddenTopics && isHealthy) {
    return <h1 class="sentence">{plural(brokers, 'broker')} ready for your first topic.</h1>
  }
  const verdict = unchecked.length === 0 ? 'Healthy.' : 'Partly checked.'
  const isInSync = !problems.some(({ kind }) => ['replicas', 'offline', 'broker', 'damage', 'data-loss'].includes(kind))
  return (
    <h1 class="sentence">
      {isHealthy ? verdict : 'Unhealthy.'} {plural(brokers, 'broker')},{' '}
      <a href="/topics">{plural(topics, hasHiddenTopics ? 'visible topic' : 'topic')}</a>
      {isInSync && !hasHiddenTopics ? ', all replicas in sync.' : '.'}
      <br />
      <Readiness data={data} />
    </h1>
  )
}

function Readiness({ data: { problems, silent, groups: all, hasUnknownLag } }: { readonly data: OverviewData }): VNode {
  if (silent.length > 0) {
    return (
      <a class="bad-text" href="/cluster">
        {silent.length === 1 ? `Broker ${silent[0]!} is` : `Brokers ${silent.join(', ')} are`} not responding.
      </a>
    )
  }
  const groups = problems.filter(({ kind }) => kind === 'behind').length
  const offline = problems.filter(({ kind }) => kind === 'offline').length
  if (offline > 0) {
    return (
      <a class="bad-text" href="/topics?sort=-health">
        {offline === 1 ? 'One topic has' : `${offline} topics have`} partitions without a leader.
      </a>
    )
  }
  const down = problems.filter(({ kind }) => kind === 'broker').map(({ subject }) => subject)
  if (down.length > 0) {
    return (
      <a class="bad-text" href="/cluster">
        {down.length === 1 ? `Broker ${down[0]!} is` : `Brokers ${down.join(', ')} are`} down.
      </a>
    )
  }
  const outOfRange = problems.filter(({ kind }) => kind === 'out-of-range').length
  if (outOfRange > 0) {
    return (
      <a class="warn-text" href="/groups">
        {outOfRange === 1 ? 'One consumer group has' : `${outOfRange} consumer groups have`} offsets out of range.
      </a>
    )
  }
  const stopped = problems.filter(({ kind }) => kind === 'stopped').length
  if (groups === 0 && stopped > 0) {
    return (
      <a class="warn-text" href="/groups">
        {stopped === 1 ? 'One consumer group has' : `${stopped} consumer groups have`} stopped with unread records.
      </a>
    )
  }
  if (groups === 0 && hasUnknownLag) return <>The lag of some consumer groups is unknown.</>
  if (groups === 0 && all === 0) {
    return <>{mayHideTopics() ? 'No visible consumer groups.' : 'No consumer groups yet.'}</>
  }
  if (groups === 0) return <>No consumer is falling behind.</>
  return (
    <a class="warn-text" href="/groups">
      {groups === 1 ? 'One consumer group is' : `${groups} consumer groups are`} falling behind.
    </a>
  )
}

function UncheckedList({ checks }: { readonly checks: readonly string[] }): VNode {
  return (
    <section aria-labelledby="unchecked">
      <h2 id="unchecked">Not checked</h2>
      <p class="dim">The console could not check {checks.join(', or ')}.</p>
    </section>
  )
}

const SHOWN_PROBLEMS = 5

function ProblemList({ data: { problems, time } }: { readonly data: OverviewData }): VNode {
  const hidden = problems.length - SHOWN_PROBLEMS
  return (
    <section aria-labelledby="attention">
      <h2 id="attention">Needs attention</h2>
      <ul class="todo">
        {problems.slice(0, SHOWN_PROBLEMS).map(({ kind, subject, text, isBad, since }) => {
          const [word, action] = PROBLEM_KINDS[kind]
          return (
            <li key={`${kind} ${subject}`}>
              <span class={`is ${isBad ? 'bad' : 'warn'}`}>{word}</span>
              <span>
                <span class="name">{kind === 'broker' ? `Broker ${subject}` : subject}</span> {text}
              </span>
              <span class="dim wide">
                for <Duration ms={Math.max(0, time - since)} />
              </span>
              <a class="button small" href={problemHref(kind, subject)}>
                {action}
              </a>
            </li>
          )
        })}
      </ul>
      {hidden > 0 && (
        <p class="more">
          <a class="link" href="/alerts">
            and {formatCount(hidden)} more
          </a>
        </p>
      )}
    </section>
  )
}

const AXIS_TICKS_MS = [300_000, 60_000, 10_000, 1000]

const readerColumns: readonly Column<GroupRow>[] = [
  {
    id: 'group',
    head: 'Consumer group',
    cell: ({ id }) => (
      <a class="name" href={`/groups/${encodeGroupSegment(id)}`}>
        {id}
      </a>
    ),
  },
  { id: 'reads', head: 'Topics', kind: 'soft wide cut', cell: ({ topics }) => summarizeTopics(topics) },
  {
    id: 'distance',
    head: <Axis marks={AXIS_TICKS_MS} />,
    kind: 'dist',
    cell: ({ lagMs, lateMs }) => <LagBar ms={lagMs} lateMs={lateMs} />,
  },
  { id: 'behind', head: 'Time lag', kind: 'n', cell: ({ lagMs, lateMs }) => <TimeLag ms={lagMs} lateMs={lateMs} /> },
  {
    id: 'records',
    head: 'Lag',
    kind: 'n soft wide',
    cell: (group) => <RecordLag of={group} />,
  },
]

export function summarizeTopics(topics: readonly string[]): string {
  // List user topics before the internal topics of Streams.
  const internalRank = (name: string): number => Number(topicPolicy(name).isPurged)
  const shown = topics
    .toSorted((a, b) => internalRank(a) - internalRank(b))
    .slice(0, 2)
    .join(', ')
  return topics.length > 2 ? `${shown}, ${topics.length - 2} more` : shown
}

function ConsumerGroups({ data }: { readonly data: OverviewData }): VNode {
  return (
    <section aria-labelledby="readers">
      <div class="bar">
        <h2 id="readers">Consumer lag</h2>
        <span class="soft wide">The lag of each group, in time and in records</span>
      </div>
      {data.groups === 0 ? (
        <p class="soft">
          {data.hasAllGroups
            ? 'No consumer groups yet. A group appears here after its first commit.'
            : 'The groups are unknown, because a broker is not responding.'}
        </p>
      ) : (
        <Table
          label="Consumer groups"
          kind="readers"
          columns={readerColumns}
          rows={data.readers}
          keyOf={({ id }) => id}
        />
      )}
      {data.groups > data.readers.length && (
        <p class="more">
          <a href="/groups">All {formatCount(data.groups)} groups</a>
        </p>
      )}
    </section>
  )
}

const EVENT_KINDS = { broker: 'Broker', topic: 'Topic', group: 'Group' } as const

function Events({ events }: { readonly events: readonly ClusterEvent[] }): VNode {
  return (
    <section aria-labelledby="recent">
      <h2 id="recent">Recent events</h2>
      {events.length === 0 && <p class="soft">Nothing has changed since you opened this page.</p>}
      <ul class="events">
        {events.map(({ time, kind, subject, text }) => (
          <li key={`${time} ${kind} ${subject} ${text}`}>
            <time class="dim">{timeOfDay(time)}</time>
            <span>
              {EVENT_KINDS[kind]} <span class="name">{subject}</span> {text}
            </span>
          </li>
        ))}
      </ul>
    </section>
  )
}
