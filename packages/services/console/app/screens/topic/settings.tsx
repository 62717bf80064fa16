import type { VNode } from 'preact'
import { SettingsTable } from '../settings/table.tsx'
import { TopicFrame } from './head.tsx'

export function TopicSettings({ name }: { readonly name: string }): VNode {
  return (
    <TopicFrame name={name}>
      {() => <SettingsTable path={`/api/topics/${encodeURIComponent(name)}/settings`} hasCategories />}
    </TopicFrame>
  )
}
