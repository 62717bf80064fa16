/**
 * A replaced query keeps the application id of its first version, and so do the readers of a replaced source. Only the
 * command topic knows that history, and a mirror does not copy it. A query therefore declares itself beside its state.
 */
import { crc32c } from '@ottla/base'
import type { Kafka } from '@ottla/client'
import { applicationOfManifest, ManifestStore, manifestTopic } from '@ottla/platform/manifest'
import * as v from 'valibot'
import { InexactStateError, type ProblemListener, SqlError } from '../errors.ts'
import { tokenize } from '../language/tokens.ts'
import { RULE_NAMES } from '../plan/optimizer.ts'
import { applicationIdOf, type Environment } from '../run/environment.ts'
import type { Catalog, PersistentQuery } from './catalog.ts'
import { SourceSchema } from './source-schema.ts'

const LEADING_KEYWORD = /^(create|or|replace|stream|table|if|not|exists)$/i

/**
 * Only what the state depends on. Others may be able to write the topic, so the tolerances and all other settings come
 * from the statement that continues the query. `unmask` grants nothing here: it only demands the same of a successor.
 */
const StoredQuerySchema = v.object({
  statement: v.string(),
  sources: v.pipe(v.array(SourceSchema), v.nonEmpty()),
  sink: SourceSchema,
  start: v.union([v.picklist(['beginning', 'now']), v.object({ agoMs: v.number() })]),
  unmask: v.boolean(),
  dialect: v.exactOptional(v.number()),
  joinsCurrentRows: v.exactOptional(v.boolean()),
  disabledRules: v.exactOptional(v.array(v.picklist(RULE_NAMES))),
  hasSinglePartition: v.exactOptional(v.boolean()),
  earlierVersions: v.exactOptional(v.array(v.number())),
})

type Version = Pick<PersistentQuery, 'statement' | 'sources' | 'earlierVersions'>

/** Call it whenever the query may start. Rejects with InexactStateError if a later version has taken over its state. */
export async function storeQuery(kafka: Kafka, query: PersistentQuery, onProblem: ProblemListener): Promise<void> {
  const store = new ManifestStore(kafka, query.applicationId)
  const { success, output: stored } = v.safeParse(StoredQuerySchema, (await store.read()).query)
  if (success && supersedes(stored, query)) {
    throw new InexactStateError(
      `${query.id} is stopped, because it was replaced in another cluster. Apply the current project file, or replace it with: ${stored.statement}`,
    )
  }
  const current = v.parse(StoredQuerySchema, JSON.parse(JSON.stringify(query)))
  if (JSON.stringify(stored) === JSON.stringify(current)) return
  await store
    .write('query', current)
    .catch((error: Error) =>
      onProblem(`cannot store the query beside its state, so it may not continue on a mirror: ${error.message}`),
    )
}

/** The version of a query in the catalog that has replaced it in another cluster, or null. */
export async function findSuccessor(query: PersistentQuery, environment: Environment): Promise<PersistentQuery | null> {
  const stored = await readStoredQuery(query, environment)
  return stored !== null && supersedes(stored, query) ? stored : null
}

/**
 * The query that `query` continues: one that has state in this cluster, but is not in the catalog. That is the query
 * that fills the same stream or table, or the same `insert into`.
 */
export async function findStoredQuery(
  query: PersistentQuery,
  catalog: Catalog,
  environment: Environment,
): Promise<PersistentQuery | null> {
  const known = new Set(Array.from(catalog.queries.values(), ({ applicationId }) => applicationId))
  const { topics, groups } = (environment.runner ?? environment.kafka).admin()
  let edited: PersistentQuery | null = null
  // Listing the groups instead would need every broker.
  for (const applicationId of (await topics.list()).flatMap(({ name }) => applicationOfManifest(name) ?? [])) {
    if (known.has(applicationId)) continue
    if (applicationId !== applicationIdOf(query.sink.topic, applicationId.slice(-8))) continue
    if ((await groups.committed(applicationId)).length === 0) continue
    const stored = await readStoredQuery({ ...query, applicationId }, environment)
    if (stored === null) continue
    if (hasSameDefinition(stored, query)) return stored
    if (query.ownsSink && /^create$/i.test(tokenize(stored.statement)[0]?.text ?? '')) edited = stored
  }
  return edited
}

