/** Results carry their event time, so a topic with a shorter retention than its sources deletes them at once. */
import { maxOf } from '@ottla/base/arrays'
import { TABLE_TOMBSTONE_RETENTION_MS } from '@ottla/base/system-topics'
import type { PersistentQuery } from '../catalog/catalog.ts'
import { hasRawKey, keyColumns, type Source } from '../catalog/source.ts'
import { describeTopicConfigs, ignoreInaccessible } from '../catalog/topic-inspector.ts'
import { expressionsOf, mentionsColumn, type Properties, type Select } from '../language/syntax.ts'
import type { LossHandler } from '../losses.ts'
import type { Environment } from './environment.ts'

type Configs = Awaited<ReturnType<typeof describeTopicConfigs>>

/** null if neither account may describe them, which reading or writing a topic does not require. */
async function configsOf(topic: string, { kafka, runner }: Environment): Promise<Configs | null> {
  const configs = await describeTopicConfigs(topic, { kafka }).catch(ignoreInaccessible)
  return configs ?? (runner ? await describeTopicConfigs(topic, { kafka: runner }).catch(ignoreInaccessible) : null)
}

function retentionOf(configs: Configs): number {
  const retentionMs = Number(configs['retention.ms'] ?? -1)
  return retentionMs >= 0 && configs['cleanup.policy']?.includes('delete') === true ? retentionMs : Infinity
}

/** The retention with which each result lasts as long as its source records. null if that is unknown. */
async function requiredRetention(
  { sources, sink, ownsSink }: PersistentQuery,
  { joins }: Select,
  environment: Environment,
): Promise<number | null> {
  // A table that a stream looks up does not date the results.
  const dating = sources.filter((_, index) => index === 0 || joins[index - 1]!.within !== null)
  // A column's time is unrelated to the age of its record.
  if ([...dating, ...(ownsSink ? [sink] : [])].some(({ timestamp }) => timestamp !== null)) return Infinity
  const all = await Promise.all(dating.map(({ topic }) => configsOf(topic, environment)))
  return all.includes(null) ? null : maxOf(all.map((configs) => retentionOf(configs!)))
}

/** The configs of a new topic, which the properties of its statement override. */
export async function defaultTopicConfigs(
  { kind, window }: Source,
  query: PersistentQuery | null,
  select: Select | null,
  properties: Properties,
  environment: Environment,
): Promise<Record<string, string>> {
  if (kind === 'table') {
    return {
      'cleanup.policy': window === null ? 'compact' : 'compact,delete',
      'delete.retention.ms': `${TABLE_TOMBSTONE_RETENTION_MS}`,
      // An aggregate is often meant to outlast its records.
      ...(window !== null && query !== null && { 'retention.ms': '-1' }),
    }
  }
  if (query === null || select === null) return { 'cleanup.policy': 'delete' }
  const retentionMs = await requiredRetention(query, select, environment)
  const mayCompact = mirrorsKeys(query, select) && !('RETENTION_MS' in properties)
  const source = mayCompact ? await configsOf(query.sources[0]!.topic, environment) : null
  const inherited = source?.['cleanup.policy']?.includes('compact') === true ? COMPACTION_CONFIGS : []
  return {
    'cleanup.policy': 'delete',
    ...Object.fromEntries(inherited.flatMap((name) => (source![name] ? [[name, source![name]]] : []))),
    ...(retentionMs !== null && { 'retention.ms': `${retentionMs === Infinity ? -1 : retentionMs}` }),
  }
}

const COMPACTION_CONFIGS = ['cleanup.policy', 'delete.retention.ms', 'min.compaction.lag.ms']

/** True if each record and tombstone has one result with its key, so that both topics are compacted alike. */
function mirrorsKeys({ sources: [source, ...joined], sink }: PersistentQuery, select: Select): boolean {
  const { isDeduplicated, isCaptured, key } = source!
  return (
    joined.length === 0 &&
    select.where === null &&
    select.partitionBy.length === 0 &&
    isDeduplicated !== true &&
    isCaptured !== true &&
    sink.key.format === key.format &&
    (hasRawKey(sink) || keyColumns(sink).length > 0) &&
    !mentionsColumn(select, ['_VALUE']) &&
    !expressionsOf(select).some((expression) => expression.type === 'call' && expression.name === 'explode')
  )
}

/**
 * Returns a function that refuses the timestamp of a result that would expire at once. A result that expires together
 * with its source is accepted, because a topic keeps its expired records until their whole segment has expired.
 */
export async function createRetentionCheck(
  query: PersistentQuery,
  select: Select,
  environment: Environment,
  onLoss: LossHandler,
): Promise<(timestamp: number) => void> {
  const { topic } = query.sink
  const configs = await configsOf(topic, environment)
  const retentionMs =
    configs === null || configs['message.timestamp.type'] === 'LogAppendTime' ? Infinity : retentionOf(configs)
  let isChecking =
    retentionMs < Infinity && retentionMs < ((await requiredRetention(query, select, environment)) ?? Infinity)
  return (timestamp) => {
    if (!isChecking || timestamp >= environment.kafka.engine.world.clock.now() - retentionMs) return
    const problem = `a result from ${new Date(timestamp).toISOString()} is older than retention.ms of ${topic}, so the broker may delete it within minutes. Raise that setting, or create the topic "with (retention_ms = -1)"`
    onLoss('writesExpiredResults', problem, problem)
    isChecking = false
  }
}
