/** Dedicated MirrorMaker 2 mode, configured by an `mm2.properties`. */
import { hidePasswords, type Logger, type LogLevel, sleep } from '@ottla/base'
import { Kafka, type KafkaOptions } from '@ottla/client'
import { nodeWorld } from '@ottla/client/internal'
import { readConfig } from '../config/read.ts'
import { resolveFileProps } from '../config/references.ts'
import { loadConnectionOptions } from '../connectors/mirror/clusters.ts'
import { ConfigError } from '../errors.ts'
import { checkConnectorConfig, checkWorkerConfig } from '../worker/check-config.ts'
import { withLoginGrants } from '../worker/login-policy.ts'
import { workerConfig } from '../worker/settings.ts'
import { generateTaskConfigs } from '../worker/task-configs.ts'
import { type Backlog, fetchBacklog } from './backlog.ts'
import { CONNECTORS, type Flow, parseFlows, propsOf, unusedSettings } from './flows.ts'
import { RunningFlow } from './running-flow.ts'

export type { Backlog, LostRecords } from './backlog.ts'

export interface MirrorMakerOptions {
  /** Runs only the flows that write to these clusters. Default: all flows. */
  readonly clusters?: readonly string[]
  /** Your own logger, or a level. With a level, it logs to stderr. Default: `warn`. */
  readonly logger?: Logger | LogLevel
}

/** `await using` stops it at the end of the block. */
export interface MirrorMaker extends AsyncDisposable {
  /** Stores the offsets, and leaves the groups. */
  stop(): Promise<void>
}

const BACKLOG_INTERVAL_MS = 3_600_000
const POLL_INTERVAL_MS = 1000

/**
 * Starts the flows of an `mm2.properties`. It does not wait for a cluster: a flow runs whenever its target responds.
 * Rejects if a setting is wrong.
 */
export async function startMirrorMaker(
  properties: Readonly<Record<string, string>>,
  options: MirrorMakerOptions = {},
): Promise<MirrorMaker> {
  const { clock, logger } = nodeWorld({ logger: options.logger ?? 'warn' })
  const resolved = await resolveFileProps(properties)
  const flows = parseFlows(resolved, options.clusters)
  for (const warning of unusedSettings(resolved)) {
    logger.log('warn', "a mirror's client setting has no effect", { warning })
  }
  const targets = await Promise.all(flows.map((flow) => withLoginGrants('trusted', () => validateFlow(flow))))
  const stopping = new AbortController()
  const { signal } = stopping
  const running = flows.map((flow, index) => new RunningFlow(flow, targets[index]!, logger, signal))
  const watch = async (flow: RunningFlow): Promise<void> => {
    while (!signal.aborted && flow.flow.isEnabled) {
      const isWaiting = flow.problem !== null
      if (isWaiting) await logBacklog(flow.flow, logger, signal)
      await sleep(clock, isWaiting ? BACKLOG_INTERVAL_MS : POLL_INTERVAL_MS, signal)
    }
  }
  const done = Promise.all(running.flatMap((flow) => [flow.done, watch(flow)]))
  const stop = async (): Promise<void> => {
    stopping.abort()
    await done
  }
  return { stop, [Symbol.asyncDispose]: stop }
}

/**
 * Resolves to the backlog of each flow that is enabled. MirrorMaker need not run. It queries only the sources, unless
 * `offset-syncs.topic.location` is `target`. Rejects with a KafkaError if one of them does not respond.
 */
export async function mirrorMakerStatus(
  properties: Readonly<Record<string, string>>,
  options: MirrorMakerOptions = {},
): Promise<Backlog[]> {
  const { logger } = nodeWorld({ logger: options.logger ?? 'warn' })
  const flows = parseFlows(await resolveFileProps(properties), options.clusters).filter(({ isEnabled }) => isEnabled)
  return await Promise.all(flows.map((flow) => fetchBacklog(flow, logger, new AbortController().signal)))
}

/** Validates the settings up front, as the target may be unreachable for days. Resolves to its client options. */
async function validateFlow(flow: Flow): Promise<KafkaOptions> {
  try {
    const target = await loadConnectionOptions(flow.worker)
    await using kafka = new Kafka(target)
    const cluster = { kafka, worker: readConfig(workerConfig, flow.worker), workerProps: flow.worker }
    checkWorkerConfig(cluster)
    for (const connector of CONNECTORS) {
      const props = propsOf(flow, connector)
      checkConnectorConfig(cluster, connector, props)
      await generateTaskConfigs(connector, props, props)
    }
    return target
  } catch (error) {
    throw new ConfigError(`${flow.name}: ${hidePasswords((error as Error).message)}`)
  }
}

async function logBacklog(flow: Flow, logger: Logger, signal: AbortSignal): Promise<void> {
  const hours = (ms: number | null): number | string => (ms === null ? 'unlimited' : Math.floor(ms / 360_000) / 10)
  try {
    const { records, diskLastsMs, retentionLastsMs, lost } = await fetchBacklog(flow, logger, signal)
    const lasts = { diskLastsHours: hours(diskLastsMs), retentionLastsHours: hours(retentionLastsMs) }
    logger.log('warn', 'source records are waiting to be mirrored', { flow: flow.name, records, ...lasts })
    for (const range of lost) {
      logger.log('error', 'the source has deleted records that were not copied', { flow: flow.name, ...range })
    }
  } catch (error) {
    const reason = (error as Error).message
    if (!signal.aborted) logger.log('warn', 'failed to measure the backlog', { flow: flow.name, reason })
  }
}