async function readStoredQuery(
  { id, applicationId, ownsSink, sink }: PersistentQuery,
  { kafka, runner = kafka }: Environment,
): Promise<PersistentQuery | null> {
  const { query } = await new ManifestStore(runner, applicationId).read()
  if (query === undefined) return null
  const { success, output: stored, issues } = v.safeParse(StoredQuerySchema, query)
  if (!success) {
    throw new SqlError(
      `cannot continue the query that writes ${sink.topic}: its copy in topic ${manifestTopic(applicationId)} has an invalid ${v.getDotPath(issues[0]) ?? 'format'}. If a later version of Ottla has written it, use that version. Otherwise choose another name`,
    )
  }
  // The continued query keeps the stored name, which must be the one that the author has declared.
  return stored.sink.name === sink.name ? { ...stored, id, applicationId, ownsSink } : null
}

/** True if `query` is a table of captured rows whose state comes from another text or fewer columns. */
export async function needsRecomputation(query: PersistentQuery, catalog: Catalog, kafka: Kafka): Promise<boolean> {
  const { applicationId, id, sources, sink, earlierVersions = [] } = query
  const current = catalog.queries.get(id)
  const isNew = current === undefined && earlierVersions.length === 0
  if (isNew || sources.some(({ kind }) => kind !== 'table')) return false
  const upstream = new Set(sources)
  // The iteration also visits the sources that it adds.
  for (const { name } of upstream) {
    for (const source of catalog.ownerOf(name)?.sources ?? []) upstream.add(source)
  }
  if (![...upstream].some(({ isCaptured }) => isCaptured === true)) return false
  const stored = v.safeParse(StoredQuerySchema, (await new ManifestStore(kafka, applicationId).read()).query)
  // The stored version lags behind the catalog until a server starts the query, and is ahead of it after a failback.
  const isStored = stored.success && (current === undefined || supersedes(stored.output, current))
  const previous = isStored ? stored.output : current
  if (previous === undefined) return false
  // `*` gains columns without any change of the text.
  return !hasSameDefinition(previous, query) || previous.sink.columns.length < sink.columns.length
}

export function hasSameDefinition(left: Version, right: Version): boolean {
  return definitionOf(left.statement) === definitionOf(right.statement)
}

/** The `earlierVersions` of the query that replaces `previous`. */
export function versionsBefore(previous: Version, next: Version): readonly number[] {
  const { earlierVersions = [] } = previous
  return checksumOf(previous) === checksumOf(next) ? earlierVersions : [...earlierVersions, checksumOf(previous)]
}

/** True if the stored version is a replacement, and `query` neither equals it nor descends from it. */
function supersedes(stored: Version, query: PersistentQuery): boolean {
  if (!stored.earlierVersions?.length || checksumOf(stored) === checksumOf(query)) return false
  return versionsBefore(stored, query).some((checksum, index) => query.earlierVersions?.[index] !== checksum)
}

function checksumOf({ statement, sources }: Version): number {
  const definitions = [statement, ...sources.map((source) => source.statement)].map(definitionOf)
  return crc32c(Buffer.from(definitions.join('\n')))
}

/** Ignores whitespace, comments, `or replace` and `if not exists`. */
function definitionOf(statement: string): string {
  const words = tokenize(statement).map(({ at, end }) => statement.slice(at, end))
  return words
    .slice(words.findIndex((word) => !LEADING_KEYWORD.test(word)))
    .filter((word) => word !== ';')
    .join(' ')
}
