/** Turns a statement into a command. All cluster and registry access happens here, not during replay. */

import { crc32c } from '@ottla/base'
import { isControlTopic } from '@ottla/base/system-topics'
import { fetchTopicRights } from '@ottla/platform'
import { SqlError, withSourceLocation } from '../errors.ts'
import { createWriter } from '../formats/writer.ts'
import {
  type Create,
  type Drop,
  declaredName,
  type InsertSelect,
  mentionsColumn,
  type QueryAction,
  type Select,
  type Statement,
} from '../language/syntax.ts'
import { tokenize } from '../language/tokens.ts'
import { tolerancesOf } from '../losses.ts'
import { planQuery, type QueryPlan } from '../plan/query.ts'
import { withQuota } from '../run/cpu-quota.ts'
import { applicationIdOf, commitStart, type Environment, findApplications } from '../run/environment.ts'
import { refuseProvisionalRows } from '../run/event-time.ts'
import { resolveInputs, warnIfAggregatesHistory } from '../run/inputs.ts'
import { localRows } from '../run/local-topology.ts'
import { copyReader } from '../run/masking.ts'
import { defaultTopicConfigs } from '../run/retention.ts'
import { refuseTaggedColumns } from '../run/tagged-columns.ts'
import { reportLostTransactions, withDefaultJoinMode } from '../run/upstream.ts'
import { commonType, isNumeric, type SqlType, typeText } from '../types/type.ts'
import type { Catalog, Command, PersistentQuery } from './catalog.ts'
import { checkKey, declareSink, declareSource } from './declare.ts'
import { commandInDialect, DIALECT_VERSION, identifyingTexts, RELEASED_DIALECTS, storedPlanOf } from './migration.ts'
import { checkProperties, integerProperty } from './properties.ts'
import { checkUpgrade, UpgradeError, upgradedSources } from './query-changes.ts'
import { hasRawKey, keyColumns, type Source, valueColumns } from './source.ts'
import { incompatibleSourceChange } from './source-changes.ts'
import { findStoredQuery, findSuccessor, hasSameDefinition, versionsBefore } from './stored-query.ts'
import { describeTopicConfigs, topicInspector } from './topic-inspector.ts'

export type Change = Extract<Statement, { readonly type: 'create' | 'insert select' | 'drop' | QueryAction }>

/**
 * Checks a statement, and prepares the cluster for it: it creates the topic, registers the schemas, and commits the
 * query's start offsets. Resolves to null if there is nothing to do, as after `if not exists`. Rejects with SqlError,
 * KafkaError or SchemaError. `check` gets the command before anything changes, and may reject.
 */
export async function prepareCommand(
  statement: Change,
  catalog: Catalog,
  environment: Environment,
  check?: (command: Command) => Promise<void>,
): Promise<Command | null> {
  const command = await draftForExistingState(statement, catalog, environment)
  if (command === null) return null
  const problem = catalog.validate(command)
  if (problem !== null) throw new SqlError(problem)
  await check?.(command)
  if (command.type === 'create') {
    await ensureTopic(command.source, command.query, statement as Create, environment)
    if (command.query === null) await warnIfStreamOfRows(command.source, statement as Create, environment)
  }
  // Register the schemas as the author, because the account that runs the query may have more permissions.
  if (command.type === 'insert') await createWriter(command.query.sink, environment.registry)
  if ('query' in command && command.query !== null) await commitStart(command.query, environment)
  return command
}

/** A statement that has already run, as in a script without a server, continues with its existing state. */
async function draftForExistingState(
  statement: Change,
  catalog: Catalog,
  environment: Environment,
): Promise<Command | null> {
  const command = await draftCommand(statement, catalog, environment)
  if (command === null || !('query' in command)) return command
  const { query } = command
  if (query === null) return command
  const current = catalog.queries.get(query.id)
  const stored = await (current ? findSuccessor(current, environment) : findStoredQuery(query, catalog, environment))
  if (stored !== null) {
    const continued = await continueStoredQuery(stored, query, statement, catalog, environment)
    return command.type === 'create'
      ? { ...command, source: continued.sink, query: continued }
      : { ...command, query: continued }
  }
  if (current !== undefined) return command
  const { groups } = (environment.runner ?? environment.kafka).admin()
  const hasState = async (applicationId: string): Promise<boolean> => (await groups.committed(applicationId)).length > 0
  // Starting over under a new application id would repeat the query's output.
  for (const dialect of [DIALECT_VERSION, ...RELEASED_DIALECTS]) {
    const applicationId = deriveApplicationId(query, dialect)
    if (!(await hasState(applicationId))) continue
    await refuseChangedJoinMode({ ...query, applicationId }, environment)
    return dialect === DIALECT_VERSION ? command : commandInDialect({ ...command, query }, { dialect, applicationId })
  }
  return command
}

