import type { CpuQuota } from '@ottla/base'
import { SQL_PREFIX } from '@ottla/base/system-topics'
import type { Kafka, Producer } from '@ottla/client'
import type { ResponseBudget } from '@ottla/net'
import { ManifestStore } from '@ottla/platform/manifest'
import type { Mask, RegistryClient } from '@ottla/schema'
import type { Catalog, PersistentQuery } from '../catalog/catalog.ts'
import { type ProblemListener, SqlError } from '../errors.ts'
import type { Start, Statement } from '../language/syntax.ts'
import { TOLERANCES, type Tolerances } from '../losses.ts'
import type { RuleName } from '../plan/optimizer.ts'
import { fetchBounds, fetchHistoryRanges } from './history.ts'
import type { SchemaAccess } from './schema-access.ts'

/** A statement's execution context. It runs with the permissions of the `kafka` and `registry` clients. */
export interface Environment extends Tolerances {
  readonly kafka: Kafka
  /** The client that runs persistent queries and needs access to their consumer groups. Default: `kafka`. */
  readonly runner?: Kafka
  /** For `insert into ... values`. Default: a new one for each statement. */
  readonly producer?: Producer
  /** Contacted only for formats and records with a schema. */
  readonly registry: RegistryClient
  /** True if the user has named the registry. Otherwise, `_schemas` may show that a topic has no tags. */
  readonly isRegistryConfigured?: boolean | undefined
  /** Whether a running query may register schemas. Disable it if `registry` is not its author's. Default: true. */
  readonly autoRegister?: boolean
  /** If set, limits the schemas that records may name. */
  readonly schemaAccess?: SchemaAccess | undefined
  /** The start position for streams if the query specifies none. Default: `beginning`. */
  readonly start?: Start | undefined
  /** Shows and copies classified fields, if the user has the permission. */
  readonly unmask?: boolean
  /** Lets an edit recompute a table although consumer groups would receive its rows again. */
  readonly allowsReprocessing?: boolean
  /** For new persistent queries: the time between commits, and the size of the record cache. */
  readonly commitIntervalMs?: number | undefined
  readonly cacheBytes?: number | undefined
  /** How long a silent partition holds back event time. The default depends on the query. */
  readonly idleTimeoutMs?: number | undefined
  /** See `WatermarkOptions` of Streams. */
  readonly maxDelayMs?: number | undefined
  readonly joinWaitMs?: number | undefined
  /** Streams join the current rows of tables, instead of those that were valid at each record's time. */
  readonly joinsCurrentRows?: boolean | undefined
  /** The optimizer rules that new queries do not use. Only tests may disable `skip-repartitions`, which moves state. */
  readonly disabledRules?: readonly RuleName[] | undefined
  /** Lets a running query follow the queries that fill its sources. */
  readonly currentCatalog?: () => Catalog
  /** The user's share of a process that serves several users. */
  readonly cpu?: CpuQuota | undefined
  /** @internal The user's memory for fetch responses in such a process. */
  readonly responseBudget?: ResponseBudget | null
  /** Called for each masked key or value. */
  readonly onMask?: ((topic: string, mask: Mask) => void) | undefined
  /** Gets warnings and each tolerated loss, as ksqlDB's processing log does. */
  readonly onProblem: ProblemListener
}

/** Applies `set` or `unset`. Warns about a setting without effect, and throws SqlError for an unknown one. */
export function withSetting(
  environment: Environment,
  { name, value }: Pick<Extract<Statement, { type: 'set' }>, 'name' | 'value'>,
  onWarning: (message: string) => void = environment.onProblem,
): Environment {
  const key = name.toLowerCase().replace(/^ksql\.streams\./, '')
  const fixed = FIXED_SETTINGS.get(key)
  if (fixed !== undefined) {
    if (value !== null && !fixed.values.includes(value.toLowerCase())) {
      onWarning(`'${name}' has no effect, because ${fixed.reason}`)
    }
    return environment
  }
  if (!Object.hasOwn(SETTINGS, key)) {
    throw new SqlError(`setting '${name}' is not supported. Supported settings: ${Object.keys(SETTINGS).join(', ')}`)
  }
  return { ...environment, ...SETTINGS[key]!(name, value) }
}

const MAX_COMMIT_INTERVAL_MS = 60_000
const MAX_IDLE_TIMEOUT_MS = 86_400_000
const MAX_JOIN_WAIT_MS = 60_000
const MAX_CACHE_BYTES = 64 * 1024 * 1024

