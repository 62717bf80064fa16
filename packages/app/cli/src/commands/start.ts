/** `ottla start`: starts a node with a server.properties for Apache Kafka. */

import { hostname } from 'node:os'
import { formatAddress, type Logger, MetricRegistry, withConfigPath } from '@ottla/base'
import { RunningNode } from '@ottla/host'
import { CliError } from '@ottla/host/process'
import type { BrokerConfig } from '@ottla/metadata'
import {
  httpAddressOf,
  isWildcardAddress,
  lineLogger,
  NodeClock,
  NodeDisk,
  refuseJvmSecurityOptions,
  replicationAdvice,
  securityWarnings,
  withJaasFile,
} from '@ottla/server'
import { parseKeyValues, resolveUnits } from '../input/key-values.ts'
import { readText } from '../input/text-file.ts'
import { canonicalHostnameOf } from '../node/canonical-hostname.ts'
import { readConfig } from '../node/config-file.ts'
import { createUnservedRequestLogger } from '../node/not-served.ts'
import { startPauseMonitor } from '../node/pause-monitor.ts'

export interface StartOptions {
  readonly config: string
  readonly override: readonly string[]
}

/** Resolves when the node has stopped. */
export async function start(options: StartOptions): Promise<void> {
  const config = await readConfig(options.config, resolveUnits(parseKeyValues('--override', options.override)))
  await startNode(config, options.config)
}

/** Calls `onReady` when the node serves its clients, and resolves when it has stopped. Errors name `configPath`. */
export async function startNode(config: BrokerConfig, configPath: string, onReady?: () => void): Promise<void> {
  try {
    await run(await withJaasFile(config, process.env, readText), configPath, onReady)
  } catch (error) {
    if (error instanceof Error) error.message = withConfigPath(error.message, configPath)
    throw error
  }
}

async function run(config: BrokerConfig, configPath: string, onReady?: () => void): Promise<void> {
  refuseDebugger()
  refuseJvmSecurityOptions(config, process.env)
  const clock = new NodeClock()
  const logger = lineLogger(clock, 'info', (line) => process.stderr.write(line))
  logIgnoredKeys(config, logger)
  for (const warning of securityWarnings(config)) logger.log('warn', warning)
  const needsHostname = config.advertisedListeners.some(({ host }) => isWildcardAddress(host))
  const canonicalHostname = needsHostname ? await canonicalHostnameOf(hostname()) : hostname()
  const running = await RunningNode.start({
    config,
    clock,
    disk: new NodeDisk(),
    logger,
    metrics: new MetricRegistry(),
    events: { requestNotServed: createUnservedRequestLogger((text) => logger.log('warn', text)) },
    http: httpAddressOf(config),
    // `ottla dev --brokers` runs its brokers with this command.
    mayUseOtherHttpPort: process.env['OTTLA_DEV_BROKER'] !== undefined,
    remedies: {
      port: () => `Stop that process, or change \`listeners\` in ${configPath}`,
      directory: `Stop that process, or change \`log.dirs\` in ${configPath}`,
    },
    node: { formatIfEmpty: true, hostname: hostname(), canonicalHostname },
  })
  const { node, http } = running
  if (node.formatted) {
    logger.log('info', 'formatted the empty log directories', { dirs: config.logDirs.join(',') })
  }
  if (config.isBroker) {
    for (const advice of replicationAdvice(config, node.broker.metadata.image)) logger.log('warn', advice)
  }
  const listeners = [...node.addresses].map(([name, address]) => `${name}://${formatAddress(address)}`).join(',')
  const metrics = http === null ? '' : `, http://${formatAddress(http)}/metrics`
  process.stdout.write(
    `ottla node ${node.nodeId} ready in ${Math.round(performance.now())} ms: ${listeners}${metrics}, cluster ${node.clusterId}, data in ${config.logDirs.join(',')}\n`,
  )
  onReady?.()
  const pauseMonitor = startPauseMonitor(logger)
  process.exitCode = await running.untilStopped((why) => logger.log('info', 'stopping', { why }))
  pauseMonitor.cancel()
  logger.log('info', 'stopped')
}

/** Node's inspector is unauthenticated, so any local user could run code and read secrets. */
function refuseDebugger(): void {
  if (/(^|\s)--inspect(-brk|-wait)?(=|\s|$)/.test([...process.execArgv, process.env['NODE_OPTIONS'] ?? ''].join(' '))) {
    throw new CliError(
      'ottla start cannot run with a debugger: remove --inspect from the command line and NODE_OPTIONS, or use `ottla dev`',
    )
  }
  // Without a listener, this signal opens the debugger.
  if (process.platform !== 'win32') process.on('SIGUSR1', () => {})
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
