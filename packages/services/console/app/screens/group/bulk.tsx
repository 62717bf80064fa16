/** The actions for the selected groups of the list. */
import { useSignal } from '@preact/signals'
import type { VNode } from 'preact'
import type { GroupRow, ResetPlan } from '../../../src/api-types.ts'
import { encodeGroupSegment } from '../../../src/http/group-path.ts'
import { BulkAction, type PlannedChange } from '../../components/bulk-action.tsx'
import { parseDateTimeInput, plural } from '../../format.ts'
import { callApi } from '../../state/api.ts'

const pathOf = ({ id }: GroupRow): string => `/api/groups/${encodeGroupSegment(id)}`
const stopFirst = ({ members }: GroupRow): PlannedChange => ({ effect: `stop its ${plural(members, 'member')} first` })

function planDeletion(group: GroupRow): PlannedChange {
  if (group.members > 0) return stopFirst(group)
  return {
    effect: `deletes its offsets in ${plural(group.topics.length, 'topic')}`,
    run: () => callApi(pathOf(group), { method: 'DELETE', body: {} }),
  }
}

async function planReset(group: GroupRow, target: object): Promise<PlannedChange> {
  if (group.members > 0) return stopFirst(group)
  const body = { topics: group.topics, ...target }
  const plan = await callApi<ResetPlan>(`${pathOf(group)}/plan`, { method: 'POST', body })
  const steps = plan.offsets.flatMap(({ before, offset }) => (before === null ? [] : Number(offset) - Number(before)))
  const total = (sign: number): number => steps.reduce((sum, step) => sum + Math.max(0, sign * step), 0)
  const effects = [
    total(-1) > 0 && `replays ${plural(total(-1), 'record')}`,
    total(1) > 0 && `skips ${plural(total(1), 'record')}`,
    steps.length < plan.offsets.length && `sets ${plural(plan.offsets.length - steps.length, 'initial offset')}`,
  ].filter((effect) => effect !== false)
  if (effects.length === 0) return { effect: 'its offsets would not change' }
  return { effect: effects.join(', '), run: () => callApi(`${pathOf(group)}/offsets`, { method: 'POST', body: plan }) }
}

export function BulkGroupActions({ rows }: { readonly rows: readonly GroupRow[] }): VNode {
  const to = useSignal('')
  const time = useSignal('')
  const timeMs = parseDateTimeInput(time.value)
  const isComplete = to.value === 'time' ? !Number.isNaN(timeMs) : to.value !== ''
  const target = to.value === 'time' ? { time: timeMs } : { to: to.value }
  const shared = { rows, noun: 'group', nameOf: ({ id }: GroupRow) => id }
  return (
    <>
      <BulkAction
        {...shared}
        label="Reset offsets"
        planKey={isComplete ? JSON.stringify(target) : null}
        plan={(group) => planReset(group, target)}
      >
        <label class="line">
          Reset to
          <select value={to.value} onChange={({ currentTarget }) => (to.value = currentTarget.value)}>
            <option value="">Choose a position</option>
            <option value="start">the earliest offset</option>
            <option value="end">the latest offset</option>
            <option value="time">a timestamp</option>
          </select>
        </label>
        {to.value === 'time' && (
          <label class="line">
            Time
            <input
              class="field"
              type="datetime-local"
              step={1}
              value={time.value}
              onInput={({ currentTarget }) => (time.value = currentTarget.value)}
            />
          </label>
        )}
      </BulkAction>
      <BulkAction {...shared} label="Delete" isDestructive plan={planDeletion}>
        <p>This deletes the committed offsets. If the consumers restart, they begin as new groups.</p>
      </BulkAction>
    </>
  )
}
