import type { VNode } from 'preact'
import { Messages } from '../records/messages.tsx'
import { TopicFrame } from './head.tsx'

export function TopicMessages({ name }: { readonly name: string }): VNode {
  return (
    <TopicFrame name={name}>
      {({ data, error }) =>
        (data !== null || error === null) && <Messages name={name} partitions={data?.parts ?? []} />
      }
    </TopicFrame>
  )
}
