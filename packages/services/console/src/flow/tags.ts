/**
 * Traces classified fields through the flow. A topic's schema confirms them, and its consumers receive whole records.
 * What an application copies to its output is unknown, so everything downstream is only "possible".
 */
import type { Flow } from '../api-types.ts'
import type { LineageNode, TagField, TagPath } from '../flow-types.ts'

export interface TopicField extends TagField {
  readonly topic: string
  readonly tags: readonly string[]
}

export function tagPaths({ topics, groups }: Pick<Flow, 'topics' | 'groups'>, all: readonly TopicField[]): TagPath[] {
  const shown = new Set(topics.map(({ name }) => name))
  const fields = all.filter(({ topic }) => shown.has(topic))
  const reads = groups.flatMap((group) => group.reads.map((topic) => ({ topic, group })))
  const readersOf = Map.groupBy(reads, ({ topic }) => topic)
  return [...new Set(fields.flatMap(({ tags }) => tags))].sort().map((tag) => {
    const known = Map.groupBy(
      fields.filter(({ tags }) => tags.includes(tag)),
      ({ topic }) => topic,
    )
    const reached = new Set(known.keys())
    const readers = new Set<Flow['groups'][number]>()
    // The set grows during the loop.
    for (const topic of reached) {
      for (const { group } of readersOf.get(topic) ?? []) {
        readers.add(group)
        for (const written of group.writes) reached.add(written)
      }
    }
    const ofTopics = Array.from(reached, (name): LineageNode => {
      const own = (known.get(name) ?? []).map(({ field, isEncrypted }) => ({ field, isEncrypted }))
      const from = [...readers].filter(({ writes }) => writes.includes(name)).map(({ id }) => id)
      return { kind: 'topic', name, isKnown: own.length > 0, fields: own, from }
    })
    const ofGroups = Array.from(readers, ({ id, reads: names }): LineageNode => {
      const sure = names.filter((name) => known.has(name))
      const from = sure.length > 0 ? sure : names.filter((name) => reached.has(name))
      return { kind: 'group', name: id, isKnown: sure.length > 0, fields: [], from }
    })
    return { tag, stops: [...ofTopics, ...ofGroups].sort((a, b) => Number(b.isKnown) - Number(a.isKnown)) }
  })
}
