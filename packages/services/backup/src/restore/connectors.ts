/**
 * Stops the sink connectors of a restored cluster. Their destinations are ahead of the restored offsets, and may hold
 * the only copy of the records written after the restore point.
 */

import type { Clock } from '@ottla/base'
import { pushAll } from '@ottla/base/arrays'
import { CONNECT_CONFIG_TOPIC } from '@ottla/base/system-topics'
import type { Kafka, OffsetRange } from '@ottla/client'
import { BatchBuilder } from '@ottla/protocol'
import * as v from 'valibot'
import { isCompacted, readCommitted } from '../source.ts'
import { PartitionRestore } from './partition-restore.ts'
import type { RestorePlan } from './plan.ts'

/** A config topic can have any name, so it is recognized by the keys of its first records. */
const CONFIG_KEY_PATTERN =
  /^(session-key$|(connector|task|commit|target-state|restart-connector|logger-cluster|ottla)-)/
const connectorSchema = v.pipe(
  v.string(),
  v.parseJson(),
  v.object({
    properties: v.object({
      'connector.class': v.string(),
      topics: v.nullish(v.string()),
      'topics.regex': v.nullish(v.string()),
    }),
  }),
)

/** Appends the records that a worker writes for a stop request (KIP-875). Resolves to the sinks that were running. */
export async function stopSinks(
  kafka: Kafka,
  clock: Clock,
  { topics, cuts }: RestorePlan,
  restoreId: string,
): Promise<string[]> {
  const stopped: string[] = []
  for (const topic of topics) {
    if (topic.partitions.length !== 1 || !isCompacted(topic)) continue
    const range = (await kafka.admin().offsets.ranges(topic.name))[0]!
    // Reading only up to the cut ignores the records that an interrupted attempt has appended.
    const sinks = await runningSinks(kafka, { ...range, to: cuts.find(({ log }) => log.topic === topic.name)!.offset })
    const nowMs = Math.floor(clock.now())
    const batches = sinks.map((name, index) => {
      const builder = new BatchBuilder({ baseOffset: range.to + 2 * index, initialCapacity: 256 })
      builder.append(nowMs, Buffer.from(`commit-${name}`), Buffer.from('{"tasks":0}'))
      builder.append(nowMs, Buffer.from(`target-state-${name}`), Buffer.from('{"state":"PAUSED","state.v2":"STOPPED"}'))
      return builder.build()
    })
    await new PartitionRestore(kafka, range, restoreId, range.to).send(batches)
    pushAll(stopped, sinks)
  }
  return stopped
}

async function runningSinks(kafka: Kafka, range: OffsetRange): Promise<string[]> {
  const sinks = new Set<string>()
  const suspended = new Set<string>()
  let isConfigTopic = range.topic === CONNECT_CONFIG_TOPIC
  for await (const records of readCommitted(kafka, range, { skipsOversized: true })) {
    isConfigTopic ||= records.some(({ key }) => CONFIG_KEY_PATTERN.test(String(key)))
    if (!isConfigTopic && records.length > 0) break
    for (const { key, value } of records) {
      const [, type, name = ''] = /^(connector|target-state)-(.*)$/s.exec(String(key)) ?? []
      if (type === 'connector') {
        if (isSink(String(value))) sinks.add(name)
        else sinks.delete(name)
        if (value === null) suspended.delete(name)
      } else if (type === 'target-state') {
        if (/"(PAUSED|STOPPED)"/.test(String(value))) suspended.add(name)
        else suspended.delete(name)
      }
    }
  }
  return [...sinks].filter((name) => !suspended.has(name))
}

/** A connector's type is not stored. Every sink has a subscription, but some sources have a `topics` config too. */
function isSink(json: string): boolean {
  const { success, output } = v.safeParse(connectorSchema, json)
  if (!success) return false
  const { 'connector.class': className, topics, 'topics.regex': pattern } = output.properties
  return Boolean(topics || pattern) && !/(Source|MirrorCheckpoint|MirrorHeartbeat)(Connector)?$/.test(className)
}
