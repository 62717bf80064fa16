/** Keeps `ottla connect create` from replacing another sink, or sharing its target. */
import { findRivalSink, isTableCopy, type Plan, targetOf } from '@ottla/connect'
import { CliError } from '@ottla/host/process'
import { type ConnectorConfigs, connectCommandLine, type WorkerOptions } from './connect-worker.ts'

/** The worker checks the targets too, but only after the command has created the earlier plans. Throws a CliError. */
export function checkTableCopies(plans: readonly Plan[], connectors: ConnectorConfigs, options: WorkerOptions): void {
  const configs = new Map(connectors)
  for (const plan of plans.filter(({ config }) => isTableCopy(config))) {
    refuseReplacedSink(plan, configs, options)
    const rivalry = findRivalSink(plan.name, plan.config, configs)
    if (rivalry !== null) {
      throw new CliError(
        `${rivalry}. Choose another target with --tables, or for an index with topic.index.map=TOPIC:INDEX`,
      )
    }
    configs.set(plan.name, plan.config)
  }
}

/** Throws a CliError if the name belongs to a sink that writes something that the plan does not. */
export function refuseReplacedSink({ name, config }: Plan, connectors: ConnectorConfigs, options: WorkerOptions): void {
  const previous = connectors.get(name)
  if (previous === undefined) return
  const planned = config['topics']?.split(',') ?? []
  const keepsTopics = previous['topics']?.split(',').every((topic) => planned.includes(topic)) === true
  if (keepsTopics && targetOf(previous) === targetOf(config)) return
  throw new CliError(
    `connector ${name} already exists with another topic or target. Add --name to create a second connector, or run \`${connectCommandLine(options, `delete ${name}`)}\` to replace it`,
  )
}
