/** Runs the `plan` of a connector whose tasks change while it runs. */
import { backoffMs, hidePasswords, sleep } from '@ottla/base'
import { type Props, readConfig } from '../config/read.ts'
import { ConfigError } from '../errors.ts'
import { planOf } from './cluster-source.ts'
import type { ConfigStore } from './config-store.ts'
import { commonConfig } from './connector-config.ts'
import { type NewTasks, storeTasks } from './store-tasks.ts'
import type { Task, TaskHost } from './task.ts'
import { taskProps } from './task-configs.ts'

const INITIAL_BACKOFF_MS = 500
const MAX_BACKOFF_MS = 30_000

export interface PlanJob extends Omit<NewTasks, 'tasks'>, Pick<Task, 'signal' | 'reportRetry'> {
  /** The settings as they are stored. */
  readonly props: Props
}

/** Resolves when `signal` aborts, or when the plan has ended. Rejects only with a ConfigError. */
export async function runPlan(host: TaskHost, configs: ConfigStore, planned: PlanJob): Promise<void> {
  const { name, connector, props, resolved, signal, reportRetry } = planned
  const { kafka, clock, logger } = host
  const config = readConfig(connector.config, resolved)
  const maxTasks = readConfig(commonConfig, resolved)['tasks.max']
  const context = { config, props: resolved, name, signal, logger, reportRetry, kafka, clock, maxTasks }
  for (let retries = 0; !signal.aborted; retries++) {
    try {
      for await (const parts of planOf(connector)!(context)) {
        if (signal.aborted) return
        await storeTasks(host, configs, { ...planned, tasks: parts.map((part) => taskProps(connector, props, part)) })
        retries = 0
        reportRetry(null)
      }
      return
    } catch (error) {
      if (error instanceof ConfigError) throw error
      reportRetry(hidePasswords((error as Error).message))
      await sleep(clock, backoffMs(retries, INITIAL_BACKOFF_MS, MAX_BACKOFF_MS), signal)
    }
  }
}
