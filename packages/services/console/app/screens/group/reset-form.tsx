/** The offset reset form. Its state is in the URL, so a colleague can review it before the change. */
import type { VNode } from 'preact'
import { useState } from 'preact/hooks'
import type { GroupPage } from '../../../src/api-types.ts'
import { isUtc, parseDateTimeInput, toDateTimeInput } from '../../format.ts'
import { navigate, queryParam, withQuery } from '../../state/route.ts'

const RESET_TARGETS = [
  ['start', 'the earliest offset'],
  ['end', 'the latest offset'],
  ['skip', 'after the next record'],
  ['time', 'a timestamp'],
  ['offset', 'a specific offset'],
  ['shift', 'a relative offset'],
  ['group', 'the offsets of another group'],
] as const

function selectedTarget(): string {
  return queryParam('to') === '' ? 'start' : queryParam('to')
}

/** NaN without a time zone, because such a link would mean another time to each reader. */
function selectedTime(): number {
  return /T.*(?:Z|[+-]\d\d:\d\d)$/.test(queryParam('value')) ? Date.parse(queryParam('value')) : NaN
}

/** False until the reset target has a valid value. */
export function isComplete(): boolean {
  const to = selectedTarget()
  const value = queryParam('value')
  if (to === 'start' || to === 'end') return true
  if (to === 'skip') return queryParam('partition') !== ''
  if (to === 'group') return value !== ''
  return to === 'time' ? !Number.isNaN(selectedTime()) : /^-?\d+$/.test(value)
}

/** The request fields for the reset target. */
export function targetRequestFields(): object {
  const to = selectedTarget()
  const value = queryParam('value')
  if (to === 'time') return { time: selectedTime() }
  return to === 'offset' || to === 'shift' || to === 'group' ? { [to]: value } : { to }
}

/** The reset target as the `--to` value of `ottla group reset`. null if the command does not support it. */
export function toOption(): string | null {
  const to = selectedTarget()
  const value = queryParam('value')
  if (to === 'group' || queryParam('partition') !== '') return null
  if (to === 'time') return `@${new Date(selectedTime()).toISOString()}`
  if (to === 'shift') return value.startsWith('-') ? value : `+${value}`
  return to === 'offset' ? value : to
}

/** A change of a field clears the one that depends on it. */
const DEPENDENT_FIELDS: Readonly<Record<string, object>> = { to: { value: '' }, topic: { partition: '' } }

export function ResetForm({ data }: { readonly data: GroupPage }): VNode {
  const { topics } = data.group
  const partitions = data.parts.filter(({ topic }) => topic === queryParam('topic'))
  const to = selectedTarget()
  const set =
    (name: string) =>
    ({ currentTarget }: { currentTarget: HTMLInputElement | HTMLSelectElement }): void =>
      navigate(withQuery({ [name]: currentTarget.value, ...DEPENDENT_FIELDS[name] }), true)
  return (
    <form class="bar tools" onSubmit={(event) => event.preventDefault()}>
      <label>
        Topic{' '}
        <select value={queryParam('topic')} onChange={set('topic')}>
          <option value="">all topics</option>
          {topics.map((topic) => (
            <option key={topic}>{topic}</option>
          ))}
        </select>
      </label>
      <label>
        Partition{' '}
        <select value={queryParam('partition')} disabled={queryParam('topic') === ''} onChange={set('partition')}>
          <option value="">all</option>
          {partitions.map(({ partition }) => (
            <option key={partition}>{partition}</option>
          ))}
        </select>
      </label>
      <label>
        Reset to{' '}
        <select value={to} onChange={set('to')}>
          {RESET_TARGETS.map(([id, words]) => (
            <option key={id} value={id}>
              {words}
            </option>
          ))}
        </select>
      </label>
      {to === 'skip' && !isComplete() && <span class="soft">Choose a topic and a partition.</span>}
      {to === 'group' && (
        <input
          class="field"
          aria-label="Group id"
          placeholder="Group id"
          value={queryParam('value')}
          onInput={set('value')}
        />
      )}
      {to === 'time' && <TimeField key={isUtc.value} />}
      {(to === 'offset' || to === 'shift') && (
        <input
          class="field"
          aria-label="Value"
          type="number"
          min={to === 'offset' ? 0 : undefined}
          placeholder={to === 'shift' ? '-100' : undefined}
          value={queryParam('value')}
          onInput={set('value')}
        />
      )}
    </form>
  )
}

/** Mounted anew for each time zone, in which it then shows the same instant. */
function TimeField(): VNode {
  const [initial] = useState(isComplete() ? toDateTimeInput(selectedTime()) : '')
  const set = (text: string): void =>
    navigate(withQuery({ value: new Date(parseDateTimeInput(text)).toJSON() ?? '' }), true)
  return (
    <input
      class="field"
      aria-label="Value"
      type="datetime-local"
      step={1}
      defaultValue={initial}
      onInput={({ currentTarget }) => set(currentTarget.value)}
    />
  )
}