/** Plans `draft` as the next version of the query whose state a mirror has copied. */
async function continueStoredQuery(
  stored: PersistentQuery,
  draft: PersistentQuery,
  statement: Change,
  catalog: Catalog,
  environment: Environment,
): Promise<PersistentQuery> {
  const { kind, name, topic } = draft.sink
  const refusal = (problem: string): SqlError =>
    new SqlError(
      `cannot continue the query that has filled ${kind} ${name}: ${problem}. Use another name, or keep its results by declaring it as it last ran: ${stored.statement}`,
    )
  if (!hasSameDefinition(stored, draft)) {
    // As in `show queries`, only the readers and writers of its results may see a query's text.
    const { mayRead, mayWrite } = await fetchTopicRights(environment.kafka, topic)
    if (!mayRead && !mayWrite) throw new SqlError(`permission denied: this statement requires WRITE on topic ${topic}`)
    if (environment.runner === undefined) throw refusal('only a SQL server can replace a query in place')
  }
  try {
    if (statement.type === 'create') {
      // A replacement keeps the settings of the query in the catalog, whose draft has them.
      const previous = { ...(catalog.queries.has(draft.id) && draft), ...stored }
      return await planUpgrade(previous, statement, statement.select!, catalog, environment)
    }
    const { text, select } = statement as InsertSelect & Statement
    const { sources } = await planPersistent(text, select, catalog, environment, stored)
    const settings = { ...settingsOf(environment), ...tolerancesOf(environment) }
    const continued = { ...stored, ...settings, statement: text, sources, sink: draft.sink }
    await withQuota(environment.cpu, () => checkUpgrade(stored, continued, environment.onProblem))
    return continued
  } catch (error) {
    throw error instanceof UpgradeError ? refusal(error.problem) : error
  }
}

/**
 * The two modes cannot read each other's state, and the application id does not cover the setting. The names
 * of the stores reveal it.
 */
async function refuseChangedJoinMode(
  { applicationId, sources, sink, joinsCurrentRows }: PersistentQuery,
  { kafka, runner = kafka }: Environment,
): Promise<void> {
  if (sources.length === 1 || sources[0]!.kind !== 'stream') return
  const topics = new Set((await runner.admin().topics.list()).map(({ name }) => name))
  const hasStore = (store: string): boolean =>
    sources.some((_, index) => topics.has(`${applicationId}-join-${index}-${store}-changelog`))
  const hasState = { current: hasStore('owners'), temporal: hasStore('histories') }
  const mode = joinsCurrentRows === true ? 'current' : 'temporal'
  const otherMode = mode === 'current' ? 'temporal' : 'current'
  if (hasState[otherMode] && !hasState[mode]) {
    throw new SqlError(
      `cannot change the join mode: this query has stored the state of a ${otherMode} join. To continue it: set 'ottla.table.join' = '${otherMode}'. To start over: drop ${sink.kind} ${sink.name}`,
    )
  }
}

