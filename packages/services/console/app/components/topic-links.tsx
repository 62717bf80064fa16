import type { VNode } from 'preact'

/** An item of a page header, such as `reads orders, payments`. */
export function TopicLinks({
  verb,
  topics,
}: {
  readonly verb: string
  readonly topics: readonly string[]
}): VNode | null {
  if (topics.length === 0) return null
  return (
    <span>
      {verb}{' '}
      {topics.map((topic, index) => (
        <span key={topic}>
          {index > 0 && ', '}
          <a class="link" href={`/topics/${encodeURIComponent(topic)}`}>
            {topic}
          </a>
        </span>
      ))}
    </span>
  )
}
