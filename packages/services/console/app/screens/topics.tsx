import { topicPolicy } from '@ottla/base/system-topics'
import type { VNode } from 'preact'
import { useMemo } from 'preact/hooks'
import type { TopicList, TopicRow } from '../../src/api-types.ts'
import type { Catalog, TopicEntry } from '../../src/team-types.ts'
import { ActionLink } from '../components/action.tsx'
import { Count, Size } from '../components/amount.tsx'
import { ChoiceLinks } from '../components/choice.tsx'
import { TimeAgo } from '../components/duration.tsx'
import { FilterInput, pageFilter } from '../components/filter.tsx'
import { Axis, LagBar, TimeLag } from '../components/lag.tsx'
import { NoVisibleTopics } from '../components/no-access.tsx'
import { FailureNotice } from '../components/notice.tsx'
import { SelectionBar, useSelection } from '../components/selection.tsx'
import { isStarred, StarButton } from '../components/star.tsx'
import { type Column, Table } from '../components/table.tsx'
import { formatRate, plural, UNKNOWN } from '../format.ts'
import { downsample, Sparkline } from '../parts/sparkline.tsx'
import { useLive } from '../state/live.ts'
import { mayHideTopics } from '../state/overview.ts'
import { queryParam, withQuery } from '../state/route.ts'
import { describeRetention } from './retention.ts'
import { BulkTopicActions } from './topic/bulk.tsx'

type Entries = ReadonlyMap<string, TopicEntry>

/** The texts of an entry that the filter searches. */
const searchableTexts = (entry: TopicEntry | undefined): string[] =>
  entry === undefined ? [] : [entry.owner, ...entry.tags, entry.description]

const ownerColumn = (entries: Entries): Column<TopicRow> => ({
  id: 'owner',
  head: 'Owner, tags',
  kind: 'wider soft cut owner',
  sortKey: ({ name }) => entries.get(name)?.owner || null,
  cell: ({ name }) => {
    const texts = searchableTexts(entries.get(name))
    return <span title={texts.filter(Boolean).join('\n')}>{texts.slice(0, -1).filter(Boolean).join(', ')}</span>
  },
})

const LAG_BAR_COLUMN: Column<TopicRow> = {
  id: 'distance',
  head: <Axis marks={[60_000]} />,
  kind: 'dist',
  cell: ({ lagMs }) => <LagBar ms={lagMs} />,
}

const THROUGHPUT_COLUMNS: readonly Column<TopicRow>[] = [
  {
    id: 'written',
    head: 'Written',
    kind: 'n roomy',
    sortKey: ({ written }) => written,
    cell: ({ written }) => (
      <>
        {formatRate(written)}
        <small>/s</small>
      </>
    ),
  },
  {
    id: 'recent',
    head: 'Last 10 min',
    kind: 'widest recent',
    cell: ({ recent }) => <Sparkline values={downsample(recent, 10)} width={60} height={18} />,
  },
]

const STORAGE_COLUMNS: readonly Column<TopicRow>[] = [
  {
    id: 'records',
    head: 'Records ≈',
    kind: 'n wide',
    sortKey: ({ records }) => (records === null ? null : Number(records)),
    cell: ({ records }) => <Count of={records} />,
  },
  {
    id: 'size',
    head: 'Size',
    kind: 'n wider',
    sortKey: ({ bytes: size }) => (size === null ? null : Number(size)),
    cell: ({ bytes: size }) => <Size of={size} />,
  },
  {
    id: 'partitions',
    head: 'Partitions',
    kind: 'n wider',
    sortKey: ({ partitions }) => partitions,
    cell: ({ partitions }) => partitions,
  },
  {
    id: 'kept',
    head: 'Retention',
    kind: 'widest soft cut kept',
    cell: (topic) => <span title={describeRetention(topic, true)}>{describeRetention(topic)}</span>,
  },
]