/** Builds the command without side effects. */
export async function draftCommand(
  statement: Change,
  catalog: Catalog,
  environment: Environment,
): Promise<Command | null> {
  if (statement.type === 'drop') return await dropCommand(statement, catalog, environment)
  if (statement.type === 'insert select') {
    return { type: 'insert', query: await planInsert(statement, catalog, environment) }
  }
  if (statement.type !== 'create') {
    const { type, id } = statement
    const ids = id === null ? [...catalog.queries.keys()] : [resolveQueryId(id, catalog)]
    return { type, ids, ...(type === 'resume' && { tolerances: tolerancesOf(environment) }) }
  }
  const { select, text, ifExists, kind } = statement
  const existing = catalog.source(statement.name)
  if (ifExists === 'skip' && existing !== undefined) return null
  const replaces = ifExists === 'replace'
  if (select === null) {
    const source = await declareSource(statement, text, environment.registry, topicInspector(environment))
    return createCommand(source, null, replaces, catalog)
  }
  const owner = replaces && existing !== undefined ? catalog.ownerOf(existing.name) : undefined
  if (owner !== undefined) {
    const query = await planUpgrade(owner, statement, select, catalog, environment)
    return { type: 'create', source: query.sink, query, replaces, isUpgrade: true }
  }
  const { sources, plan, hasSinglePartition } = await planPersistent(text, select, catalog, environment)
  const sink = declareSink(statement, text, plan, sources[0]!)
  const id = `${kind === 'stream' ? 'CSAS' : 'CTAS'}_${sink.name.toUpperCase()}_${catalog.version}`
  const query = await buildQuery(
    { id, statement: text, ownsSink: true, sources, sink, hasSinglePartition, dialect: DIALECT_VERSION },
    select,
    catalog,
    environment,
  )
  return createCommand(sink, query, replaces, catalog)
}

/** Queries that use a replaced source keep running with its old columns, so the change must be compatible. */
function createCommand(source: Source, query: PersistentQuery | null, replaces: boolean, catalog: Catalog): Command {
  const command = { type: 'create', source, query, replaces } as const
  const { name } = source
  const old = catalog.sources.get(name)
  const { readers, writers } = catalog.queriesOf(name)
  const ids = [...readers, ...writers].map(({ id }) => id)
  if (!replaces || old === undefined || ids.length === 0 || catalog.ownerOf(name) !== undefined) return command
  const problem = incompatibleSourceChange(old, source)
  if (problem !== null) throw new SqlError(`${name} cannot be replaced while in use by ${ids.join(', ')}: ${problem}`)
  return { ...command, isUpgrade: true }
}

/** The next version of a query keeps its ids and the settings that the statement does not change. */
async function planUpgrade(
  previous: PersistentQuery,
  statement: Create & Statement,
  select: Select,
  catalog: Catalog,
  environment: Environment,
): Promise<PersistentQuery> {
  const { text } = statement
  const { sources, plan } = await planPersistent(text, select, catalog, environment, previous)
  const sink = { ...declareSink(statement, text, plan, sources[0]!), name: previous.sink.name }
  const query = {
    ...previous,
    ...settingsOf(environment),
    ...tolerancesOf(environment),
    statement: text,
    sources,
    sink,
    earlierVersions: versionsBefore(previous, { statement: text, sources }),
  }
  await withQuota(environment.cpu, () => checkUpgrade(previous, query, environment.onProblem))
  return query
}

export function resolveQueryId(id: Drop['name'], catalog: Catalog): string {
  return catalog.queries.has(id.text) ? id.text : declaredName(id)
}

async function dropCommand(
  { name, kind, ifExists, deletesTopic }: Drop,
  catalog: Catalog,
  environment: Environment,
): Promise<Command | null> {
  const source = catalog.source(name)
  if (source === undefined && ifExists) return null
  if (source !== undefined && source.kind !== kind) {
    throw new SqlError(`${source.name} is a ${source.kind}: use drop ${source.kind}`)
  }
  if (source?.isReadOnly === true && deletesTopic) {
    throw new SqlError(`${source.name} is read-only, so its topic cannot be deleted`)
  }
  if (deletesTopic && source !== undefined) await refuseControlTopic(source.topic, environment)
  const other = [...catalog.sources.values()].find(
    (candidate) => candidate !== source && candidate.topic === source?.topic,
  )
  if (deletesTopic && other !== undefined) {
    throw new SqlError(`cannot delete the topic: ${other.name} uses the same topic. Drop it first`)
  }
  return { type: 'drop', name: source?.name ?? declaredName(name), deletesTopic }
}

