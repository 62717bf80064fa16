import type { VNode } from 'preact'
import type { TopicRow } from '../../../src/api-types.ts'
import { Action, ActionLink } from '../../components/action.tsx'
import { formatCount } from '../../format.ts'
import { callApi } from '../../state/api.ts'
import { navigate } from '../../state/route.ts'
import { PurgeTopic } from './purge.tsx'

export function TopicActions({ topic }: { readonly topic: TopicRow }): VNode | null {
  const { name, partitions, records, isInternal, groups, mirror } = topic
  // Kafka itself uses internal topics.
  if (isInternal) return null
  const path = `/api/topics/${encodeURIComponent(name)}`
  const addPartitions = async (fields: FormData): Promise<void> => {
    await callApi(path, { method: 'PATCH', body: { partitions: fields.get('partitions') as string } })
  }
  const remove = async (): Promise<void> => {
    await callApi(path, { method: 'DELETE', body: {} })
    navigate('/topics')
  }
  const readers =
    groups === 0 || groups === null ? '' : ` ${groups === 1 ? 'One group reads' : `${groups} groups read`} this topic.`
  const deletion = (
    <Action label="Delete" title={`Delete the topic ${name}`} typed={name} run={remove}>
      <p>
        The topic and about {formatCount(records)} records will be permanently deleted.{readers}
      </p>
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
      <PurgeTopic topic={topic} readers={readers} />
      {deletion}
    </div>
  )
}
