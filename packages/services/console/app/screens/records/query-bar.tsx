import type { RefObject, VNode } from 'preact'
import { useLayoutEffect, useRef } from 'preact/hooks'
import type { GroupList } from '../../../src/api-types.ts'
import { withUtcOffsets } from '../../../src/filter/syntax.ts'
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

/** Keeps an input at the value in effect, which links and the back button change too, without undoing typing. */
function useFieldValue(value: string): RefObject<HTMLInputElement | null> {
  const field = useRef<HTMLInputElement>(null)
  useLayoutEffect(() => {
    field.current!.value = value
  }, [value])
  return field
}

/** The search controls. All their state is stored in the URL. */
export function QueryBar({ topic, repeat }: { readonly topic: string; readonly repeat: () => void }): VNode {
  const start = queryParam('start')
  const isLive = start === 'live'
  const search = (changes: Readonly<Record<string, string>>): void =>
    navigate(withQuery({ record: '', paused: '', ...changes }))
  // A time that the user types is in the page's zone. One that a link or a saved filter has without an offset is UTC.
  const field = useFieldValue(withUtcOffsets(queryParam('filter'), (dateTime) => Date.parse(`${dateTime}Z`)))
  const applyFilter = (): void => {
    field.current!.value = withUtcOffsets(field.current!.value, parseDateTimeInput)
    search({ filter: field.current!.value })
  }
  const submit = (event: SubmitEvent): void => {
    event.preventDefault()
    applyFilter()
    repeat()
  }
  return (
    <form class="query" role="search" onSubmit={submit}>
      <select
        aria-label="Start"
        value={isLive ? '' : start}
        onChange={({ currentTarget }) => search({ start: currentTarget.value, at: '', until: '' })}
      >
        {START_POSITIONS.map(([value, label]) => (
          <option key={value} value={value}>
            {label}
          </option>
        ))}
      </select>
      <NumberField name="partition" label="Partition" search={search} />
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
        onChange={applyFilter}
      />
      {/* Without a submit button, Enter does nothing in a form with several inputs. */}
      <button type="submit" hidden />
      <a
        class="button"
        href={withQuery({ start: isLive ? '' : 'live', at: '', until: '', record: '', paused: '' })}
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
  if (start === 'time') {
    return (
      <>
        <TimeField name="at" label="Time" search={search} />
        <TimeField name="until" label="Until" search={search} />
      </>
    )
  }
  if (start === 'offset') return <NumberField name="at" label="Offset" search={search} />
  return start === 'group' ? <GroupField topic={topic} search={search} /> : null
}

interface FieldProps extends Pick<PositionProps, 'search'> {
  readonly name: string
  readonly label: string
}

function TimeField({ name, label, search }: FieldProps): VNode {
  const time = queryParam(name)
  return (
    <input
      class="field"
      type="datetime-local"
      step="1"
      aria-label={label}
      title={label}
      ref={useFieldValue(/^\d{1,14}$/.test(time) ? toDateTimeInput(Number(time)) : '')}
      onChange={({ currentTarget: { value } }) => search({ [name]: value && String(parseDateTimeInput(value)) })}
    />
  )
}

function NumberField({ name, label, search }: FieldProps): VNode {
  return (
    <input
      class="field short"
      inputMode="numeric"
      aria-label={label}
      placeholder={label}
      ref={useFieldValue(queryParam(name))}
      onChange={({ currentTarget }) => search({ [name]: currentTarget.value.trim() })}
    />
  )
}

function GroupField({ topic, search }: Omit<PositionProps, 'start'>): VNode {
  const { data } = useLive<GroupList>('/api/groups')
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
