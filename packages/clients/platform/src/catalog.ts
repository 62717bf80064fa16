/** The owner, the description and the tags of topics. They are in a compacted topic, so any Kafka can keep them. */
import { CATALOG_TOPIC } from '@ottla/base/system-topics'
import { type AdminCallOptions, type Kafka, KafkaError } from '@ottla/client'
import { TopicStore } from './store/topic-store.ts'
import { fetchTopicRights } from './topic-rights.ts'

const MAX_OWNER_LENGTH = 100
const MAX_DESCRIPTION_LENGTH = 2000
const MAX_TAGS = 20
const TAG_PATTERN = /^[\p{L}\p{N}_.:/=-]{1,60}$/u
const MAX_ENTRY_BYTES = 64 * 1024

/** An empty value means that it is not set. */
export interface CatalogEntry {
  readonly owner: string
  readonly description: string
  readonly tags: readonly string[]
}

export const NO_ENTRY: CatalogEntry = { owner: '', description: '', tags: [] }

/** Returns the entry in its stored form. A missing part is empty. Throws a KafkaError with INVALID_REQUEST. */
export function normalizeEntry(given: { readonly [Part in keyof CatalogEntry]?: unknown }): CatalogEntry {
  const { owner = '', description = '', tags = [] } = given
  if (typeof owner !== 'string' || owner.length > MAX_OWNER_LENGTH || /\p{Cc}/u.test(owner)) {
    throwInvalid(`the owner must be one line with at most ${MAX_OWNER_LENGTH} characters`)
  }
  const text = typeof description === 'string' ? description.replaceAll('\r\n', '\n').trim() : null
  if (text === null || text.length > MAX_DESCRIPTION_LENGTH || /[^\P{Cc}\n\t]/u.test(text)) {
    throwInvalid(`the description must have at most ${MAX_DESCRIPTION_LENGTH} characters, and no control characters`)
  }
  if (!Array.isArray(tags) || tags.length > MAX_TAGS) throwInvalid(`expected a list of at most ${MAX_TAGS} tags`)
  if (!tags.every((tag): tag is string => typeof tag === 'string' && TAG_PATTERN.test(tag))) {
    throwInvalid('a tag must consist of 1 to 60 letters, digits or the characters _.:/=-')
  }
  return { owner: owner.trim(), description: text, tags: [...new Set(tags)].sort() }
}

function throwInvalid(message: string): never {
  throw new KafkaError('INVALID_REQUEST', message)
}

function openStore(kafka: Kafka): TopicStore<CatalogEntry> {
  return new TopicStore(kafka, {
    topic: CATALOG_TOPIC,
    configs: { 'segment.ms': '86400000' },
    partition: 0,
    prefix: 'topic/',
    maxEntryBytes: MAX_ENTRY_BYTES,
    parse: (json) => normalizeEntry(json as object),
  })
}

/** Reads the catalog incrementally, for callers that poll it. */
export class TopicCatalog {
  readonly #kafka: Kafka
  readonly #store: TopicStore<CatalogEntry>

  constructor(kafka: Kafka) {
    this.#kafka = kafka
    this.#store = openStore(kafka)
  }

  /** By topic, including topics that the user may not describe. */
  async entries(options: AdminCallOptions = {}): Promise<ReadonlyMap<string, CatalogEntry>> {
    // Without new records the store fetches nothing, and would not notice a revoked permission.
    const rights = await fetchTopicRights(this.#kafka, CATALOG_TOPIC).catch((error: unknown) => {
      if (error instanceof KafkaError && error.code === 'UNSUPPORTED_VERSION') return null
      throw error
    })
    // This broker cannot report permissions. A new store fetches from the start, so the broker enforces them.
    if (rights === null) return await openStore(this.#kafka).read(options)
    const { mayRead, isMissing } = rights
    if (isMissing) return new Map()
    if (!mayRead) throw authorizationError(`READ on topic ${CATALOG_TOPIC} to see owners, descriptions and tags`)
    return await this.#store.read(options)
  }
}

/**
 * The entries of the topics that exist and that the user may describe, by topic. Creates nothing. Rejects with a
 * KafkaError, for example TOPIC_AUTHORIZATION_FAILED.
 */
export async function readCatalog(kafka: Kafka): Promise<Map<string, CatalogEntry>> {
  const entries = await new TopicCatalog(kafka).entries()
  const visible = new Set((await kafka.admin().topics.list({ internal: true })).map(({ name }) => name))
  return new Map([...entries].filter(([topic]) => visible.has(topic)))
}

/**
 * Replaces the entry of a topic. An empty entry deletes it. The first call creates the catalog's topic. Rejects with a
 * KafkaError, for example TOPIC_AUTHORIZATION_FAILED.
 */
export async function writeCatalog(kafka: Kafka, topic: string, given: CatalogEntry): Promise<void> {
  const entry = normalizeEntry(given)
  const { mayAlterConfigs, isMissing } = await fetchTopicRights(kafka, topic)
  // The responding broker may not know a new topic yet.
  if (!mayAlterConfigs && !isMissing) throw authorizationError(`ALTER_CONFIGS on topic ${topic}`)
  await openStore(kafka).write(topic, JSON.stringify(entry) === JSON.stringify(NO_ENTRY) ? null : entry)
}

/**
 * Deletes the entries of deleted topics, which a new topic with the same name would inherit. An entry is not tied to a
 * topic id, because it must survive a rebuild or a restore. Does nothing if the user may not change the catalog.
 */
export async function deleteCatalogEntries(kafka: Kafka, topics: readonly string[]): Promise<void> {
  const { mayRead, mayWrite, isMissing } = await fetchTopicRights(kafka, CATALOG_TOPIC)
  if (isMissing || !mayRead || !mayWrite) return
  const store = openStore(kafka)
  const entries = await store.read()
  for (const topic of topics.filter((name) => entries.has(name))) await store.write(topic, null)
}

function authorizationError(permission: string): KafkaError {
  return new KafkaError('TOPIC_AUTHORIZATION_FAILED', `permission denied: this operation requires ${permission}`)
}
