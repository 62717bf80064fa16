/** `ottla connect pipeline`: one status for a source and everything that follows from it. */
import { CliError } from '@ottla/host/process'
import type { Command } from 'commander'
import { addWorkerOptions, callWorker, type WorkerOptions } from '../connect/connect-worker.ts'
import { addClusterOptions, type ClusterOptions, withKafka } from '../connection/cluster.ts'
import { UNHEALTHY_EXIT_CODE } from '../exit-codes.ts'
import { addOutputOptions, formatDuration, type OutputOptions, printRows } from '../output/print.ts'

export function addPipelineCommand(parent: Command): void {
  const command = parent.command('pipeline').description('shows the state and the delay of every part behind a source')
  addOutputOptions(addClusterOptions(addWorkerOptions(command)))
    .argument('<source>')
    .addHelpText(
      'after',
      `
The delay is the age of the oldest captured record that has not passed a part. It follows the committed offsets, which most
sinks update every second. The command exits with 10 if a part is stopped or waiting, or if you may not check it.

Example:
  ottla connect pipeline shop-changes`,
    )
    .action(showPipeline)
}

async function showPipeline(name: string, options: WorkerOptions & ClusterOptions & OutputOptions): Promise<void> {
  const { describePipeline } = await import('@ottla/platform')
  const connectors = await callWorker(options, 'expanded', 'GET', '/connectors?expand=status&expand=info')
  if (connectors[name]?.status.type !== 'source') {
    throw new CliError(`there is no source connector ${name}. \`ottla connect ls\` lists them`, { exitCode: 2 })
  }
  const used = await callWorker(options, 'topics', 'GET', `/connectors/${encodeURIComponent(name)}/topics`)
  const { kafka_cluster_id: workerClusterId } = await callWorker(options, 'worker', 'GET', '/')
  const parts = await withKafka(options, async (kafka) => {
    if ((await kafka.admin().cluster.describe()).clusterId !== workerClusterId) {
      throw new CliError("the worker belongs to another cluster. Specify the worker's brokers with -b", { exitCode: 2 })
    }
    return await describePipeline(kafka, name, used[name]?.topics ?? [], connectors)
  })
  printRows(parts, options.output, {
    PART: (part) => part.name,
    TYPE: (part) => part.type,
    READS: (part) => part.inputs,
    DELAY: (part) => (part.type === 'source' ? null : (formatDuration(part.delayMs) ?? 'unknown')),
    PROBLEM: (part) => part.problem,
  })
  const stopped = parts.filter(({ problem }) => problem !== null).map((part) => part.name)
  if (stopped.length > 0) {
    throw new CliError(`the pipeline has a problem at ${stopped.join(', ')}`, { exitCode: UNHEALTHY_EXIT_CODE })
  }
}
