/** Decides which consumer groups must not receive the results of a rebuild again without the user's consent. */
import { CONNECT_CONFIG_TOPIC } from '@ottla/base/system-topics'
import { type Kafka, partial } from '@ottla/client'
import { TopicStore } from '../store/topic-store.ts'
import { findReaders } from '../topic-readers.ts'
import type { Applications } from './applications.ts'
import { unlessUnreadable } from './manifest.ts'

type Config = Readonly<Record<string, string | null>>

export interface RepeatingGroup {
  readonly group: string
  /** The topics from which it would receive results again. */
  readonly topics: readonly string[]
  /** True if no account may describe the group, so that it counts as a reader of all those topics. */
  readonly isHidden: boolean
}

/** The readers of `topics`, except the applications, whose impact is known. `user` describes what `kafka` may not. */
export async function findRepeatingGroups(
  kafka: Kafka,
  { declared, undeclared }: Applications,
  topics: readonly string[],
  user?: Kafka,
): Promise<RepeatingGroup[]> {
  if (topics.length === 0) return []
  const own = await findReaders(kafka)
  const rest = user === undefined ? { readers: [], hidden: own.hidden } : await findReaders(user, own.hidden)
  const readers = [...own.readers, ...rest.readers].filter(({ topic }) => topics.includes(topic))
  const known = [...declared, ...undeclared.filter(({ topics }) => topics !== null)].map(({ id }) => id)
  const groups = Array.from(
    Map.groupBy(readers, ({ group }) => group),
    ([group, read]) => ({ group, topics: read.map(({ topic }) => topic), isHidden: false }),
  )
  const hidden = rest.hidden.map((group) => ({ group, topics, isHidden: true }))
  return [...groups, ...hidden].filter(({ group }) => !known.includes(group))
}

/**
 * Those of the groups that need consent. A table's copy tolerates repeats. If the results are inexact, every reader of
 * a table needs its corrected rows, so only repeated events do harm.
 */
export async function findHarmedGroups(
  kafka: Kafka,
  groups: readonly RepeatingGroup[],
  isInexact: boolean,
): Promise<RepeatingGroup[]> {
  if (groups.length === 0) return []
  const copies = await findTableCopyGroups(kafka)
  const tables = new Set<string>()
  for (const name of new Set(isInexact ? groups.flatMap(({ topics }) => topics) : [])) {
    const { configs } = kafka.admin()
    const { succeeded } = await partial(configs.describe({ type: 'topic', name }, { keys: ['cleanup.policy'] }))
    if (succeeded[0]?.entries[0]?.value?.includes('compact') === true) tables.add(name)
  }
  return groups.filter(({ group, topics }) => !copies.includes(group) && topics.some((topic) => !tables.has(topic)))
}

/** A sentence without its period. It does not name hidden groups. */
export function describeRepeatingGroups(groups: readonly RepeatingGroup[]): string {
  const names = groups.flatMap(({ group, isHidden }) => (isHidden ? [] : group))
  const named = `these consumer groups would process the results again: ${names.join(', ')}`
  const hidden = 'consumer groups that you may not describe might process the results again'
  return [...(names.length > 0 ? [named] : []), ...(names.length < groups.length ? [hidden] : [])].join(', and ')
}

/** Empty if the user may not read the configs of the sinks. */
async function findTableCopyGroups(kafka: Kafka): Promise<string[]> {
  const parse = (json: unknown): Config => (json as { properties?: Config }).properties ?? {}
  const store = new TopicStore(kafka, { topic: CONNECT_CONFIG_TOPIC, prefix: 'connector-', parse })
  return [...((await unlessUnreadable(store.read())) ?? [])]
    .filter(([, config]) => config['ottla.table.copy']?.trim().toLowerCase() === 'true')
    .map(([name, config]) => config['consumer.override.group.id'] ?? `connect-${name}`)
}
