import type { VNode } from 'preact'

/** Opens the records of a topic at the position of a group. */
export function NextRecords({ group, topic }: { readonly group: string; readonly topic: string }): VNode {
  return (
    <a
      class="button small end"
      href={`/topics/${encodeURIComponent(topic)}?start=group&at=${encodeURIComponent(group)}`}
    >
      Show next records
    </a>
  )
}
