import type { VNode } from 'preact'
import type { TopicRow } from '../../../src/api-types.ts'
import { Action, ActionLink } from '../../components/action.tsx'
import { callApi } from '../../state/api.ts'
import { previewDeletion } from '../../state/change.ts'
import { navigate } from '../../state/route.ts'
import { PurgeTopic } from './purge.tsx'

export function TopicActions({ topic }: { readonly topic: TopicRow }): VNode | null {
  const { name, partitions, isInternal, mirror } = topic
  // Kafka itself uses internal topics.
  if (isInternal) return null
  const path = `/api/topics/${encodeURIComponent(name)}`
  const addPartitions = async (fields: FormData): Promise<void> => {
    await callApi(path, { method: 'PATCH', body: { partitions: fields.get('partitions') as string } })
  }
  const plan = previewDeletion(path)
  const deletion = (
    <Action label="Delete" title={`Delete the topic ${name}`} plan={plan} done={() => navigate('/topics')}>
      <p>This cannot be undone.</p>
    </Action>
  )
  // The records and the partitions of a mirror topic come from its source.
  if (mirror !== null) return <div class="bar">{deletion}</div>
  return (
    <div class="bar">
      <ActionLink href={`/topics/${encodeURIComponent(name)}/write`}>Write a record</ActionLink>
      <Action label="Add partitions" title={`Add partitions to ${name}`} run={addPartitions}>
        <p>Existing keys may map to different partitions afterwards. The partition count cannot be reduced.</p>
        <label class="line">
          Partitions
          <input
            class="field"
            name="partitions"
            type="number"
            min={partitions + 1}
            defaultValue={`${partitions + 1}`}
          />
        </label>
      </Action>
      <PurgeTopic topic={topic} />
      {deletion}
    </div>
  )
}
