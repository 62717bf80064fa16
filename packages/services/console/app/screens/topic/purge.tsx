import { useSignal } from '@preact/signals'
import type { VNode } from 'preact'
import type { TopicRow } from '../../../src/api-types.ts'
import { Action } from '../../components/action.tsx'
import { previewChange } from '../../state/change.ts'

/** Deletes all records of a topic, or the old ones of one partition. */
export function PurgeTopic({ topic }: { readonly topic: TopicRow }): VNode {
  const plan = (fields: FormData) => {
    const body = { partition: fields.get('partition'), before: fields.get('before') }
    return previewChange(`/api/topics/${encodeURIComponent(topic.name)}/records`, { method: 'DELETE', body })
  }
  return (
    <Action label="Purge" title={`Delete records from ${topic.name}`} plan={plan}>
      <PurgeAmount topic={topic} />
      <p>This cannot be undone. The topic and its settings are kept.</p>
    </Action>
  )
}

function PurgeAmount({ topic: { partitions } }: { readonly topic: TopicRow }): VNode {
  const isAll = useSignal(true)
  const option = (value: boolean, label: string): VNode => (
    <label class="option">
      <input type="radio" name="amount" checked={isAll.value === value} onInput={() => (isAll.value = value)} />
      <b>{label}</b>
    </label>
  )
  return (
    <>
      <fieldset>
        <legend class="hidden">Records to delete</legend>
        {option(true, 'All records')}
        {option(false, 'Records before an offset in one partition')}
      </fieldset>
      {!isAll.value && (
        <>
          <label class="line">
            Partition
            <input
              class="field"
              name="partition"
              type="number"
              required
              min={0}
              max={partitions - 1}
              defaultValue="0"
            />
          </label>
          <label class="line">
            First offset to keep
            <input class="field" name="before" type="number" required min={1} />
          </label>
        </>
      )}
    </>
  )
}
