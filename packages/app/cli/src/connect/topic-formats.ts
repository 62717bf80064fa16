/** Detects the record formats of a new sink's topics, for `ottla connect create`. */
import { Kafka } from '@ottla/client'
import { detectFormat, type QueryResult, type TopicFormat, type TopicLayout } from '@ottla/connect'
import { connectSchema, parse, type Source } from '@ottla/sql'
import { type ClusterOptions, probeBrokers, resolveCluster } from '../connection/cluster.ts'
import { resolveRegistryConnection, resolveRegistryUrl } from '../connection/registry-address.ts'
import type { RegistryOption } from '../connection/registry-options.ts'
import { findSqlServer } from '../sql/server-session.ts'
import { callWorker, type WorkerOptions } from './connect-worker.ts'

type Options = ClusterOptions & WorkerOptions & RegistryOption & TopicLayout & { readonly omitFields?: boolean }
type ExpandedConnectors = Readonly<
  Record<string, { readonly info: { readonly config: Readonly<Record<string, string>> } }>
>

/** Topics whose format cannot be detected are omitted, with a warning. */
export async function formatsOf(
  topics: readonly string[],
  options: Options,
  overrides: Readonly<Record<string, string>>,
): Promise<Map<string, TopicFormat>> {
  if (topics.length === 0) return new Map()
  // Ignore failures: --dry-run needs no worker, and otherwise the next request reports them.
  const [workerInfo, all] = await Promise.all([
    callWorker(options, 'worker', 'GET', '/').catch(() => null),
    callWorker(options, 'configs', 'GET', '/connectors?expand=info').catch((): ExpandedConnectors => ({})),
  ])
  const cluster = await resolveCluster(options)
  await using kafka = new Kafka(cluster.options)
  const id = await probeBrokers(kafka, cluster.given)
    .then(async () => (await kafka.admin().cluster.describe()).clusterId)
    .catch(() => null)
  // Another cluster can have a topic with the same name.
  const isWorkerCluster = id !== null && id === (workerInfo?.kafka_cluster_id ?? id)
  const registry = await resolveRegistryConnection(options, isWorkerCluster ? kafka : undefined)
  const sources = {
    kafka: isWorkerCluster ? kafka : null,
    registryUrl: await resolveRegistryUrl(options),
    registry,
    connectors: Object.values(all).map(({ info }) => info.config),
    queryResults: isWorkerCluster ? await fetchQueryResults(kafka, topics, options) : new Map<string, QueryResult>(),
    overrides,
    layout: options,
    omitFields: options.omitFields === true,
  }
  const formats = new Map<string, TopicFormat>()
  for (const topic of topics) {
    let why = isWorkerCluster
      ? 'it has no records that you are authorized to read'
      : "specify the worker's brokers with -b"
    const format = await detectFormat(topic, sources).catch((error: Error) => {
      // The user's converter may depend on secrets or hosts that only the worker has.
      if (overrides['value.converter'] === undefined) throw error
      why = error.message
      return null
    })
    if (format !== null) {
      formats.set(topic, format)
    } else {
      process.stderr.write(
        `warning: the format of ${topic} is unknown, so the sink expects JSON or strings, and may not apply deletes: ${why}\n`,
      )
    }
  }
  return formats
}

async function fetchQueryResults(
  kafka: Kafka,
  topics: readonly string[],
  options: Options,
): Promise<Map<string, QueryResult>> {
  const warn = (): [] => {
    process.stderr.write(
      "warning: cannot query the cluster's SQL server, so the key columns and types of query results are unknown. Specify its URL with $OTTLA_SQL\n",
    )
    return []
  }
  const server = await findSqlServer(kafka, options, false, warn)
  const sources = (await server?.sources().catch(warn)) ?? []
  // Other declarations may cover only a part of each record. AUTO results have no fixed types.
  const results = sources.filter(
    ({ topic, statement, key, value }) =>
      topics.includes(topic) && isQuery(statement) && key.format !== 'AUTO' && value.format !== 'AUTO',
  )
  return new Map(results.map((source) => [source.topic, queryResultOf(source)]))
}

function isQuery(text: string): boolean {
  const statement = parse(text)
  return statement.type === 'create' && statement.select !== null
}

function queryResultOf(source: Source): QueryResult {
  const part = (role: 'key' | 'value'): QueryResult['key'] => ({
    ...source[role],
    columns: source.columns
      .filter((column) => column.role === role)
      .map(({ name, type }) => ({ name, schema: { ...connectSchema(type, null), optional: true } })),
  })
  return { kind: source.kind, key: part('key'), value: part('value'), windowType: source.window?.type ?? null }
}
