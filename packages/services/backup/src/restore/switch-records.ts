import type { Clock } from '@ottla/base'
import { SCHEMAS_TOPIC } from '@ottla/base/system-topics'
import type { Kafka } from '@ottla/client'
import { topicOfLedger } from '@ottla/client/dead-letter-headers'
import { isLedger } from '@ottla/client/internal'
import {
  applicationOfManifest,
  inexactRecord,
  ledgerHandoverRecord,
  ManifestStore,
  type SwitchRecord,
  schemaIdGapRecord,
  unlessUnreadable,
} from '@ottla/platform'
import { BatchBuilder, type MirrorTopicState } from '@ottla/protocol'
import { findInexactness } from './applications.ts'
import { PartitionRestore } from './partition-restore.ts'
import type { RestorePlan } from './plan.ts'

/**
 * Like a failover, a restore skips schema ids, hands over the dead letter ledgers, and stops the applications that are
 * not exact. Repeating this is harmless.
 */
export async function appendSwitchRecords(
  kafka: Kafka,
  clock: Clock,
  plan: RestorePlan,
  marks: ReadonlyMap<string, MirrorTopicState>,
): Promise<void> {
  for (const [topic, { linkId }] of marks) {
    const record = await buildSwitchRecord(kafka, plan, topic, marks)
    if (record === null) continue
    const [end] = await kafka.admin().offsets.list({ topic, partition: 0 }, 'end')
    const builder = new BatchBuilder({ baseOffset: end!.offset })
    builder.append(Math.floor(clock.now()), Buffer.from(record.key), Buffer.from(record.value))
    await new PartitionRestore(kafka, end!, linkId, end!.offset).send([builder.build()])
  }
}

async function buildSwitchRecord(
  kafka: Kafka,
  plan: RestorePlan,
  topic: string,
  marks: ReadonlyMap<string, MirrorTopicState>,
): Promise<SwitchRecord | null> {
  const { cluster, offsets, topics } = kafka.admin()
  if (topic === SCHEMAS_TOPIC) return schemaIdGapRecord((await cluster.describe()).clusterId)
  const applicationId = applicationOfManifest(topic)
  if (applicationId !== null) {
    const entries = await unlessUnreadable(new ManifestStore(kafka, applicationId).read())
    if (entries === null) return inexactRecord('the restore could not read its manifest')
    const reason = entries.manifest && findInexactness(plan, applicationId, entries.manifest)
    return reason === null ? null : inexactRecord(reason)
  }
  const name = topicOfLedger(topic)
  if (name === null || !marks.has(name) || !(await isLedger(kafka.engine, topic))) return null
  const { id } = (await topics.describe(name))[0]!
  const ends = (await offsets.list(name, 'end')).map(({ offset }) => offset)
  return ledgerHandoverRecord(id, { from: marks.get(name)!.sourceTopicId, to: id, ends })
}
