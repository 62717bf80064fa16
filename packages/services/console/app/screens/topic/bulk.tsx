/** The actions for the selected topics of the list. */
import type { VNode } from 'preact'
import type { TopicRow } from '../../../src/api-types.ts'
import { BulkAction } from '../../components/action.tsx'
import { type PlannedChange, previewChange } from '../../state/change.ts'
import { parseWithUnit } from '../settings/units.ts'

function preview(topic: TopicRow, method: 'PATCH' | 'DELETE', path: string, body = {}): Promise<PlannedChange> {
  if (topic.isInternal) throw new Error('It is an internal topic.')
  return previewChange(`/api/topics/${encodeURIComponent(topic.name)}${path}`, { method, body })
}

function planSetting(topic: TopicRow, fields: FormData): Promise<PlannedChange> {
  const name = (fields.get('name') as string).trim()
  return preview(topic, 'PATCH', '/settings', { set: { [name]: parseWithUnit(name, fields.get('value') as string) } })
}

export function BulkTopicActions({ rows }: { readonly rows: readonly TopicRow[] }): VNode {
  const shared = { rows, noun: 'topic', nameOf: (topic: TopicRow) => topic.name }
  return (
    <>
      <BulkAction {...shared} label="Change a setting" plan={planSetting}>
        <label class="line">
          Setting
          <input class="field data" name="name" required defaultValue="retention.ms" />
        </label>
        <label class="line">
          New value
          <input class="field data" name="value" required autocomplete="off" />
        </label>
      </BulkAction>
      <BulkAction {...shared} label="Purge" plan={(topic) => preview(topic, 'DELETE', '/records')}>
        <p>The records will be permanently deleted. The topics and their settings are kept.</p>
      </BulkAction>
      <BulkAction {...shared} label="Delete" plan={(topic) => preview(topic, 'DELETE', '')}>
        <p>The topics and their records will be permanently deleted.</p>
      </BulkAction>
    </>
  )
}
