/** The process of one broker of `ottla start --brokers N`. */
import { MetricRegistry, TimeSlicer } from '@ottla/base'
import { connectToParent, type RunningNode } from '@ottla/host'
import { CliError } from '@ottla/host/process'
import { BrokerConfig } from '@ottla/metadata'
import { lineLogger, NodeClock, renderFamilies } from '@ottla/server'
import type { Command } from 'commander'
import { openNode, readyLineOf, serveUntilStopped } from '../node/open-node.ts'
import type { BrokerFunctions, BrokerSettings, StartedBroker, SupervisorFunctions } from './messages.ts'

export function supervisedBroker(command: Command): void {
  command.argument('<id>').argument('<parent>').action(run)
}

function run(id: string, parentId: string): void {
  if (process.send === undefined) throw new CliError('only `ottla start --brokers` can run this command')
  const clock = new NodeClock()
  const logger = lineLogger(clock, 'info', (line) => process.stderr.write(`${line.slice(0, -1)} broker_id=${id}\n`))
  const metrics = new MetricRegistry()
  const shutdown = Promise.withResolvers<string>()
  const stopped = Promise.withResolvers<number>()
  let running: RunningNode | null = null
  let isClosing = false

  async function open({ properties, configPath, isFirst, formatIfEmpty }: BrokerSettings): Promise<StartedBroker> {
    const config = new BrokerConfig(properties, process.cwd())
    const supervision = {
      shutdown: { requested: shutdown.promise, close: () => {} },
      // The controller must outlive the other brokers, which need it to hand over their partitions.
      beforeClose: async () => (isFirst && isClosing ? await supervisor.othersStopped() : undefined),
      status: isFirst ? supervisor : null,
    }
    running = await openNode({ config, configPath, clock, logger, metrics, formatIfEmpty, supervision })
    void serveUntilStopped(running, logger).then((code) => (isClosing ? stopped.resolve(code) : process.exit(code)))
    const { clusterId, nodeId, metadataImage } = running.node
    const hasRegisteredMachine = metadataImage.cluster.broker(nodeId)?.machine !== undefined
    return { clusterId, readyLine: readyLineOf(running, config), hasRegisteredMachine }
  }

  const supervisor = connectToParent<SupervisorFunctions>(Number(parentId), {
    open,
    notHealthy: () => running?.node.notHealthy() ?? null,
    notReady: () => (running === null ? 'starting' : running.node.notReady()),
    metrics: () => TimeSlicer.of(clock).runSteps(renderFamilies(metrics, { broker_id: id })),
    close: (why) => {
      isClosing = true
      shutdown.resolve(why)
      return stopped.promise
    },
  } satisfies BrokerFunctions)
}
