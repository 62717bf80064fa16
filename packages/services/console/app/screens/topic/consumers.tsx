import type { VNode } from 'preact'
import { Table } from '../../components/table.tsx'
import { groupColumns } from '../groups.tsx'
import { TopicFrame } from './head.tsx'

export function TopicConsumers({ name }: { readonly name: string }): VNode {
  return (
    <TopicFrame name={name}>
      {({ data }) =>
        data?.topic.groups === 0 ? (
          <section class="empty">
            <h2>No group consumes this topic</h2>
            <p>A consumer group appears here when a member joins or commits an offset.</p>
          </section>
        ) : (
          <Table
            label="Consumer groups"
            kind="groups fitted"
            columns={groupColumns.filter(({ id }) => id !== 'reads')}
            rows={data?.readers ?? null}
            keyOf={({ id }) => id}
          />
        )
      }
    </TopicFrame>
  )
}
