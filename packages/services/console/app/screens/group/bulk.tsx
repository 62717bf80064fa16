/** The actions for the selected groups of the list. */
import { useSignal } from '@preact/signals'
import type { VNode } from 'preact'
import type { GroupRow, ResetPlan } from '../../../src/api-types.ts'
import { encodeGroupSegment } from '../../../src/http/group-path.ts'
import { BulkAction } from '../../components/action.tsx'
import { capitalize, parseDateTimeInput, plural } from '../../format.ts'
import { callApi } from '../../state/api.ts'
import { type PlannedChange, previewChange } from '../../state/change.ts'

const pathOf = ({ id }: GroupRow): string => `/api/groups/${encodeGroupSegment(id)}`

async function planReset(group: GroupRow, fields: FormData): Promise<PlannedChange> {
  if (group.members > 0) throw new Error(`Stop its ${plural(group.members, 'member')} first.`)
  const time = fields.get('time') as string | null
  const target = time === null ? { to: fields.get('to') } : { time: parseDateTimeInput(time) }
  const body = { topics: group.topics, ...target }
  const plan = await callApi<ResetPlan>(`${pathOf(group)}/plan`, { method: 'POST', body })
  const steps = plan.offsets.flatMap(({ before, offset }) => (before === null ? [] : Number(offset) - Number(before)))
  const total = (sign: number): number => steps.reduce((sum, step) => sum + Math.max(0, sign * step), 0)
  const effects = [
    total(-1) > 0 && `replays ${plural(total(-1), 'record')}`,
    total(1) > 0 && `skips ${plural(total(1), 'record')}`,
    steps.length < plan.offsets.length && `sets ${plural(plan.offsets.length - steps.length, 'initial offset')}`,
  ].filter((effect) => effect !== false)
  if (effects.length === 0) throw new Error('Its offsets would not change.')
  const run = () => callApi(`${pathOf(group)}/offsets`, { method: 'POST', body: plan })
  return { effects: [`${capitalize(effects.join(', '))}.`], run }
}

function ResetTarget(): VNode {
  const isTime = useSignal(false)
  return (
    <>
      <label class="line">
        Reset to
        <select name="to" required onInput={({ currentTarget }) => (isTime.value = currentTarget.value === 'time')}>
          <option value="">Choose a position</option>
          <option value="start">the earliest offset</option>
          <option value="end">the latest offset</option>
          <option value="time">a timestamp</option>
        </select>
      </label>
      {isTime.value && (
        <label class="line">
          Time
          <input class="field" name="time" type="datetime-local" step={1} required />
        </label>
      )}
    </>
  )
}

export function BulkGroupActions({ rows }: { readonly rows: readonly GroupRow[] }): VNode {
  const shared = { rows, noun: 'group', nameOf: ({ id }: GroupRow) => id }
  return (
    <>
      <BulkAction {...shared} label="Reset offsets" plan={planReset}>
        <ResetTarget />
      </BulkAction>
      <BulkAction
        {...shared}
        label="Delete"
        plan={(group) => previewChange(pathOf(group), { method: 'DELETE', body: {} })}
      >
        <p>This deletes the committed offsets. If the consumers restart, they begin as new groups.</p>
      </BulkAction>
    </>
  )
}
