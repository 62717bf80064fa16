import type { VNode } from 'preact'
import { query, withQuery } from '../../state/route.ts'
import { saved } from '../../state/saved.ts'

/** Each line has a topic, a space and a filter. */
const lines = saved('filters')

/** The filters that this browser keeps for a topic. */
export function SavedFilters({ topic }: { readonly topic: string }): VNode | null {
  const all = lines.value.split('\n').filter(Boolean)
  const filters = all.filter((line) => line.startsWith(`${topic} `)).map((line) => line.slice(topic.length + 1))
  const now = query('filter')
  if (filters.length === 0 && now === '') return null
  const isSaved = filters.includes(now)
  const change = (): void => {
    const line = `${topic} ${now}`
    lines.value = (isSaved ? all.filter((one) => one !== line) : [...all, line]).join('\n')
  }
  return (
    <div class="bar saved">
      {filters.length > 0 && (
        <nav class="choice data" aria-label="Saved filters">
          {filters.map((filter) => (
            <a key={filter} href={withQuery({ filter, record: '' })} aria-current={filter === now ? 'true' : undefined}>
              {filter}
            </a>
          ))}
        </nav>
      )}
      {now !== '' && (
        <button class="button quiet small end" type="button" onClick={change}>
          {isSaved ? 'Forget this filter' : 'Save this filter'}
        </button>
      )}
    </div>
  )
}
