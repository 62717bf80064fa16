/** Divides the work of a connector into tasks. */
import { type Props, readConfig } from '../config/read.ts'
import type { Connector } from '../connector.ts'
import { commonConfig } from './connector-config.ts'

/** Returns the task configs. They are persisted, so they keep references unresolved. Throws a ConfigError. */
export async function generateTaskConfigs(
  connector: Connector,
  props: Props,
  resolved: Props,
): Promise<readonly Props[]> {
  const maxTasks = readConfig(commonConfig, resolved)['tasks.max']
  const config = readConfig(connector.config, resolved)
  const problems = Object.entries((await connector.validate?.(config, resolved)) ?? {})
  if (problems.length > 0) throw new Error(problems.map(([name, problem]) => `${name}: ${problem}`).join('. '))
  // The consumer group distributes a sink's work.
  if (connector.type === 'sink') return Array.from({ length: maxTasks }, () => taskProps(connector, props, {}))
  const divide = async (tasks: number): Promise<readonly Props[]> =>
    (await connector.taskConfigs?.(config, tasks)) ?? [{}]
  const references = Object.fromEntries(Object.entries(props).filter(([name, value]) => value !== resolved[name]))
  const parts = await divide(maxTasks)
  // Splitting a resolved value would leak parts of it, so a single task receives the whole reference.
  const splitsReference = parts.some((part) => Object.keys(part).some((name) => Object.hasOwn(references, name)))
  return (splitsReference ? await divide(1) : parts).map((part) =>
    taskProps(connector, props, { ...part, ...references }),
  )
}

/** An Apache Kafka worker finds the task by its class. */
export function taskProps({ class: name }: Connector, props: Props, own: Props): Props {
  return { ...props, ...own, 'task.class': name.replace(/Connector$/, 'Task') }
}
