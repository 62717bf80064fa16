/** The actions for the selected topics of the list. */
import { useSignal } from '@preact/signals'
import type { VNode } from 'preact'
import type { Settings, TopicRow } from '../../../src/api-types.ts'
import { BulkAction, type PlannedChange } from '../../components/bulk-action.tsx'
import { formatCount, plural } from '../../format.ts'
import { callApi } from '../../state/api.ts'
import { formatWithUnit, parseWithUnit } from '../settings/units.ts'

const pathOf = ({ name }: TopicRow): string => `/api/topics/${encodeURIComponent(name)}`

function planDeletion(topic: TopicRow, path: string): PlannedChange {
  const { isInternal, records, groups } = topic
  if (isInternal) return { effect: 'it is an internal topic' }
  if (path === '/records' && topic.cleanup === 'compact') return { effect: 'a compacted topic cannot be purged' }
  const readers = groups === null || groups === 0 ? '' : `, read by ${plural(groups, 'group')}`
  return {
    effect: `deletes about ${formatCount(records)} records${readers}`,
    run: () => callApi(pathOf(topic) + path, { method: 'DELETE', body: {} }),
  }
}

async function planSetting(topic: TopicRow, name: string, text: string): Promise<PlannedChange> {
  if (topic.isInternal) return { effect: 'it is an internal topic' }
  const path = `${pathOf(topic)}/settings`
  const current = (await callApi<Settings>(path)).entries.find((entry) => entry.name === name)
  if (current === undefined) return { effect: `it has no setting ${name}` }
  const value = parseWithUnit(name, text)
  const show = (shown: string | null): string => (shown ? (formatWithUnit(name, shown) ?? shown) : 'empty')
  return {
    effect: `${show(current.value)} → ${show(value)}`,
    run: () => callApi(path, { method: 'PATCH', body: { set: { [name]: value } } }),
  }
}

export function BulkTopicActions({ rows }: { readonly rows: readonly TopicRow[] }): VNode {
  const name = useSignal('retention.ms')
  const value = useSignal('')
  const shared = { rows, noun: 'topic', nameOf: (topic: TopicRow) => topic.name }
  return (
    <>
      <BulkAction
        {...shared}
        label="Change a setting"
        planKey={name.value === '' || value.value === '' ? null : `${name.value}=${value.value}`}
        plan={(topic) => planSetting(topic, name.value, value.value)}
      >
        <label class="line">
          Setting
          <input
            class="field data"
            value={name.value}
            onInput={({ currentTarget }) => (name.value = currentTarget.value.trim())}
          />
        </label>
        <label class="line">
          New value
          <input
            class="field data"
            value={value.value}
            onInput={({ currentTarget }) => (value.value = currentTarget.value)}
          />
        </label>
      </BulkAction>
      <BulkAction {...shared} label="Purge" isDestructive plan={(topic) => planDeletion(topic, '/records')}>
        <p>The records will be permanently deleted. The topics and their settings are kept.</p>
      </BulkAction>
      <BulkAction {...shared} label="Delete" isDestructive plan={(topic) => planDeletion(topic, '')}>
        <p>The topics and their records will be permanently deleted.</p>
      </BulkAction>
    </>
  )
}