/** `value` is null for `unset`. */
const SETTINGS: Readonly<Record<string, (name: string, value: string | null) => Partial<Environment>>> = {
  'auto.offset.reset': (name, value) => ({
    start: parseChoice(name, value, ['earliest', 'latest']) === 'latest' ? 'now' : 'beginning',
  }),
  'commit.interval.ms': (name, value) => ({ commitIntervalMs: parseInteger(name, value, MAX_COMMIT_INTERVAL_MS) }),
  'cache.max.bytes.buffering': (name, value) => ({ cacheBytes: parseInteger(name, value, MAX_CACHE_BYTES) }),
  'statestore.cache.max.bytes': (name, value) => ({ cacheBytes: parseInteger(name, value, MAX_CACHE_BYTES) }),
  'ottla.idle.timeout.ms': (name, value) => ({ idleTimeoutMs: parseInteger(name, value, MAX_IDLE_TIMEOUT_MS, 1) }),
  'ottla.max.delay.ms': (name, value) => ({ maxDelayMs: parseInteger(name, value, MAX_IDLE_TIMEOUT_MS) }),
  'ottla.join.wait.ms': (name, value) => ({ joinWaitMs: parseInteger(name, value, MAX_JOIN_WAIT_MS) }),
  'ottla.table.join': (name, value) => ({
    joinsCurrentRows: value === null ? undefined : parseChoice(name, value, ['temporal', 'current']) === 'current',
  }),
  'ottla.join.columns': (name, value) => {
    if (value === null) return { disabledRules: undefined }
    return { disabledRules: parseChoice(name, value, ['used', 'all']) === 'all' ? ['prune-columns'] : [] }
  },
  'ottla.allow.reprocessing': (name, value) => ({
    allowsReprocessing: parseChoice(name, value, ['true', 'false']) === 'true',
  }),
  'ottla.unmask': (name, value) => ({ unmask: parseChoice(name, value, ['true', 'false']) === 'true' }),
  ...Object.fromEntries(
    Object.entries(TOLERANCES).map(([tolerance, { setting, value: tolerant }]) => [
      setting,
      (name: string, value: string | null) => ({
        [tolerance]: value === null ? undefined : parseChoice(name, value, ['fail', tolerant]) === tolerant,
      }),
    ]),
  ),
}

/** Settings that clients of ksqlDB send, and whose value cannot make a result wrong. `values` describe our behavior. */
const FIXED_SETTINGS: ReadonlyMap<string, { readonly values: readonly string[]; readonly reason: string }> = new Map([
  ['processing.guarantee', { values: ['exactly_once_v2', 'exactly_once'], reason: 'queries always run exactly once' }],
  ['ksql.query.pull.table.scan.enabled', { values: ['true'], reason: 'table scans are always allowed' }],
  ['ksql.query.pull.stream.enabled', { values: ['true'], reason: 'pull queries on streams are always allowed' }],
  ['ksql.suppress.enabled', { values: ['true'], reason: 'EMIT FINAL is always allowed' }],
  ['num.stream.threads', { values: ['1'], reason: 'a server runs its queries on one thread' }],
])

function parseChoice(name: string, value: string | null, choices: readonly string[]): string | undefined {
  if (value === null || choices.includes(value.toLowerCase())) return value?.toLowerCase()
  throw new SqlError(`'${name}' must be ${choices.map((choice) => `'${choice}'`).join(' or ')}`)
}

function parseInteger(name: string, value: string | null, max: number, min = 0): number | undefined {
  if (value === null) return undefined
  if (/^\d+$/.test(value) && Number(value) >= min && Number(value) <= max) return Number(value)
  throw new SqlError(`'${name}' must be a number from ${min} to ${max}`)
}

/** The console derives topic lineage from this name. */
export function applicationIdOf(topic: string, checksum: string): string {
  return `${SQL_PREFIX}${topic}-${checksum}`
}

/** Commits the start offsets, from which the same statement later resumes. Tables are always read in full. */
export async function commitStart(
  { applicationId, sources, start }: PersistentQuery,
  { kafka, runner = kafka }: Environment,
): Promise<void> {
  const { groups } = runner.admin()
  if ((await groups.committed(applicationId)).length > 0) return
  // New offsets would hide that the old ones have expired, and the stores would count records twice.
  const { manifest, hasCommitted } = await new ManifestStore(runner, applicationId).read()
  if (hasCommitted && manifest?.parts.some(({ type }) => type === 'store') === true) return
  const distinct = sources.filter(({ topic }, index) => sources.findIndex((source) => source.topic === topic) === index)
  const history = await Promise.all(
    distinct.map(async (source, index) =>
      fetchHistoryRanges(kafka, await fetchBounds(kafka, source.topic), startOf(source, index, start)),
    ),
  )
  await groups.commit(
    applicationId,
    history.flat().map(({ from, to: _to, ...partition }) => ({ ...partition, offset: from })),
  )
}

/** Tables, and undeclared topics on the lookup side of a join, are read from the beginning. */
export function startOf({ kind, key }: PersistentQuery['sink'], sourceIndex: number, start: Start): Start {
  return kind === 'table' || (sourceIndex > 0 && key.format === 'AUTO') ? 'beginning' : start
}

/** The application ids of all queries that have written to a topic, also those of other catalogs. */
export async function findApplications(kafka: Kafka, topic: string): Promise<string[]> {
  const ids = (await kafka.admin().groups.list()).map(({ groupId }) => groupId)
  return ids.filter((id) => /-[\da-f]{8}$/.test(id) && id === applicationIdOf(topic, id.slice(-8)))
}
