/** `kafka-cluster`. */

import { maxOf } from '@ottla/base/arrays'
import type { Kafka } from '@ottla/client'
import type { ToolOptions } from './options.ts'
import { alignColumns, CONNECTION_OPTIONS, printLine, type Tool, withCluster } from './tool.ts'

const COMMANDS = ['cluster-id', 'unregister', 'list-endpoints'] as const

export const cluster: Tool = {
  description: 'shows the id and the brokers of a cluster, and unregisters brokers',
  commands: COMMANDS,
  flags: ['include-fenced-brokers'],
  values: [...CONNECTION_OPTIONS, 'id'],
  aliases: { b: 'bootstrap-server', c: 'command-config', config: 'command-config', i: 'id' },
  run: async (options) => {
    const work = { 'cluster-id': printId, unregister, 'list-endpoints': listEndpoints }[options.action(COMMANDS)]
    await withCluster(options, (kafka) => work(kafka, options))
  },
}

async function printId(kafka: Kafka): Promise<void> {
  printLine(`Cluster ID: ${(await kafka.admin().cluster.describe()).clusterId}`)
}

async function unregister(kafka: Kafka, options: ToolOptions): Promise<void> {
  const id = options.requiredNumber('id')
  await kafka.admin().cluster.unregisterBroker(id)
  printLine(`Broker ${id} is no longer registered.`)
}

async function listEndpoints(kafka: Kafka, options: ToolOptions): Promise<void> {
  const { brokers } = await kafka.admin().cluster.describe()
  const listed = brokers.filter(({ isFenced }) => !isFenced || options.has('include-fenced-brokers'))
  const hostWidth = maxOf(listed.map(({ host }) => host.length))
  const rackWidth = maxOf(listed.map(({ rack }) => rack?.length ?? 0)) || 10
  const widths = [10, hostWidth, 10, rackWidth, 10, 15]
  printLine(alignColumns(['ID', 'HOST', 'PORT', 'RACK', 'STATE', 'ENDPOINT_TYPE'], widths))
  for (const { id, host, port, rack, isFenced } of listed) {
    printLine(alignColumns([id, host, port, rack ?? 'null', isFenced ? 'fenced' : 'unfenced', 'broker'], widths))
  }
}
