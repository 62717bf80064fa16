/** Each backup leaves a note in the cluster, so that people can see its age without access to the store. */
import { type Uuid, ZERO_UUID } from '@ottla/base'
import { readRanges } from '../consumer/read-ranges.ts'
import { prepareCompacted } from '../consumer/topic-log.ts'
import type { Kafka } from '../kafka.ts'
import { partial } from './partial.ts'

/** Compacted. The key is the URL of a backup. */
export const BACKUPS_TOPIC = '_ottla_backups'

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

/** The backups that have this topic, newest first. null if the user may not read the notes. */
export async function lastBackups(kafka: Kafka, topic: Named): Promise<BackupReport[] | null> {
  const [error] = (await partial(kafka.admin().topics.describe(BACKUPS_TOPIC))).failed.values()
  if (error !== undefined) return error.code === 'UNKNOWN_TOPIC_OR_PARTITION' ? [] : null
  const at = { topic: BACKUPS_TOPIC, partition: 0 }
  const notes = new Map<string, string>()
  try {
    const [[start], [end]] = await Promise.all([
      kafka.admin().offsets.list(at, 'start'),
      kafka.admin().offsets.list(at, 'end'),
    ])
    await readRanges(kafka, [{ ...at, from: start!.offset, to: end!.offset }], async (records) => {
      for (const { key, value } of records) notes.set(String(key), String(value))
      return null
    })
  } catch (failure) {
    if ((failure as { code?: string }).code === 'TOPIC_AUTHORIZATION_FAILED') return null
    throw failure
  }
  return [...notes].flatMap(([url, text]) => reportOf(url, text, identityOf(topic))).sort((a, b) => b.atMs - a.atMs)
}

function reportOf(url: string, text: string, topic: string): BackupReport[] {
  try {
    const { atMs, topics } = JSON.parse(text) as { atMs: number; topics: string[] }
    return Number.isSafeInteger(atMs) && topics.includes(topic) ? [{ url, atMs }] : []
  } catch {
    // A tombstone, or a record of another program. It must not hide the other notes.
    return []
  }
}
