/** Detects the record formats of a new sink's topics, for `ottla connect create`. */
import { Kafka } from '@ottla/client'
import { detectFormat, type TopicFormat } from '@ottla/connect'
import { type ClusterOptions, probeBrokers, resolveCluster } from './cluster.ts'
import { callWorker, type WorkerOptions } from './connect-worker.ts'
import { resolveRegistryConnection, resolveRegistryUrl } from './registry-address.ts'
import type { RegistryOption } from './registry-options.ts'

type Options = ClusterOptions & WorkerOptions & RegistryOption
type ExpandedConnectors = Readonly<
  Record<string, { readonly info: { readonly config: Readonly<Record<string, string>> } }>
>

/** Topics whose format cannot be detected are omitted, with a warning. */
export async function formatsOf(topics: readonly string[], options: Options): Promise<Map<string, TopicFormat>> {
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
  const registry = await resolveRegistryConnection(options)
  const sources = {
    kafka: isWorkerCluster ? kafka : null,
    registryUrl: await resolveRegistryUrl(options),
    registry,
    connectors: Object.values(all).map(({ info }) => info.config),
  }
  const formats = new Map<string, TopicFormat>()
  for (const topic of topics) {
    const format = await detectFormat(topic, sources)
    const why = isWorkerCluster
      ? 'it has no records that you are authorized to read'
      : "specify the worker's brokers with -b"
    if (format !== null) {
      formats.set(topic, format)
    } else {
      process.stderr.write(`warning: the format of ${topic} is unknown, so the sink expects JSON or strings: ${why}\n`)
    }
  }
  return formats
}