async function planPersistent(
  text: string,
  select: Select,
  catalog: Catalog,
  environment: Environment,
  previous?: PersistentQuery,
): Promise<{ readonly sources: Source[]; readonly plan: QueryPlan; readonly hasSinglePartition: boolean }> {
  if (select.limit !== null) throw new SqlError('LIMIT is not supported in a persistent query')
  if (select.orderBy.length > 0) {
    throw new SqlError(
      'ORDER BY is not supported here, because results are written to the topic in the order they change',
    )
  }
  const inputs = await resolveInputs(select, catalog, environment, (topics) =>
    copyReader(select, topics, environment, true),
  )
  await warnIfAggregatesHistory(select, inputs.sources[0]!, environment)
  // A replacement can select the keys that its stores already hold, without reading their records again.
  if (previous !== undefined) {
    for (const source of inputs.sources) {
      if (keyColumns(source).length > 0 || mentionsColumn(select, ['_KEY'])) {
        await inputs.reader.isMasked(source.topic, null, {}, 'key')
      }
    }
  }
  const sources =
    previous === undefined ? inputs.sources : upgradedSources(previous, select, inputs.sources, environment.onProblem)
  const options = {
    sources,
    read: localRows,
    now: () => 0,
    onProblem: () => {},
    lifetime: 'persistent',
  } as const
  const stored = previous && { select: storedPlanOf(previous).select, sources: previous.sources }
  await refuseTaggedColumns(inputs.reader, select, sources, stored)
  if (previous === undefined) refuseProvisionalRows(select, environment)
  return {
    sources,
    hasSinglePartition: inputs.bounds[0]!.ends.length === 1,
    plan: await withQuota(environment.cpu, () => withSourceLocation(text, () => planQuery(select, options))),
  }
}

async function planInsert(
  insert: InsertSelect & Statement,
  catalog: Catalog,
  environment: Environment,
): Promise<PersistentQuery> {
  const { text, select, properties } = insert
  checkProperties(properties, 'insert')
  const sink = await requireWritable(insert.name, catalog, environment)
  const { sources, plan, hasSinglePartition } = await planPersistent(text, select, catalog, environment)
  if (sink.kind !== 'stream' || plan.kind !== 'stream') {
    throw new SqlError('INSERT INTO ... SELECT requires a stream as source and target')
  }
  if (!hasRawKey(sink) && (!hasRawKey(sources[0]!) || keyColumns(sink).length > 0)) checkKey(plan)
  const keys = plan.keyNames.flatMap((name) => plan.columns.filter((column) => column.name === name))
  const actual = [...keys, ...plan.columns.filter(({ role }) => role === 'value')]
  const expected = [...keyColumns(sink), ...valueColumns(sink).filter(({ role }) => role === 'value')]
  const isAssignable = (from: SqlType, to: SqlType): boolean =>
    typeText(commonType([to, from]) ?? from) === typeText(to) ||
    (from.kind === 'DECIMAL' && isNumeric(to) && from.precision === undefined)
  const columnsMatch =
    actual.length === expected.length &&
    actual.every(
      ({ name, role, type }, index) =>
        name.toUpperCase() === expected[index]!.name.toUpperCase() &&
        role === expected[index]!.role &&
        isAssignable(type, expected[index]!.type),
    )
  if (!hasRawKey(sink) && !columnsMatch) {
    const formatColumns = (all: typeof actual): string =>
      all.map(({ name, type, role }) => `${name} ${typeText(type)}${role === 'key' ? ' KEY' : ''}`).join(', ')
    throw new SqlError(
      `column mismatch: the query has the columns ${formatColumns(actual)}, but ${sink.name} has ${formatColumns(expected)}`,
    )
  }
  // The application id does not reveal this duplicate if a source or the sink has been replaced since.
  const { writers } = catalog.queriesOf(sink.name)
  const sum = checksum(text)
  for (const writer of writers) {
    if ((await withQuota(environment.cpu, () => checksum(writer.statement))) === sum) {
      throw new SqlError(`this query is already running as ${writer.id}`)
    }
  }
  const id = properties['QUERY_ID']?.toUpperCase() ?? `INSERTQUERY_${catalog.version}`
  return await buildQuery(
    { id, statement: text, ownsSink: false, sources, sink, hasSinglePartition, dialect: DIALECT_VERSION },
    select,
    catalog,
    environment,
  )
}

