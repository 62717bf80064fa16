/** The life cycle of a sink that copies a table, for `ottla connect create`. See docs/design/services.md. */
import { setTimeout as sleep } from 'node:timers/promises'
import { Kafka } from '@ottla/client'
import type { Plan } from '@ottla/connect'
import { CliError } from '@ottla/host/process'
import { type ClusterOptions, resolveCluster } from '../connection/cluster.ts'
import { type ConnectorConfigs, callWorker, connectCommandLine, type WorkerOptions } from './connect-worker.ts'

type Config = Plan['config']

/** Exceeds the default session timeout, for which a crashed task stays in its group. */
const STOP_TIMEOUT_MS = 60_000
const POLL_INTERVAL_MS = 100

export const isTableCopy = ({ config }: Plan): boolean => config['ottla.table.copy'] === 'true'

/** Throws a CliError if a copy would replace another connector, share its target, or keep rows of unknown origin. */
export async function checkTableCopies(
  plans: readonly Plan[],
  connectors: ConnectorConfigs,
  options: WorkerOptions & { readonly merge?: boolean },
): Promise<void> {
  const configs = new Map(connectors)
  for (const plan of plans.filter(isTableCopy)) {
    const { name, config } = plan
    const previous = configs.get(name)
    if (previous !== undefined) checkReplacement(name, previous, config, options)
    const target = targetOf(config)
    const [rival] = [...configs].find(([other, settings]) => other !== name && targetOf(settings) === target) ?? []
    if (rival !== undefined) {
      throw new CliError(
        `connectors ${rival} and ${name} would overwrite each other's rows in ${target}. Choose another target with --tables, or for an index with topic.index.map=TOPIC:INDEX`,
      )
    }
    if (options.merge !== true && !(await continuesCopy(plan, previous, options))) await refuseExistingRows(plan)
    configs.set(name, config)
  }
}

/** Whether the plan replaces a sink that has filled the target from this very topic. Requires `checkReplacement`. */
async function continuesCopy({ name }: Plan, previous: Config | undefined, options: WorkerOptions): Promise<boolean> {
  if (previous === undefined) return false
  if (previous['ottla.topic.id']) return true
  // The sink predates its topic. Deleting a topic also deletes its offsets.
  const { offsets } = await callWorker(options, 'offsets', 'GET', `/connectors/${encodeURIComponent(name)}/offsets`)
  return offsets.length > 0
}

/** A replay cannot delete a row whose tombstone has expired, or that came from an earlier topic of the same name. */
async function refuseExistingRows({ config, targetHasRows }: Plan): Promise<void> {
  const hasRows = await targetHasRows?.(config).catch((error: unknown) => {
    throw new CliError(
      `cannot check whether ${targetOf(config)} is empty: ${(error as Error).message}. Fix the cause, or add --merge to keep any rows that it has`,
    )
  })
  if (hasRows !== true) return
  throw new CliError(
    `${targetOf(config)} already has rows, and those that topic ${config['topics']} no longer contains would never be deleted. Drop the target, or empty it if it is a database table, and repeat this command. To keep its rows, add --merge`,
  )
}

/** Throws a CliError if a generated name belongs to a sink that writes something that the plan does not. */
export function refuseReplacedSink({ name, config }: Plan, connectors: ConnectorConfigs, options: WorkerOptions): void {
  const previous = connectors.get(name)
  if (previous === undefined) return
  const planned = config['topics']?.split(',') ?? []
  const keepsTopics = previous['topics']?.split(',').every((topic) => planned.includes(topic)) === true
  if (!keepsTopics || targetOf(previous) !== targetOf(config)) throw nameInUse(name, options)
}

function nameInUse(name: string, options: WorkerOptions): CliError {
  return new CliError(
    `connector ${name} already exists with another topic or target. Add --name to create a second connector, or run \`${connectCommandLine(options, `delete ${name}`)}\` to replace it`,
  )
}

