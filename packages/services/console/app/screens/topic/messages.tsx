import type { VNode } from 'preact'
import { useRef } from 'preact/hooks'
import { Messages } from '../records/messages.tsx'
import { TopicFrame } from './head.tsx'

export function TopicMessages({ name }: { readonly name: string }): VNode {
  const firstId = useRef<string | undefined>(undefined)
  return (
    <TopicFrame name={name}>
      {({ data, error }) => {
        // The search begins before the id is known, and begins again if the topic is recreated.
        firstId.current ??= data?.topicId
        const key = data?.topicId === firstId.current ? '' : data?.topicId
        return (data !== null || error === null) && <Messages key={key} name={name} partitions={data?.parts ?? []} />
      }}
    </TopicFrame>
  )
}