const columnsAt = (now: number, entries: Entries): readonly Column<TopicRow>[] => [
  { id: 'star', head: <span class="hidden">Star</span>, kind: 'mark', cell: ({ name }) => <StarButton name={name} /> },
  { id: 'name', head: 'Name', kind: 'subject', sortKey: ({ name }) => name, cell: (topic) => <Name topic={topic} /> },
  ...(entries.size === 0 ? [] : [ownerColumn(entries)]),
  ...THROUGHPUT_COLUMNS,
  ...STORAGE_COLUMNS,
  {
    id: 'last',
    head: 'Last write',
    kind: 'n wider soft roomy',
    sortKey: ({ lastWrite }) => lastWrite,
    cell: ({ lastWrite }) => <TimeAgo time={lastWrite} now={now} />,
  },
  {
    id: 'groups',
    head: 'Groups',
    kind: 'n wider',
    sortKey: ({ groups }) => groups,
    cell: ({ groups }) => (groups === 0 ? <span class="dim">none</span> : (groups ?? UNKNOWN)),
  },
  {
    id: 'behind',
    head: <span title="The slowest group">Time lag</span>,
    kind: 'n',
    sortKey: ({ lagMs }) => lagMs,
    cell: ({ lagMs }) => <TimeLag ms={lagMs} />,
  },
  // With both this column and the owners, the names would have no room.
  ...(entries.size === 0 ? [LAG_BAR_COLUMN] : []),
]

const LONG_NAME_LENGTH = 24
const SUFFIX_LENGTH = 8

/** Long names often differ only at their end, for example in a version. So the middle is cut if there is no room. */
function LongName({ name }: { readonly name: string }): VNode {
  return (
    <span class="long">
      <span class="cut">{name.slice(0, -SUFFIX_LENGTH)}</span>
      {name.slice(-SUFFIX_LENGTH)}
    </span>
  )
}

function Name({ topic: { name, health } }: { readonly topic: TopicRow }): VNode {
  return (
    <>
      <a class="name" title={name} aria-label={name} href={`/topics/${encodeURIComponent(name)}`}>
        {name.length > LONG_NAME_LENGTH ? <LongName name={name} /> : name}
      </a>
      {health !== 'ok' && <small class={`is ${health === 'offline' ? 'bad' : 'warn'}`}>{health}</small>}
    </>
  )
}

interface Kind {
  readonly id: string
  readonly label: string
  readonly matches: (topic: TopicRow) => boolean
}

const topicKinds: readonly Kind[] = [
  { id: '', label: 'All', matches: () => true },
  { id: 'starred', label: 'Starred', matches: ({ name }) => isStarred(name) },
  { id: 'unread', label: 'No consumers', matches: ({ groups }) => groups === 0 },
  { id: 'unhealthy', label: 'Under-replicated', matches: ({ health }) => health !== 'ok' },
]

/**
 * Unlike `isInternal`, this only keeps a topic out of the default list, because it is a guess from the name. A leading
 * underscore is the convention for the topics of other vendors' tools.
 */
function seemsInternal({ name, isInternal }: TopicRow): boolean {
  return isInternal || name.startsWith('_') || topicPolicy(name).owner !== null
}

