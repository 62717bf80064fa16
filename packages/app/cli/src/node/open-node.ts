/** Runs the node of a server.properties in this process, alone or as one of a machine's brokers. */

import { hostname } from 'node:os'
import { formatAddress, type Logger, type MetricRegistry, withConfigPath } from '@ottla/base'
import { RunningNode, type Supervision } from '@ottla/host'
import type { BrokerConfig } from '@ottla/metadata'
import {
  httpAddressOf,
  isWildcardAddress,
  type NodeClock,
  NodeDisk,
  refuseJvmSecurityOptions,
  replicationAdvice,
  securityWarnings,
  withJaasFile,
} from '@ottla/server'
import { readText } from '../input/text-file.ts'
import { withBrokerOption } from '../machine/select-broker.ts'
import { canonicalHostnameOf } from './canonical-hostname.ts'
import { createUnservedRequestLogger } from './not-served.ts'
import { startPauseMonitor } from './pause-monitor.ts'

interface OpenNodeOptions {
  readonly config: BrokerConfig
  readonly configPath: string
  readonly clock: NodeClock
  readonly logger: Logger
  readonly metrics: MetricRegistry
  readonly formatIfEmpty: boolean
  readonly supervision?: Supervision
}

/** Resolves when the node serves its clients. Errors name `configPath`. */
export async function openNode(options: OpenNodeOptions): Promise<RunningNode> {
  try {
    return await open({ ...options, config: await withJaasFile(options.config, process.env, readText) })
  } catch (error) {
    if (!(error instanceof Error)) throw error
    if (options.supervision?.status === null) error.message = withBrokerOption(error.message, options.config.nodeId)
    error.message = withConfigPath(error.message, options.configPath)
    throw error
  }
}

async function open({ configPath, formatIfEmpty, ...options }: OpenNodeOptions): Promise<RunningNode> {
  const { config, logger, supervision } = options
  refuseJvmSecurityOptions(config, process.env)
  // The brokers of a machine share their file, so only the first gives advice on it.
  const advises = supervision?.status !== null
  if (advises) {
    logIgnoredKeys(config, logger)
    for (const warning of securityWarnings(config)) logger.log('warn', warning)
  }
  const needsHostname = config.advertisedListeners.some(({ host }) => isWildcardAddress(host))
  const canonicalHostname = needsHostname ? await canonicalHostnameOf(hostname()) : hostname()
  const running = await RunningNode.start({
    ...options,
    disk: new NodeDisk(),
    events: { requestNotServed: createUnservedRequestLogger((text) => logger.log('warn', text)) },
    http: httpAddressOf(config),
    // `ottla dev --brokers` runs its brokers with this command.
    mayUseOtherHttpPort: process.env['OTTLA_DEV_BROKER'] !== undefined,
    remedies: {
      port: () => `Stop that process, or change \`listeners\` in ${configPath}`,
      directory: `Stop that process, or change \`log.dirs\` in ${configPath}`,
    },
    node: { formatIfEmpty, hostname: hostname(), canonicalHostname },
  })
  const { node } = running
  if (node.formatted) {
    logger.log('info', 'formatted the empty log directories', { dirs: config.logDirs.join(',') })
  }
  if (config.isBroker && advises) {
    for (const advice of replicationAdvice(config, node.broker.metadata.image)) logger.log('warn', advice)
  }
  return running
}

export function readyLineOf({ node, http }: RunningNode, config: BrokerConfig): string {
  const listeners = [...node.addresses].map(([name, address]) => `${name}://${formatAddress(address)}`).join(',')
  const metrics = http === null ? '' : `, http://${formatAddress(http)}/metrics`
  return `ottla node ${node.nodeId} ready in ${Math.round(performance.now())} ms: ${listeners}${metrics}, cluster ${node.clusterId}, data in ${config.logDirs.join(',')}\n`
}

/** Resolves to the exit code. */
export async function serveUntilStopped(running: RunningNode, logger: Logger): Promise<number> {
  const pauseMonitor = startPauseMonitor(logger)
  const exitCode = await running.untilStopped((why) => logger.log('info', 'stopping', { why }))
  pauseMonitor.cancel()
  logger.log('info', 'stopped')
  return exitCode
}

/** Logs the ignored keys of server.properties, one line per category. */
function logIgnoredKeys(config: BrokerConfig, logger: Logger): void {
  const { jvmOnlyKeys, obsoleteKeys, unknownKeys } = config
  if (jvmOnlyKeys.length > 0) {
    logger.log('info', 'ignoring JVM-specific configs', { keys: jvmOnlyKeys.join(', ') })
  }
  if (obsoleteKeys.length > 0) {
    logger.log('warn', 'ignoring configs that were removed in Apache Kafka 4.0', {
      keys: obsoleteKeys.join(', '),
    })
  }
  if (unknownKeys.length > 0) logger.log('warn', 'ignoring unknown configs', { keys: unknownKeys.join(', ') })
}
