/** `ottla start`: starts a node with a server.properties for Apache Kafka. */

import { MetricRegistry } from '@ottla/base'
import { CliError } from '@ottla/host/process'
import type { BrokerConfig } from '@ottla/metadata'
import { BROKER_COUNT_KEY, lineLogger, NodeClock, NodeDisk } from '@ottla/server'
import { parseKeyValues, resolveUnits } from '../input/key-values.ts'
import { checkBrokerDirs } from '../machine/directories.ts'
import { deriveBrokers } from '../machine/layout.ts'
import { MachineSupervisor } from '../machine/supervisor.ts'
import { readConfig } from '../node/config-file.ts'
import { openNode, readyLineOf, serveUntilStopped } from '../node/open-node.ts'

export interface StartOptions {
  readonly config: string
  readonly override: readonly string[]
  readonly brokers?: string
}

/** Resolves when the node has stopped. */
export async function start(options: StartOptions): Promise<void> {
  const overrides = new Map(resolveUnits(parseKeyValues('--override', options.override)))
  if (options.brokers !== undefined) overrides.set(BROKER_COUNT_KEY, options.brokers)
  await startNode(await readConfig(options.config, overrides), options.config)
}

/** Calls `onReady` when all brokers serve clients, and resolves when they have stopped. Errors name `configPath`. */
export async function startNode(config: BrokerConfig, configPath: string, onReady?: () => void): Promise<void> {
  refuseDebugger()
  const brokers = deriveBrokers(config)
  await checkBrokerDirs(new NodeDisk(), brokers)
  if (brokers.length > 1) {
    process.exitCode = await new MachineSupervisor(brokers, configPath).run(onReady)
    return
  }
  const clock = new NodeClock()
  const logger = lineLogger(clock, 'info', (line) => process.stderr.write(line))
  const running = await openNode({
    config,
    configPath,
    clock,
    logger,
    metrics: new MetricRegistry(),
    formatIfEmpty: true,
  })
  process.stdout.write(readyLineOf(running, config))
  onReady?.()
  process.exitCode = await serveUntilStopped(running, logger)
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
