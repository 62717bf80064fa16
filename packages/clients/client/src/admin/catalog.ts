/** The owner, the description and the tags of topics. They are in a compacted topic, so any Kafka can keep them. */
import { CATALOG_TOPIC } from '@ottla/base/system-topics'
import { readRanges } from '../consumer/read-ranges.ts'
import { checkCompacted, prepareCompacted } from '../consumer/topic-log.ts'
import { topicRights } from '../engine/topic-rights.ts'
import { KafkaError } from '../errors.ts'
import type { Kafka } from '../kafka.ts'

export const CATALOG_PREFIX = 'topic/'
const MAX_OWNER = 100
const MAX_DESCRIPTION = 2000
const MAX_TAGS = 20
const TAG = /^[\p{L}\p{N}_.:/=-]{1,60}$/u
const MAX_ENTRY_BYTES = 64 * 1024

/** An empty value means that it is not set. */
export interface CatalogEntry {
  readonly owner: string
  readonly description: string
  readonly tags: readonly string[]
}

export const NO_ENTRY: CatalogEntry = { owner: '', description: '', tags: [] }

/** Returns the entry in its stored form. A missing part is empty. Throws a KafkaError with INVALID_REQUEST. */
export function checkedEntry(given: { readonly [Part in keyof CatalogEntry]?: unknown }): CatalogEntry {
  const { owner = '', description = '', tags = [] } = given
  if (typeof owner !== 'string' || owner.length > MAX_OWNER || /\p{Cc}/u.test(owner))
    refuse(`the owner must be one line with at most ${MAX_OWNER} characters`)
  const text = typeof description === 'string' ? description.replaceAll('\r\n', '\n').trim() : null
  if (text === null || text.length > MAX_DESCRIPTION || /[^\P{Cc}\n\t]/u.test(text))
    refuse(`the description must have at most ${MAX_DESCRIPTION} characters, and no control characters`)
  if (!Array.isArray(tags) || tags.length > MAX_TAGS) refuse(`the tags must be a list of at most ${MAX_TAGS}`)
  if (!tags.every((tag): tag is string => typeof tag === 'string' && TAG.test(tag)))
    refuse('a tag must have 1 to 60 letters, digits or characters of _.:/=-, and no space')
  return { owner: owner.trim(), description: text, tags: [...new Set(tags)].sort() }
}

function refuse(message: string): never {
  throw new KafkaError('INVALID_REQUEST', message)
}

/**
 * The entries of the topics that exist and that the user may describe, by topic. Creates nothing. Rejects with a
 * KafkaError, for example TOPIC_AUTHORIZATION_FAILED.
 */
export async function readCatalog(kafka: Kafka): Promise<Map<string, CatalogEntry>> {
  const entries = new Map<string, CatalogEntry>()
  const { mayRead, isMissing } = await topicRights(kafka.engine, CATALOG_TOPIC)
  if (isMissing) return entries
  if (!mayRead) throw denied(`READ for the topic ${CATALOG_TOPIC} to see owners, descriptions and tags`)
  const { topics, offsets } = kafka.admin()
  const visible = new Map((await topics.list({ internal: true })).map(({ name }) => [CATALOG_PREFIX + name, name]))
  const at = { topic: CATALOG_TOPIC, partition: 0 }
  const [[start], [end]] = await Promise.all([offsets.list(at, 'start'), offsets.list(at, 'end')])
  await readRanges(kafka, [{ ...at, from: start!.offset, to: end!.offset }], async (records) => {
    for (const { key, value } of records) {
      const name = visible.get(String(key))
      if (name === undefined) continue
      if (value === null) entries.delete(name)
      else if (value.length <= MAX_ENTRY_BYTES) {
        try {
          entries.set(name, checkedEntry(JSON.parse(String(value)) as object))
        } catch {
          // A record of another program must not hide the entries.
        }
      }
    }
    return null
  })
  return entries
}

/**
 * Replaces the entry of a topic. An empty entry deletes it. The first call creates the catalog's topic. Rejects with a
 * KafkaError, for example TOPIC_AUTHORIZATION_FAILED.
 */
export async function writeCatalog(kafka: Kafka, topic: string, given: CatalogEntry): Promise<void> {
  const entry = checkedEntry(given)
  const [about, store] = await Promise.all([topicRights(kafka.engine, topic), topicRights(kafka.engine, CATALOG_TOPIC)])
  // The broker that answers may not know a new topic yet.
  if (!about.mayAlterConfigs && !about.isMissing) throw denied(`ALTER_CONFIGS for the topic ${topic}`)
  const mayNotWrite = denied(`WRITE for the topic ${CATALOG_TOPIC}, and CREATE if it does not exist yet`)
  if (!store.mayWrite && !store.isMissing) throw mayNotWrite
  try {
    if (store.isMissing) await prepareCompacted(kafka, { topic: CATALOG_TOPIC, configs: { 'segment.ms': '86400000' } })
    else await checkCompacted(kafka, CATALOG_TOPIC)
  } catch (error) {
    if (!(error instanceof KafkaError) || !error.code.endsWith('_AUTHORIZATION_FAILED')) throw error
    // Writing does not need the permission to see the configs.
    if (store.isMissing) throw mayNotWrite
  }
  const value = JSON.stringify(entry)
  await using producer = kafka.producer({ traced: 'none' })
  const record = { key: CATALOG_PREFIX + topic, value: value === JSON.stringify(NO_ENTRY) ? null : value }
  await producer.send(CATALOG_TOPIC, { ...record, partition: 0 })
}

function denied(permission: string): KafkaError {
  return new KafkaError('TOPIC_AUTHORIZATION_FAILED', `you need the permission ${permission}`)
}
