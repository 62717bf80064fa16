import type { VNode } from 'preact'
import { useLayoutEffect, useRef } from 'preact/hooks'
import type { GroupList } from '../../../src/api-types.ts'
import { parseDateTimeInput, toDateTimeInput } from '../../format.ts'
import { useLive } from '../../state/live.ts'
import { navigate, queryParam, withQuery } from '../../state/route.ts'

const START_POSITIONS = [
  ['', 'Newest first'],
  ['oldest', 'Oldest first'],
  ['time', 'From a timestamp'],
  ['offset', 'From an offset'],
  ['group', 'From a group offset'],
] as const

/** Records take priority, so the histogram appears only on request, or for selecting a start time. */
export function hasChart(): boolean {
  return queryParam('chart') === '' ? queryParam('start') === 'time' : queryParam('chart') === 'on'
}

/** The search controls. All their state is stored in the URL. */
export function QueryBar({ topic }: { readonly topic: string }): VNode {
  const start = queryParam('start')
  const isLive = start === 'live'
  const search = (changes: Readonly<Record<string, string>>): void =>
    navigate(withQuery({ record: '', paused: '', ...changes }))
  const field = useRef<HTMLInputElement>(null)
  // A saved filter and the back button change the text, too.
  useLayoutEffect(() => {
    field.current!.value = queryParam('filter')
  }, [queryParam('filter')])
  const submit = (event: SubmitEvent): void => {
    event.preventDefault()
    const fields = new FormData(event.currentTarget as HTMLFormElement)
    search({ filter: fields.get('filter') as string })
  }
  return (
    <form class="query" role="search" onSubmit={submit}>
      <select
        aria-label="Start"
        value={isLive ? '' : start}
        onChange={({ currentTarget }) => search({ start: currentTarget.value, at: '' })}
      >
        {START_POSITIONS.map(([value, label]) => (
          <option key={value} value={value}>
            {label}
          </option>
        ))}
      </select>
      <PartitionField key={`partition ${start}`} search={search} />
      <PositionInput key={start} topic={topic} start={start} search={search} />
      <input
        class="field filter"
        name="filter"
        type="search"
        aria-label="Find records"
        placeholder="Search text, or  status = 'failed' and total > 1000"
        spellcheck={false}
        autocomplete="off"
        ref={field}
        onChange={({ currentTarget }) => search({ filter: currentTarget.value })}
      />
      <a
        class="button"
        href={withQuery({ start: isLive ? '' : 'live', at: '', record: '', paused: '' })}
        aria-current={isLive}
      >
        {isLive ? 'Stop following' : 'Follow live'}
      </a>
      <a class="button" href={withQuery({ chart: hasChart() ? 'off' : 'on' })} aria-current={hasChart()}>
        Histogram
      </a>
    </form>
  )
}

interface PositionProps {
  readonly topic: string
  readonly start: string
  readonly search: (changes: Readonly<Record<string, string>>) => void
}

function PositionInput({ topic, start, search }: PositionProps): VNode | null {
  const at = queryParam('at')
  if (start === 'time') {
    return (
      <input
        class="field"
        type="datetime-local"
        step="1"
        aria-label="Time"
        defaultValue={at === '' ? '' : toDateTimeInput(Number(at))}
        onChange={({ currentTarget: { value } }) =>
          search({ at: value === '' ? '' : String(parseDateTimeInput(value)) })
        }
      />
    )
  }
  if (start === 'offset') {
    return (
      <input
        class="field short"
        inputMode="numeric"
        aria-label="Offset"
        placeholder="Offset"
        defaultValue={at}
        onChange={({ currentTarget }) => search({ at: currentTarget.value.trim() })}
      />
    )
  }
  return start === 'group' ? <GroupField topic={topic} search={search} /> : null
}

function PartitionField({ search }: Pick<PositionProps, 'search'>): VNode {
  return (
    <input
      class="field short"
      inputMode="numeric"
      aria-label="Partition"
      placeholder="Partition"
      defaultValue={queryParam('partition')}
      onChange={({ currentTarget }) => search({ partition: currentTarget.value.trim() })}
    />
  )
}

function GroupField({ topic, search }: Omit<PositionProps, 'start'>): VNode {
  const { data } = useLive<GroupList>('/api/groups').value
  const groups = data?.groups.filter(({ topics }) => topics.includes(topic)) ?? []
  return (
    <select
      aria-label="Group"
      value={queryParam('at')}
      onChange={({ currentTarget }) => search({ at: currentTarget.value })}
    >
      <option value="">
        {data !== null && groups.length === 0 ? 'No group consumes this topic' : 'Choose a group'}
      </option>
      {groups.map(({ id }) => (
        <option key={id} value={id}>
          {id}
        </option>
      ))}
    </select>
  )
}