export async function requireWritable(
  name: Pick<Drop['name'], 'text' | 'isQuoted'>,
  catalog: Catalog,
  environment: Pick<Environment, 'kafka'>,
): Promise<Source> {
  const sink = catalog.source(name)
  if (sink === undefined) {
    throw new SqlError(`stream or table ${declaredName(name)} does not exist. Declare it with CREATE STREAM`)
  }
  if (sink.isReadOnly) throw new SqlError(`cannot write to ${sink.name}: it is read-only`)
  if (sink.isCaptured === true) {
    throw new SqlError(
      `cannot write to ${sink.name}: it is captured from a database. Change the row there, or declare the key as a struct`,
    )
  }
  await refuseControlTopic(sink.topic, environment)
  return sink
}

/** Services act on the records of a control topic with their own permissions. Rejects with SqlError. */
export async function refuseControlTopic(topic: string, { kafka }: Pick<Environment, 'kafka'>): Promise<void> {
  if (isControlTopic(topic, await kafka.admin().cluster.controlResources())) {
    throw new SqlError(`${topic} is a control topic, which SQL cannot change`)
  }
}

type QueryParts = Omit<PersistentQuery, 'applicationId' | 'start' | 'unmask'>

async function buildQuery(
  parts: QueryParts,
  select: Select,
  catalog: Catalog,
  environment: Environment,
): Promise<PersistentQuery> {
  const { sources, sink } = parts
  await refuseControlTopic(sink.topic, environment)
  if (sources.some(({ topic }) => topic === sink.topic)) {
    throw new SqlError(`a query cannot write to ${sink.topic}, because it reads that topic`)
  }
  const query = {
    ...parts,
    ...settingsOf(environment),
    ...tolerancesOf(environment),
    applicationId: deriveApplicationId(parts),
    start: select.start ?? environment.start ?? 'beginning',
  }
  const resolved = await withDefaultJoinMode(query, catalog, environment)
  if (resolved.joinsCurrentRows !== true) reportLostTransactions(sources, catalog, environment, 'persistent')
  return resolved
}

function deriveApplicationId(query: QueryParts, dialect: number = DIALECT_VERSION): string {
  return applicationIdOf(query.sink.topic, checksum(identifyingTexts(query, dialect).join('\n')))
}

function settingsOf({
  unmask,
  commitIntervalMs,
  cacheBytes,
  idleTimeoutMs,
  maxDelayMs,
  joinWaitMs,
  joinsCurrentRows,
  disabledRules,
}: Environment) {
  return {
    unmask: unmask === true,
    ...(commitIntervalMs !== undefined && { commitIntervalMs }),
    ...(cacheBytes !== undefined && { cacheBytes }),
    ...(idleTimeoutMs !== undefined && { idleTimeoutMs }),
    ...(maxDelayMs !== undefined && { maxDelayMs }),
    ...(joinWaitMs !== undefined && { joinWaitMs }),
    ...(joinsCurrentRows !== undefined && { joinsCurrentRows }),
    ...(disabledRules !== undefined && { disabledRules }),
  }
}

/** Ignores whitespace and comments, but not quotes: `'b'` is a string and `b` is a column. */
export function checksum(text: string): string {
  const tokens = tokenize(text).filter((token) => token.text !== ';')
  const sum = crc32c(Buffer.from(tokens.map(({ at, end }) => text.slice(at, end)).join(' ')))
  return (sum >>> 0).toString(16).padStart(8, '0')
}

const NEW_TOPIC_TIMEOUT_MS = 10_000

