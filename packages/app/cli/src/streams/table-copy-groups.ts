import { CONNECT_CONFIG_TOPIC } from '@ottla/base/system-topics'
import type { Kafka } from '@ottla/client'
import { TopicStore, unlessUnreadable } from '@ottla/platform'

type Config = Readonly<Record<string, string | null>>

/** The groups of the sinks that copy a table, which tolerate repeats. Empty if the user may not read their configs. */
export async function findTableCopyGroups(kafka: Kafka): Promise<string[]> {
  const parse = (json: unknown): Config => (json as { properties?: Config }).properties ?? {}
  const store = new TopicStore(kafka, { topic: CONNECT_CONFIG_TOPIC, prefix: 'connector-', parse })
  return [...((await unlessUnreadable(store.read())) ?? [])]
    .filter(([, config]) => config['ottla.table.copy']?.trim().toLowerCase() === 'true')
    .map(([name, config]) => config['consumer.override.group.id'] ?? `connect-${name}`)
}
