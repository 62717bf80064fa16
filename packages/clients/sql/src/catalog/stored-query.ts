/**
 * A replaced query keeps the application id of its first version, and so do the readers of a replaced source. Only the
 * command topic knows that history, and a mirror does not copy it. A query therefore declares itself beside its state.
 */
import type { Kafka } from '@ottla/client'
import { applicationOfManifest, ManifestStore } from '@ottla/platform/manifest'
import { tokenize } from '../language/tokens.ts'
import { applicationIdOf, type Environment } from '../run/environment.ts'
import type { Catalog, PersistentQuery } from './catalog.ts'

const LEADING_KEYWORD = /^(create|or|replace|stream|table|if|not|exists)$/i

/** Rejects with a KafkaError. */
export async function storeQuery(
  kafka: Kafka,
  { id: _id, isPaused: _isPaused, ...query }: PersistentQuery,
): Promise<void> {
  const store = new ManifestStore(kafka, query.applicationId)
  if (JSON.stringify((await store.read()).query) !== JSON.stringify(query)) await store.write('query', query)
}

/** The query with the same statement that has state in this cluster, but is not in the catalog. */
export async function findStoredQuery(
  { id, statement, sink }: PersistentQuery,
  catalog: Catalog,
  { kafka, runner = kafka }: Environment,
): Promise<PersistentQuery | null> {
  const known = new Set(Array.from(catalog.queries.values(), ({ applicationId }) => applicationId))
  const { topics, groups } = runner.admin()
  // Listing the groups instead would need every broker.
  for (const applicationId of (await topics.list()).flatMap(({ name }) => applicationOfManifest(name) ?? [])) {
    if (known.has(applicationId) || applicationId !== applicationIdOf(sink.topic, applicationId.slice(-8))) continue
    if ((await groups.committed(applicationId)).length === 0) continue
    const stored = (await new ManifestStore(runner, applicationId).read()).query as PersistentQuery | undefined
    // The continued query keeps the stored name, which must be the one that the author has declared.
    if (typeof stored?.statement !== 'string' || stored.sink.name !== sink.name) continue
    if (definitionOf(stored.statement) === definitionOf(statement)) return { ...stored, id, applicationId }
  }
  return null
}

/** Ignores whitespace, comments, `or replace` and `if not exists`. */
function definitionOf(statement: string): string {
  const words = tokenize(statement).map(({ at, end }) => statement.slice(at, end))
  return words
    .slice(words.findIndex((word) => !LEADING_KEYWORD.test(word)))
    .filter((word) => word !== ';')
    .join(' ')
}
