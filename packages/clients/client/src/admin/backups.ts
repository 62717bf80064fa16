/** Each backup leaves a note in the cluster, so that people can see its age without access to the store. */

import { type Uuid, ZERO_UUID } from '@ottla/base'
import { BACKUPS_TOPIC } from '@ottla/base/system-topics'
import { readRanges } from '../consumer/read-ranges.ts'
import { prepareCompacted } from '../consumer/topic-log.ts'
import { KafkaError } from '../errors.ts'
import type { Kafka } from '../kafka.ts'

const NO_NOTES: ReadonlySet<string> = new Set(['UNKNOWN_TOPIC_OR_PARTITION', 'TOPIC_AUTHORIZATION_FAILED'])

export interface BackupReport {
  /** It has no credentials. */
  readonly url: string
  /** The time of the last complete run, in ms since 1970. */
  readonly atMs: number
}

interface Named {
  readonly name: string
  readonly id: Uuid
}

/** A topic that was created again is not the one in the backup. */
const identityOf = ({ name, id }: Named): string => (id === ZERO_UUID ? name : id)

export async function reportBackup(kafka: Kafka, { url, atMs }: BackupReport, topics: readonly Named[]): Promise<void> {
  await prepareCompacted(kafka, { topic: BACKUPS_TOPIC, configs: { 'segment.ms': '86400000' } })
  await using producer = kafka.producer({ traced: 'none' })
  const value = JSON.stringify({ atMs, topics: topics.map(identityOf) })
  await producer.send(BACKUPS_TOPIC, { key: url, value, partition: 0 })
}

/** The result gives all backups, or those of a topic, newest first. It has none if the user may not read the notes. */
export async function readBackups(kafka: Kafka): Promise<(topic?: Named) => BackupReport[]> {
  const texts = new Map<string, string>()
  try {
    await kafka.admin().topics.describe(BACKUPS_TOPIC)
    const at = { topic: BACKUPS_TOPIC, partition: 0 }
    const [start] = await kafka.admin().offsets.list(at, 'start')
    const [end] = await kafka.admin().offsets.list(at, 'end')
    await readRanges(kafka, [{ ...at, from: start!.offset, to: end!.offset }], async (records) => {
      for (const { key, value } of records) texts.set(String(key), String(value))
      return null
    })
  } catch (error) {
    if (!(error instanceof KafkaError) || !NO_NOTES.has(error.code)) throw error
  }
  const notes = [...texts].flatMap(([url, text]) => noteOf(url, text)).sort((a, b) => b.atMs - a.atMs)
  return (topic) =>
    notes
      .filter(({ topics }) => topic === undefined || topics.has(identityOf(topic)))
      .map(({ url, atMs }) => ({ url, atMs }))
}

function noteOf(url: string, text: string): (BackupReport & { readonly topics: ReadonlySet<string> })[] {
  try {
    const { atMs, topics } = JSON.parse(text) as { atMs: number; topics: string[] }
    return Number.isSafeInteger(atMs) ? [{ url, atMs, topics: new Set(topics) }] : []
  } catch {
    // A tombstone, or a record of another program. It must not hide the other notes.
    return []
  }
}
