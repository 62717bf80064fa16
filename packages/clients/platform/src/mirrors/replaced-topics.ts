import { topicPolicy } from '@ottla/base/system-topics'
import type { Kafka } from '@ottla/client'
import { applicationOfManifest, ManifestStore, partTopic, unlessUnreadable } from '../applications/manifest.ts'
import type { Truncations } from './reverse-state.ts'

/**
 * Finds the derived topics of the old source that cannot continue from the switchover: those that it has purged beyond
 * that point, and those that a rebuild in the current cluster has recreated or emptied.
 */
export async function findReplacedTopics(current: Kafka, old: Kafka, truncations: Truncations): Promise<string[]> {
  const startsAfterSwitch = async (kafka: Kafka, topic: string, limits?: readonly number[]): Promise<boolean> => {
    const { truncateTo = [] } = truncations.get(topic)!
    const starts = await kafka.admin().offsets.list(topic, 'start')
    const later = starts.filter(({ partition, offset }) => offset > (truncateTo[partition] ?? offset))
    // Anything beyond the limits was deleted by retention, which leaves a real gap.
    return later.length > 0 && later.every(({ partition, offset }) => offset <= (limits?.[partition] ?? offset))
  }
  const existing = new Set((await old.admin().topics.list()).map(({ name }) => name))
  const replaced = new Set<string>()
  for (const topic of truncations.keys()) {
    if (topicPolicy(topic).isPurged && (await startsAfterSwitch(old, topic))) replaced.add(topic)
    const id = applicationOfManifest(topic)
    const entries = id === null ? null : await unlessUnreadable(new ManifestStore(current, id).read())
    for (const part of entries?.manifest?.parts ?? []) {
      const name = partTopic(id!, part)
      if (existing.has(name) && !truncations.has(name) && topicPolicy(name).owner === 'Streams') replaced.add(name)
    }
    for (const [name, starts] of Object.entries(entries?.truncatedOutputs ?? {})) {
      if (truncations.has(name) && (await startsAfterSwitch(current, name, starts))) replaced.add(name)
    }
  }
  return [...replaced]
}
