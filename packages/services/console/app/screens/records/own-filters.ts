/** Saved filters that are local to this browser. */
import type { NamedFilter } from '../../../src/team-types.ts'
import { persistedClusterSignal } from '../../state/saved.ts'

/** Each line has a topic, a space, a filter, a tab and a name. In a line without a tab, the filter is also the name. */
const storedFilters = persistedClusterSignal('filters')

export function ownFilters(topic: string): NamedFilter[] {
  return storedFilters.value.split('\n').flatMap((line) => {
    if (!line.startsWith(`${topic} `)) return []
    const [filter, name = filter] = line.slice(topic.length + 1).split('\t') as [string, string?]
    return [{ name, filter }]
  })
}

export function setOwnFilters(topic: string, filters: readonly NamedFilter[]): void {
  const others = storedFilters.value.split('\n').filter((line) => line !== '' && !line.startsWith(`${topic} `))
  const plain = (text: string): string => text.replace(/[\t\n]/g, ' ')
  const lines = filters.map(({ name, filter }) => `${topic} ${plain(filter)}\t${plain(name)}`)
  storedFilters.value = [...others, ...lines].join('\n')
}