/** Creates the topic of a source, or checks the existing one. */
async function ensureTopic(
  source: Source,
  query: PersistentQuery | null,
  { properties, select }: Create,
  environment: Environment,
): Promise<void> {
  const { kafka, registry, runner = kafka } = environment
  const [{ topics }, { groups }] = [kafka.admin(), runner.admin()]
  const { topic: name, kind } = source
  const all = await topics.list({ internal: true })
  const partitionCount = (topic: string | undefined): number | undefined =>
    all.find((candidate) => candidate.name === topic)?.partitions.length
  const expected = integerProperty(properties, 'PARTITIONS', 1)
  const replicationFactor = integerProperty(properties, 'REPLICAS', 1)
  const retentionMs = integerProperty(properties, 'RETENTION_MS', -1)
  const existing = all.find((candidate) => candidate.name === name)
  if (existing === undefined) {
    await refuseControlTopic(name, { kafka })
    const partitions = expected ?? partitionCount(query?.sources[0]!.topic)
    if (partitions === undefined) {
      throw new SqlError(`topic "${name}" does not exist. To create it, set PARTITIONS in the WITH clause`)
    }
    if (source.isCaptured !== true) await createWriter(source, registry)
    const configs = {
      ...(await defaultTopicConfigs(source, query, select, properties, environment)),
      ...('CLEANUP_POLICY' in properties && { 'cleanup.policy': properties['CLEANUP_POLICY']! }),
      ...(retentionMs !== undefined && { 'retention.ms': `${retentionMs}` }),
    }
    await topics.create({ name, partitions, configs, ...(replicationFactor !== undefined && { replicationFactor }) })
    // The next statement may ask any broker for the topic. One that is down must not fail this statement.
    await topics.untilCreated([name], { totalTimeoutMs: NEW_TOPIC_TIMEOUT_MS }).catch(() => {})
    return
  }
  const settings =
    retentionMs === undefined && !('CLEANUP_POLICY' in properties) ? {} : await describeTopicConfigs(name, { kafka })
  const currentProperties = {
    PARTITIONS: existing.partitions.length,
    REPLICAS: existing.partitions[0]!.replicas.length,
    RETENTION_MS: settings['retention.ms'],
    CLEANUP_POLICY: settings['cleanup.policy'],
  }
  for (const [property, value] of Object.entries(currentProperties)) {
    if (property in properties && properties[property] !== `${value}`) {
      throw new SqlError(`topic ${name} already exists with ${property} = ${value}. Omit the property`)
    }
  }
  if (query === null) return
  if (source.value.format === 'AUTO' && (await groups.committed(query.applicationId)).length === 0) {
    // `drop` finds the topic only through a query that still exists.
    const hasQuery = (await findApplications(kafka, name)).length > 0
    const command = hasQuery ? `sql "drop ${kind} ${name} delete topic"` : `topic delete ${name}`
    const advice = `Choose another name, or delete the topic and its records: \`ottla ${command}\``
    throw new SqlError(`topic ${name} already exists and was not created by this query. ${advice}`)
  }
  await checkEarlierRows(query, 'KAFKA_TOPIC' in properties, environment)
  await createWriter(source, registry)
}

/** Covers the tables that a declaration cannot recognize, such as one without rows. */
async function warnIfStreamOfRows({ kind, topic }: Source, create: Create, environment: Environment): Promise<void> {
  if (kind !== 'stream' || 'DEDUPLICATE' in create.properties) return
  if (!(await topicInspector(environment).isCompacted(topic))) return
  environment.onProblem(
    `topic ${topic} is compacted, so it probably holds a table. A stream counts a row again whenever it is updated or resent. For exact totals, declare a table, or add deduplicate = true`,
  )
}

/** A new query never deletes the records that another has left in its topic. Naming the topic allows a takeover. */
async function checkEarlierRows(
  { applicationId, start, sink: { kind, topic } }: PersistentQuery,
  isTopicNamed: boolean,
  { kafka, runner = kafka, onProblem }: Environment,
): Promise<void> {
  if (kind === 'stream' && start !== 'beginning') return
  if ((await runner.admin().groups.committed(applicationId)).length > 0) return
  if ((await kafka.admin().offsets.list(topic, 'end')).every(({ offset }) => offset === 0)) return
  const effect = kind === 'table' ? 'stay in the table unless this query replaces their keys' : 'this query may repeat'
  const problem = `topic ${topic} already has records, which ${effect}`
  if (!isTopicNamed) throw new SqlError(`${problem}. Choose another name, or run \`ottla topic delete ${topic}\``)
  onProblem(problem)
}