function checkReplacement(name: string, previous: Config, config: Config, options: WorkerOptions): void {
  const deletion = `\`${connectCommandLine(options, `delete ${name}`)}\``
  if (previous['topics'] !== config['topics'] || targetOf(previous) !== targetOf(config)) throw nameInUse(name, options)
  const [oldId, newId] = [previous['ottla.topic.id'], config['ottla.topic.id']]
  if (oldId && newId && oldId !== newId) {
    throw new CliError(
      `topic ${config['topics']} was recreated, so ${targetOf(config)} may contain rows that no longer exist. Run ${deletion}, drop the target, and repeat this command`,
    )
  }
}

/**
 * Identifies a sink's target, without a database's credentials.
 * Names are folded, because most targets ignore their case.
 */
function targetOf(config: Config): string {
  const location = config['file'] ?? config['http.url']
  if (location !== undefined) return location
  const topic = config['topics'] ?? ''
  const url = config['ottla.target.address'] ?? config['connection.url'] ?? config['iceberg.catalog.uri'] ?? ''
  const address = url.replace(/\?.*/, '').replace(/\/\/.*@/, '//')
  const warehouse = config['iceberg.catalog.warehouse']
  const index = config['topic.index.map']?.split(/\s*,\s*/).find((pair) => pair.startsWith(`${topic}:`))
  const name =
    config['table.name.format']?.replaceAll('${topic}', topic).replace(/^public\./, '') ??
    config['iceberg.tables'] ??
    config['collection'] ??
    index?.slice(topic.length + 1) ??
    topic
  return `${name.toLowerCase()} at ${address}${warehouse === undefined ? '' : ` (${warehouse})`}`
}

/**
 * Starts a copy at the beginning of its topic. Stored offsets may describe a target that has since been dropped or
 * emptied, or that of a deleted connector. `putConfig` updates the connector, which is stopped at that point.
 */
export async function startTableCopy(
  { name, config }: Plan,
  options: WorkerOptions & ClusterOptions,
  putConfig: () => Promise<void>,
): Promise<void> {
  const path = `/connectors/${encodeURIComponent(name)}`
  if ((await callWorker(options, 'names', 'GET', '/connectors')).includes(name)) {
    await callWorker(options, 'accepted', 'PUT', `${path}/stop`)
  } else {
    await callWorker(options, 'connector', 'POST', '/connectors', { name, config, initial_state: 'STOPPED' })
  }
  try {
    await putConfig()
    await waitUntilStopped(name, config, options)
    await callWorker(options, 'message', 'DELETE', `${path}/offsets`)
  } catch (error) {
    throw new CliError(`${name} is stopped: ${(error as Error).message}. Fix the cause, and repeat this command`)
  }
  await callWorker(options, 'accepted', 'PUT', `${path}/resume`)
}

/** A task commits as it stops, which could undo the reset. */
async function waitUntilStopped(name: string, config: Config, options: WorkerOptions & ClusterOptions): Promise<void> {
  await using kafka = new Kafka((await resolveCluster(options)).options)
  const groupId = config['consumer.override.group.id'] ?? `connect-${name}`
  // Without a topic id, the command has not reached the worker's brokers. The group may be missing or hidden.
  const hasMembers = async (): Promise<boolean> => {
    if (config['ottla.topic.id'] === undefined) return false
    const groups = await kafka
      .admin()
      .groups.describe([groupId])
      .catch(() => [])
    return groups.some(({ members }) => members.length > 0)
  }
  for (const start = performance.now(); performance.now() - start < STOP_TIMEOUT_MS;) {
    const status = await callWorker(options, 'status', 'GET', `/connectors/${encodeURIComponent(name)}/status`).catch(
      () => null,
    )
    if (status?.tasks.length === 0 && !(await hasMembers())) return
    await sleep(POLL_INTERVAL_MS)
  }
  throw new CliError(`its tasks have not left group ${groupId}`)
}