export function Topics(): VNode {
  const { data, error } = useLive<TopicList>('/api/topics')
  const catalog = useLive<Catalog>('/api/catalog').data
  const entries = useMemo(() => new Map(catalog?.entries.map((entry) => [entry.topic, entry])), [catalog])
  const isInternalShown = queryParam('internal') !== ''
  // Memoized, because every keystroke in the filter re-renders the page.
  const { topics, hidden } = useMemo(() => {
    const isListed = (topic: TopicRow): boolean => isInternalShown || isStarred(topic.name) || !seemsInternal(topic)
    const parts = Map.groupBy(data?.topics ?? [], isListed)
    return { topics: data === null ? null : (parts.get(true) ?? []), hidden: parts.get(false) ?? [] }
  }, [data, isInternalShown])
  const summary = useMemo(() => <Summary topics={topics} hidden={hidden} />, [topics])
  const kinds = useMemo(() => <TopicKindFilter topics={topics} />, [topics])
  const choice = topicKinds.find(({ id }) => id === queryParam('show')) ?? topicKinds[0]!
  const isSelected = pageFilter()
  const matches = (topic: TopicRow): boolean =>
    choice.matches(topic) && isSelected(topic.name, ...searchableTexts(entries.get(topic.name)))
  const shown = topics?.filter(matches) ?? null
  const isFiltered = choice.id !== '' || queryParam('filter') !== ''
  const hiddenMatches = isFiltered ? hidden.filter(matches).length : 0
  const selection = useSelection(shown ?? [], ({ name }) => name)
  return (
    <>
      <div class="head">
        <h1>Topics</h1>
        <ActionLink kind="main end" href="/create-topic">
          Create topic
        </ActionLink>
      </div>
      {summary}
      {error !== null && <FailureNotice text={error} />}
      <div class="bar tools">
        <FilterInput placeholder="Filter by name, owner, tag or text" />
        {kinds}
        <a class="check end" href={withQuery({ internal: isInternalShown ? '' : '1' })}>
          {isInternalShown ? 'Hide internal topics' : 'Show internal topics'}
        </a>
      </div>
      {catalog?.problem != null && queryParam('filter') !== '' && (
        <p class="soft">The filter searches only names. {catalog.problem}</p>
      )}
      <Table
        label="Topics"
        kind="topics"
        columns={[selection.column, ...columnsAt(data?.time ?? 0, entries)]}
        rows={shown}
        keyOf={({ name }) => name}
        reusesRows
      />
      {hiddenMatches > 0 ? (
        <HiddenMatches count={hiddenMatches} />
      ) : (
        shown?.length === 0 && <EmptyState all={topics!.length} />
      )}
      <SelectionBar selection={selection} noun="topic">
        <BulkTopicActions rows={selection.rows} />
      </SelectionBar>
    </>
  )
}

function TopicKindFilter({ topics }: { readonly topics: readonly TopicRow[] | null }): VNode {
  const options = topicKinds.map(({ id, label, matches }) => ({
    id,
    label,
    amount: topics?.filter(matches).length ?? null,
  }))
  return <ChoiceLinks label="Topics to show" name="show" options={options} />
}

interface SummaryProps {
  readonly topics: readonly TopicRow[] | null
  readonly hidden: readonly TopicRow[]
}

function Summary({ topics, hidden }: SummaryProps): VNode {
  if (topics === null) return <p class="facts" />
  // The navigation and the overview count these topics, so the difference needs an explanation.
  const helpers = hidden.filter(({ isInternal }) => !isInternal).length
  const total = (value: (topic: TopicRow) => number): number => topics.reduce((sum, topic) => sum + value(topic), 0)
  return (
    <p class="facts">
      <span>
        {plural(
          total(({ partitions }) => partitions),
          'partition',
        )}
      </span>
      <span>
        <Size of={total((topic) => Number(topic.bytes ?? 0))} /> before replication
      </span>
      <span>{formatRate(total(({ written }) => written ?? 0))} records/s</span>
      {helpers > 0 && <span>{plural(helpers, 'helper topic')} hidden</span>}
    </p>
  )
}

function HiddenMatches({ count }: { readonly count: number }): VNode {
  return (
    <p class="more" role="status">
      {plural(count, 'internal topic')} {count === 1 ? 'matches, but is' : 'match, but are'} hidden.{' '}
      <a class="link" href={withQuery({ internal: '1' })}>
        Show {count === 1 ? 'it' : 'them'}
      </a>
    </p>
  )
}

function EmptyState({ all }: { readonly all: number }): VNode {
  if (all === 0 && mayHideTopics()) return <NoVisibleTopics />
  if (all === 0) {
    return (
      <section class="empty">
        <h2>No topics yet</h2>
        <p>
          Create a topic here, or produce a record from your application.{' '}
          <a class="link" href="/">
            See how to connect
          </a>
        </p>
      </section>
    )
  }
  return (
    <section class="empty">
      <h2>No matching topics</h2>
      <p>{plural(all, 'topic')} searched.</p>
      <p>
        <a class="button" href="/topics">
          Clear the filter
        </a>
      </p>
    </section>
  )
}
